//! Calls the running cell. `make test` starts a node for it.

use api::EchoRequest;
use cell_runtime::{Result, Status};

type Client = api::@SERVICE@BlockingClient;

fn client() -> Client {
    Client::named("@NAME@")
}

fn request(text: &str, count: u32) -> EchoRequest {
    let text = text.into();
    EchoRequest { text, count }
}

#[test]
fn says_the_text_back() -> Result<()> {
    assert_eq!(client().echo(request("ab", 2))?.text, "abab");
    Ok(())
}

#[test]
fn streams_one_reply_after_the_other() -> Result<()> {
    let replies = client().echo_many(request("ab", 3))?;
    assert_eq!(replies.collect::<Result<Vec<_>>>()?.len(), 3);
    Ok(())
}

#[test]
fn refuses_an_empty_text() {
    let error = client().echo(request("", 1)).unwrap_err();
    assert_eq!(error.status(), Status::InvalidArgument);
}
