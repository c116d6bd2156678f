//! A client's frames, limits and cancellation.

use std::os::unix::net::UnixListener;
use std::time::Duration;

use cell_runtime::blocking::Client;
use cell_runtime::{CancelToken, Options, Status};

use crate::mock::*;

fn impatient(node: &Node) -> Client {
    node.client
        .with(Options::new().timeout(Duration::from_millis(20)))
}

#[test]
fn sends_the_request_of_the_manual() {
    let node = Node::new();
    let pending = call(&node.client, GREET.idempotent(), "Ada");
    let mut peer = node.accept();
    let request = peer.expect(REQUEST, 1);
    assert_eq!((request.flags, request.code), (4, 0xb767_56e6));
    assert_eq!(request.body, b"\x0a\x03Ada");
    assert!((1..=30_000_000_000).contains(&request.timeout_ns));
    peer.send(frame(ERROR, 1).code(99));
    assert_eq!(pending.status(), Status::Unknown);
}

#[test]
fn an_old_server_gets_the_key_and_no_values() {
    let node = Node::new();
    let options = Options::new().idempotency_key("k").value("a", "b");
    let pending = call(&node.client.with(options), GREET, "Ada");
    let mut peer = node.accept();
    assert_eq!(
        peer.expect(REQUEST, 1).body,
        b"\x04\0\x03\x01\0k\x0a\x03Ada"
    );
    peer.send(frame(ERROR, 1).code(5));
    assert_eq!(pending.status(), Status::NotFound);
}

#[test]
fn names_other_cells_to_the_node_and_reads_its_refusal() {
    let node = Node::new();
    let listener = UnixListener::bind(node.rundir.join("connect.sock")).unwrap();
    for name in ["absent", "mock@far"] {
        let pending = call(&Client::at(&node.rundir, name), GREET, "");
        let mut peer = Peer::new(listener.accept().unwrap().0);
        assert_eq!(peer.read(name.len() + 1), format!("{name}\n").as_bytes());
        peer.greet(1, 1).send(frame(GOAWAY, 0).code(5));
        assert_eq!(pending.status(), Status::NotFound);
    }
}

#[test]
fn refuses_bad_names_and_keys() {
    let node = Node::new();
    let names =
        ["", "../cells/mock", "a\nb", "mock@", "a@b@c"].map(|name| Client::at(&node.rundir, name));
    let keys = [0, 65].map(|len| {
        node.client
            .with(Options::new().idempotency_key(vec![1; len]))
    });
    for client in names.iter().chain(&keys) {
        assert_eq!(call(client, GREET, "").status(), Status::InvalidArgument);
    }
}

#[test]
fn times_out_without_a_hello() {
    let node = Node::new();
    assert_eq!(
        call(&impatient(&node), GREET, "").status(),
        Status::DeadlineExceeded
    );
}

#[test]
fn joins_interleaved_fragments() {
    let node = Node::new();
    let (first, mut peer) = (node.call(""), node.accept());
    peer.expect(REQUEST, 1);
    let second = node.call("");
    peer.expect(REQUEST, 2);
    peer.send(frame(REPLY, 1).first_of(4).body(b"\x0a\x02"));
    peer.send(frame(REPLY, 2).first_of(3).body(b"\x0a"));
    peer.send(frame(REPLY, 1).flags(MORE).body(b"a"));
    peer.send(frame(REPLY, 2).body(b"\x01c"));
    peer.send(frame(REPLY, 1).body(b"b"));
    assert_eq!([first.value(), second.value()], ["ab", "c"]);
}

#[test]
fn a_message_over_a_limit_fails_only_its_call() {
    let node = Node::new();
    let (pending, mut peer) = (node.call(&"x".repeat(1 << 20)), node.accept());
    assert_eq!(pending.status(), Status::ResourceExhausted);
    let pending = node.call("");
    peer.expect(REQUEST, 1);
    peer.send(frame(REPLY, 1).first_of(u32::MAX).body(b"x"));
    assert_eq!(pending.status(), Status::ResourceExhausted);
    peer.send(frame(REPLY, 1).flags(MORE).body(b"x"));
    let pending = node.call("next");
    peer.echo(2);
    assert_eq!(pending.value(), "next");
}

#[test]
fn a_broken_frame_ends_the_connection() {
    let begun = || frame(REPLY, 1).first_of(3).body(b"x");
    let scripts = [
        vec![frame(12, 1)],
        vec![frame(HELLO, 0)],
        vec![frame(REQUEST, 1)],
        vec![frame(REPLY, 0)],
        vec![frame(REPLY, 2)],
        vec![frame(REPLY, 1).flags(1)],
        vec![frame(REPLY, 1).flags(16)],
        vec![frame(REPLY, 1).body(&[0; 30721])],
        vec![frame(REPLY, 1).flags(METADATA).body(&[9, 0])],
        vec![frame(REPLY, 1).first_of(3)],
        vec![frame(ERROR, 1)],
        vec![frame(ITEM, 1)],
        vec![frame(END, 1)],
        vec![frame(CREDIT, 1)],
        vec![begun(), frame(REPLY, 1).body(b"x")],
        vec![begun(), frame(REPLY, 1).body(b"xxx")],
    ];
    let node = Node::new();
    for script in scripts {
        let (pending, mut peer) = (node.call(""), node.accept());
        peer.expect(REQUEST, 1);
        script.iter().for_each(|frame| peer.send(frame.clone()));
        assert_eq!(pending.status(), Status::Unavailable, "{script:?}");
        peer.expect_close();
    }
}

#[test]
fn a_cancelled_call_counts_until_its_terminal_frame() {
    let (node, token) = (Node::new(), CancelToken::new());
    let pending = call(
        &node.client.with(Options::new().cancel_token(&token)),
        GREET,
        "",
    );
    let mut peer = node.accept_silently().greet(1, 1);
    peer.expect(REQUEST, 1);
    token.cancel();
    peer.expect(CANCEL, 1);
    assert_eq!(pending.status(), Status::Cancelled);
    assert_eq!(
        call(&impatient(&node), GREET, "held").status(),
        Status::DeadlineExceeded
    );
    let pending = node.call("next");
    peer.send(frame(ERROR, 1).code(1));
    peer.echo(2);
    assert_eq!(pending.value(), "next");
}

#[test]
fn dropping_a_sender_cancels_and_does_not_end_the_stream() {
    let node = Node::new();
    let pending = node.spawn(|client| client.bidirectional::<(), ()>(GREET));
    let mut peer = node.accept();
    let (sender, mut receiver) = pending.value();
    drop(sender);
    assert_eq!(peer.expect(REQUEST, 1).timeout_ns, 0);
    peer.expect(CANCEL, 1);
    assert_eq!(
        receiver.next().unwrap().unwrap_err().status(),
        Status::Cancelled
    );
    assert!(receiver.next().is_none());
}

#[test]
fn grants_what_the_program_took_and_accepts_no_more() {
    let node = Node::new();
    let pending = node.spawn(|client| client.server_stream::<String>(GREET, ()));
    let (mut peer, mut items) = (node.accept(), pending.value());
    let item = frame(ITEM, 1).text(&"x".repeat(30_000 - 36));
    peer.expect(REQUEST, 1);
    (0..9).for_each(|_| peer.send(item.clone()));
    items.nth(4).unwrap().unwrap();
    assert_eq!(peer.expect(CREDIT, 1).code, 150_000);
    (0..6).for_each(|_| peer.send(item.clone()));
    peer.expect_close();
    assert_eq!(
        items.nth(9).unwrap().unwrap_err().status(),
        Status::Unavailable
    );
}

#[test]
fn closes_with_the_last_client_after_a_one_way_call() {
    let node = Node::new();
    let pending = node.spawn(|client| client.one_way(GREET, "bye".to_owned()));
    let mut peer = node.accept();
    pending.value();
    drop(node);
    assert_eq!(peer.expect(ONE_WAY, 1).decode(), "bye");
    peer.expect_close();
}

#[test]
fn outlives_its_tokio_runtime() {
    let node = Node::new();
    let client = cell_runtime::Client::at(&node.rundir, "mock");
    for _ in 0..2 {
        let client = client.clone();
        let pending = std::thread::spawn(move || block_on(client.unary::<u32>(GREET, 7)));
        let mut peer = node.accept();
        peer.echo(1);
        assert_eq!(Pending(pending).value(), 7);
    }
}

#[test]
fn interceptors_repeat_calls_and_set_options() {
    let node = Node::new();
    let pending = node.spawn(|client| {
        let client = client
            .interceptor(|mut call| async {
                call.options = call.options.idempotency_key("outer");
                match call.clone().proceed().await {
                    Err(_) => call.proceed().await,
                    answer => answer,
                }
            })
            .interceptor(|mut call| {
                call.options = call.options.idempotency_key("k");
                call.proceed()
            })
            .with(Options::new());
        let reply: String = client.unary(GREET, "Ada".to_owned())?;
        client.one_way(GREET, reply.clone())?;
        client
            .server_stream::<String>(GREET, reply)?
            .next()
            .unwrap()
    });
    let (mut peer, body) = (node.accept(), b"\x04\0\x03\x01\0k\x0a\x03Ada");
    assert_eq!(peer.expect(REQUEST, 1).body, body);
    peer.send(frame(ERROR, 1).code(10));
    assert_eq!(peer.expect(REQUEST, 2).body, body);
    peer.send(frame(REPLY, 2).text("Ada"));
    assert_eq!(peer.expect(ONE_WAY, 3).body, body);
    assert_eq!(peer.expect(REQUEST, 4).body, body);
    peer.send(frame(ITEM, 4).text("item"));
    assert_eq!(pending.value(), "item");
}
