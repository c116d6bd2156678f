//! Goaways, lost connections, and the calls that a client may repeat.

use std::net::Shutdown;

use cell_runtime::Status;

use crate::mock::*;

#[test]
fn the_first_goaway_lets_calls_finish_and_then_closes() {
    let node = Node::new();
    let (pending, mut peer) = (node.call(""), node.accept());
    peer.expect(REQUEST, 1);
    peer.send(frame(GOAWAY, u64::MAX));
    peer.send(frame(REPLY, 1).text("old"));
    assert_eq!(pending.value(), "old");
    peer.expect_close();
    let pending = node.call("new");
    node.accept().echo(1);
    assert_eq!(pending.value(), "new");
}

#[test]
fn the_second_goaway_moves_only_later_calls() {
    let node = Node::new();
    let (kept, mut peer) = (node.call(""), node.accept());
    peer.expect(REQUEST, 1);
    let moved = node.call("moved");
    peer.expect(REQUEST, 2);
    peer.send(frame(GOAWAY, 1));
    node.accept().echo(1);
    peer.send(frame(REPLY, 1).text("kept"));
    assert_eq!([kept.value(), moved.value()], ["kept", "moved"]);
}

#[test]
fn a_moved_stream_sends_its_items_again_within_the_new_window() {
    let node = Node::new();
    let pending = node.spawn(|client| {
        let mut upload = client.client_stream::<String, String>(GREET)?;
        upload.send("a".into())?;
        upload.send("b".into())?;
        upload.finish()
    });
    let mut old = node.accept();
    for kind in [REQUEST, ITEM, ITEM, END] {
        old.expect(kind, 1);
    }
    old.send(frame(GOAWAY, 0));
    let mut new = node.accept_silently().greet(2, 1);
    new.expect(REQUEST, 1);
    assert_eq!(new.expect(ITEM, 1).decode(), "a");
    let other = node.call("passes");
    new.echo(2);
    new.send(frame(CREDIT, 1).code(35));
    assert_eq!(new.expect(ITEM, 1).decode(), "b");
    new.expect(END, 1);
    new.send(frame(REPLY, 1).text("done"));
    assert_eq!([pending.value(), other.value()], ["done", "passes"]);
}

#[test]
fn a_loss_repeats_only_idempotent_calls() {
    for says_goaway in [false, true] {
        let node = Node::new();
        let (once, mut peer) = (node.call("once"), node.accept());
        peer.expect(REQUEST, 1);
        let again = call(&node.client, GREET.idempotent(), "again");
        peer.expect(REQUEST, 2);
        if says_goaway {
            peer.send(frame(GOAWAY, 2).code(14));
        } else {
            drop(peer);
        }
        assert_eq!(once.status(), Status::Unavailable);
        node.accept().echo(1);
        assert_eq!(again.value(), "again");
    }
}

#[test]
fn a_request_that_was_not_written_is_repeated() {
    let node = Node::new();
    let (pending, mut peer) = (node.call(""), node.accept());
    peer.echo(1);
    pending.value();
    peer.0.shutdown(Shutdown::Read).unwrap();
    let mut items = node.client.server_stream::<()>(GREET, ()).unwrap();
    drop(peer);
    let mut peer = node.accept();
    peer.expect(REQUEST, 1);
    peer.send(frame(END, 1));
    assert_eq!(items.next(), None);
}

#[test]
fn a_second_loss_ends_a_call() {
    let node = Node::new();
    let pending = call(&node.client, GREET.idempotent(), "poison");
    for is_taken in [false, true, false, true] {
        let mut peer = node.accept();
        peer.expect(REQUEST, 1);
        if !is_taken {
            peer.send(frame(GOAWAY, 0));
        }
    }
    assert_eq!(pending.status(), Status::Unavailable);
}

#[test]
fn a_one_way_call_sees_a_goaway_that_came_while_its_thread_was_busy() {
    let node = Node::new();
    let client = cell_runtime::Client::at(&node.rundir, "mock");
    let (resume, busy) = std::sync::mpsc::channel();
    let calls = async move {
        client.one_way(GREET, ()).await?;
        busy.recv().unwrap();
        client.one_way(GREET, ()).await
    };
    let pending = Pending(std::thread::spawn(|| block_on(calls)));
    let mut old = node.accept();
    old.expect(ONE_WAY, 1);
    old.send(frame(GOAWAY, 1));
    resume.send(()).unwrap();
    old.expect_close();
    node.accept().expect(ONE_WAY, 1);
    pending.value();
}

#[test]
fn a_stream_that_has_delivered_is_not_repeated() {
    let node = Node::new();
    let pending = node.spawn(|client| client.server_stream::<()>(GREET.idempotent(), ()));
    let mut peer = node.accept();
    peer.expect(REQUEST, 1);
    peer.send(frame(ITEM, 1));
    drop(peer);
    let items = pending.value().map(|item| item.map_err(|e| e.status()));
    assert_eq!(Vec::from_iter(items), [Ok(()), Err(Status::Unavailable)]);
}
