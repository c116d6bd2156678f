//! The server, with the mock in the place of cell-host.

use std::os::unix::net::UnixStream;
use std::sync::{Arc, mpsc};

use cell_runtime::{Context, Error, Method, Receiver, Result, Server, Service, Status};

use crate::mock::*;

type Events = mpsc::Sender<Status>;

async fn act(events: Arc<Events>, context: Context, what: String) -> Result<String> {
    match what.as_str() {
        "panic" => panic!("as requested"),
        "fail" => {
            return Err(Error::new(
                Status::Aborted,
                "\n\0".to_owned() + &"é".repeat(200),
            ));
        }
        "large" => return Ok("x".repeat(1 << 20)),
        "principal" => return Ok(context.principal().unwrap().into()),
        "draining" => return Ok(context.is_draining().to_string()),
        "wait" => events.send(context.cancelled().await.status()).unwrap(),
        _ => {}
    }
    Ok(what)
}

async fn ignore_errors(_: Arc<Events>, _: Context, mut items: Receiver<()>) -> Result<()> {
    while let Ok(Some(())) = items.recv().await {}
    Ok(())
}

fn service(events: Events) -> Service<Events> {
    Service::new("Test", b"schema", events)
        .unary(Method::new("Act"), act)
        .client_stream(Method::new("Sink"), ignore_errors)
}

fn spawn(server: Server) -> (Peer, Pending<()>) {
    let (ours, theirs) = UnixStream::pair().unwrap();
    theirs.set_nonblocking(true).unwrap();
    let serve = async { server.serve_on(theirs.try_into().unwrap()).await };
    (
        Peer::new(ours),
        Pending(std::thread::spawn(|| block_on(serve))),
    )
}

fn start() -> (Peer, Pending<()>, mpsc::Receiver<Status>) {
    let (sender, events) = mpsc::channel();
    let (host, server) = spawn(Server::new().service(service(sender)));
    (host.greet(1, 1 << 18), server, events)
}

fn request(id: u64, method: &str) -> Frame {
    let step = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(16_777_619);
    frame(REQUEST, id).code(method.bytes().fold(2_166_136_261, step))
}

#[test]
fn a_failure_ends_only_its_call() {
    let (mut host, ..) = start();
    for (frame, status) in [
        (request(1, "Act").text("panic"), Status::Internal),
        (
            request(2, "Act").body(b"\x0a\x01\xff"),
            Status::InvalidArgument,
        ),
        (request(3, "Other"), Status::Unimplemented),
        (request(4, "Act").text("large"), Status::ResourceExhausted),
        (
            request(5, "Act").first_of(17 << 20).body(b"x"),
            Status::ResourceExhausted,
        ),
    ] {
        host.send(frame.clone());
        assert_eq!(host.expect(ERROR, frame.id).code, status as u32);
    }
    host.send(request(6, "Act").text("fail"));
    assert_eq!(
        host.expect(ERROR, 6).body,
        format!("  {}", "é".repeat(118)).as_bytes()
    );
}

#[test]
fn a_handler_sees_cancel_deadline_and_end_of_file() {
    let (mut host, server, events) = start();
    host.send(request(1, "Act").text("wait"));
    host.send(request(2, "Act").text("wait"));
    host.send(Frame {
        timeout_ns: 1,
        ..request(3, "Act").text("wait")
    });
    assert_eq!(host.expect(ERROR, 3).code, 4);
    assert_eq!(events.recv(), Ok(Status::DeadlineExceeded));
    host.send(frame(CANCEL, 1));
    assert_eq!(events.recv(), Ok(Status::Cancelled));
    drop(host);
    server.value();
    assert_eq!(events.try_recv(), Ok(Status::Cancelled));
}

#[test]
fn a_cancel_frees_an_unfinished_body() {
    let (mut host, ..) = start();
    for id in 1..40 {
        if id % 2 == 0 {
            host.send(request(id, "Act").first_of(9).body(b"x"));
        } else {
            host.send(request(id, "Sink"));
            host.send(frame(ITEM, id).first_of(9).body(b"x"));
        }
        host.send(frame(CANCEL, id));
        assert_eq!(host.expect(ERROR, id).code, 1);
    }
}

#[test]
fn refuses_the_ninth_unfinished_body() {
    let (mut host, ..) = start();
    (1..=9).for_each(|id| host.send(request(id, "Act").first_of(3).body(b"\x0a")));
    assert_eq!(host.expect(ERROR, 9).code, 8);
    host.send(request(9, "Act").body(b"\x01a"));
    host.send(request(1, "Act").body(b"\x01a"));
    assert_eq!(host.expect(REPLY, 1).decode(), "a");
}

#[test]
fn skips_unknown_metadata() {
    let (mut host, ..) = start();
    let body = b"\x0a\0\xff\x01\0x\x02\x03\0ada\x0a\x09principal";
    host.send(request(1, "Act").flags(METADATA).body(body));
    assert_eq!(host.expect(REPLY, 1).decode(), "ada");
}

#[test]
fn a_broken_frame_ends_the_server() {
    let twice = request(2, "Act")
        .flags(METADATA)
        .body(&[6, 0, 2, 0, 0, 2, 0, 0]);
    for broken in [request(1, "Act"), frame(REPLY, 1), frame(CANCEL, 2), twice] {
        let (mut host, server, _) = start();
        host.send(request(1, "Act"));
        host.send(broken);
        assert_eq!(server.status(), Status::Unavailable);
    }
}

#[test]
fn answers_the_host() {
    let (mut host, ..) = start();
    let mut ask = |id, method, text| {
        let request = request(id, &format!("cell.ops.v1.Ops/{method}")).text(text);
        host.send(Frame {
            channel: 2,
            ..request
        });
        host.expect(REPLY, id).body
    };
    assert_eq!(ask(1, "Schema", ""), b"\x0a\x06schema\x1a\x04Test");
    assert_eq!(ask(2, "Ping", "hi"), b"\x0a\x02hi");
    assert_eq!(ask(3, "Health", ""), b"\x08\x01");
    cell_runtime::set_health(Some("ill"));
    assert_eq!(ask(4, "Health", ""), b"\x12\x03ill");
    ask(5, "SetLogLevel", "err,db=debug");
    assert_eq!(log::max_level(), log::LevelFilter::Error);
}

#[test]
fn refuses_a_method_that_is_served_twice() {
    let [one, two] = [(); 2].map(|()| service(mpsc::channel().0));
    let (_host, server) = spawn(Server::new().service(one).service(two));
    assert_eq!(server.status(), Status::AlreadyExists);
}

#[test]
fn a_handler_sees_the_drain() {
    let (mut host, ..) = start();
    host.send(request(1, "Act").text("draining"));
    assert_eq!(host.expect(REPLY, 1).decode(), "false");
    host.send(Frame {
        channel: 2,
        ..request(2, "cell.ops.v1.Ops/Drain")
    });
    host.expect(REPLY, 2);
    host.send(request(3, "Act").text("draining"));
    assert_eq!(host.expect(REPLY, 3).decode(), "true");
}

#[test]
fn interceptors_nest_around_handlers_but_not_ops() {
    let server = Server::new()
        .interceptor(|call| async {
            let result = call.proceed().await;
            result.map_err(|error| Error::new(error.status(), "outer"))
        })
        .service(service(mpsc::channel().0))
        .interceptor(|call| async {
            match call.method.name() {
                "Act" => call.proceed().await,
                _ => Err(Error::new(Status::PermissionDenied, "inner")),
            }
        });
    let mut host = spawn(server).0.greet(1, 1 << 18);
    host.send(request(1, "Act").text("a"));
    assert_eq!(host.expect(REPLY, 1).decode(), "a");
    host.send(request(2, "Sink"));
    let refusal = host.expect(ERROR, 2);
    assert_eq!((refusal.code, &refusal.body[..]), (7, &b"outer"[..]));
    host.send(Frame {
        channel: 2,
        ..request(3, "cell.ops.v1.Ops/Ping")
    });
    host.expect(REPLY, 3);
}
