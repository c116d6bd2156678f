//! The handlers of @ID@.proto. See cell-rust(7).

use std::sync::atomic::{AtomicU64, Ordering};

use api::{EchoReply, EchoRequest};
use cell_runtime::{Context, Error, Result, Sender, Server, Status};

const COUNT_MAX: u32 = 1000;
const TEXT_MAX: usize = 4096;

#[derive(Default)]
struct Handlers {
    replies: AtomicU64,
}

impl Handlers {
    fn reply(&self, text: String) -> EchoReply {
        let number = self.replies.fetch_add(1, Ordering::Relaxed) + 1;
        EchoReply { text, number }
    }
}

/// Checks the request, and returns how often to say its text.
fn count(request: &EchoRequest) -> Result<usize> {
    let problem = if request.text.is_empty() {
        "there is no text to say".to_owned()
    } else if request.text.len() > TEXT_MAX {
        format!("a text of {} bytes, limit {TEXT_MAX}", request.text.len())
    } else if request.count > COUNT_MAX {
        format!("{} times, limit {COUNT_MAX}", request.count)
    } else {
        return Ok(request.count.max(1) as usize);
    };
    Err(Error::new(Status::InvalidArgument, problem))
}

impl api::@SERVICE@ for Handlers {
    async fn echo(&self, _: Context, request: EchoRequest) -> Result<EchoReply> {
        Ok(self.reply(request.text.repeat(count(&request)?)))
    }

    async fn echo_many(
        &self,
        _: Context,
        request: EchoRequest,
        mut replies: Sender<EchoReply>,
    ) -> Result<()> {
        for _ in 0..count(&request)? {
            // This waits while the client does not read. Other calls go on.
            replies.send(self.reply(request.text.clone())).await?;
        }
        Ok(())
    }
}

fn main() -> Result<()> {
    let service = api::@SERVICE@::into_service(Handlers::default());
    Server::new().service(service).run()
}
