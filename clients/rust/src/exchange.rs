//! The messages and the credit of one call, on either side.
//!
//! Locks are taken in this order: a connection's table of calls, an exchange, the outbox.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use prost::bytes::Bytes;

use crate::entries::HEADERS;
use crate::sync::{lock, wake};
use crate::wire::frame::{HEADER_SIZE, Header, Hello, Kind, WINDOW};
use crate::wire::{Flush, Outbox};
use crate::{Entries, Error, Result, Status};

/// The place of a call on a connection.
#[derive(Clone)]
pub struct Route {
    pub outbox: Arc<Outbox>,
    pub peer: Hello,
    pub channel: u8,
    pub id: u64,
}

impl Route {
    pub fn send(&self, kind: Kind, code: u32, body: &[u8]) {
        self.outbox.send(
            Header::new(kind, self.channel, self.id, code),
            body,
            Flush::Batched,
        );
    }

    /// Sends a context frame, unless it is empty or the peer takes none.
    pub fn send_part(&self, part: u32, body: &[u8]) {
        if self.peer.takes_context && !body.is_empty() {
            self.send(Kind::Context, part, body);
        }
    }
}

#[derive(Default)]
pub struct Exchange(Mutex<State>);

#[derive(Default)]
struct State {
    /// `None` while the call waits for a connection, and after its end.
    route: Option<Route>,
    /// Set once, when the call ends. It holds the reply, if the call has one.
    outcome: Option<Result<Bytes>>,
    incoming: Incoming,
    outgoing: Outgoing,
    /// A server's headers and trailers.
    reply: (Entries, Entries),
    has_sent: bool,
    streamed: u64,
}

#[derive(Default)]
struct Incoming {
    /// Each item has its cost beside it.
    items: VecDeque<(Bytes, u32)>,
    ended: bool,
    /// The cost of the items that we have not granted credit for.
    owed: u32,
    /// The part of `owed` that the program has taken.
    taken: u32,
    waker: Option<Waker>,
}

#[derive(Default)]
struct Outgoing {
    queue: VecDeque<(Kind, Vec<u8>)>,
    /// The frames sent so far, while the call may still move to another connection.
    /// The first credit ends that, so they fill one window at most.
    replay: Option<VecDeque<(Kind, Vec<u8>)>>,
    credit: i64,
    waker: Option<Waker>,
}

impl Exchange {
    /// An exchange that can move to another connection until the peer answers.
    pub fn repeatable() -> Self {
        let mut state = State::default();
        state.outgoing.replay = Some(VecDeque::new());
        Self(Mutex::new(state))
    }

    /// Puts the call on a connection. Its request must be on that connection already.
    pub fn attach(&self, route: Route) {
        let mut state = lock(&self.0);
        if state.outcome.is_some() {
            return route.send(Kind::Cancel, 0, &[]);
        }
        state.outgoing.credit = route.peer.window.into();
        state.route = Some(route);
        state.transmit();
    }

    /// Takes the call off its connection. Returns false if it cannot start again.
    pub fn detach(&self) -> bool {
        let state = &mut *lock(&self.0);
        let Outgoing {
            queue,
            replay: Some(sent),
            ..
        } = &mut state.outgoing
        else {
            return false;
        };
        sent.append(queue);
        std::mem::swap(sent, queue);
        state.route = None;
        true
    }

    /// Ends the call, unless it has ended. Returns its route, for a last frame.
    pub fn end(&self, outcome: Result<Bytes>) -> Option<Route> {
        let mut state = lock(&self.0);
        state.outcome.get_or_insert(outcome);
        wake(&mut state.incoming.waker);
        wake(&mut state.outgoing.waker);
        state.outgoing = Outgoing::default();
        state.route.take()
    }

    /// Ends a client's call, and tells the server.
    pub fn cancel(&self, why: impl FnOnce() -> Error) {
        if self.has_ended() {
            return;
        }
        if let Some(route) = self.end(Err(why())) {
            route.send(Kind::Cancel, 0, &[]);
        }
    }

    pub fn has_ended(&self) -> bool {
        lock(&self.0).outcome.is_some()
    }

    /// `size` is that of the body, which may have had metadata in front of `item`.
    pub fn on_item(&self, item: Bytes, size: u32) -> Result<()> {
        let state = &mut *lock(&self.0);
        let incoming = &mut state.incoming;
        if state.outcome.is_some() {
            return Ok(());
        }
        if incoming.ended || incoming.owed > WINDOW {
            return Err(Error::breach("an item without credit, or after the end"));
        }
        let cost = size + HEADER_SIZE as u32;
        incoming.owed += cost;
        incoming.items.push_back((item, cost));
        wake(&mut incoming.waker);
        state.outgoing.replay = None;
        Ok(())
    }

    /// The client has sent its last item.
    pub fn on_end(&self) {
        let incoming = &mut lock(&self.0).incoming;
        incoming.ended = true;
        wake(&mut incoming.waker);
    }

    pub fn on_credit(&self, bytes: u32) {
        let mut state = lock(&self.0);
        state.outgoing.credit = state.outgoing.credit.saturating_add(bytes.into());
        state.outgoing.replay = None;
        state.transmit();
    }

    pub fn poll_reply(&self, cx: &mut Context<'_>) -> Poll<Result<Bytes>> {
        lock(&self.0).poll_outcome(cx)
    }

    /// The next item, or `None` at the end. Items that came before an error come first.
    pub fn poll_item(&self, cx: &mut Context<'_>) -> Poll<Result<Option<Bytes>>> {
        let mut state = lock(&self.0);
        if let Some((item, cost)) = state.incoming.items.pop_front() {
            state.grant(cost);
            state.streamed += 1;
            return Poll::Ready(Ok(Some(item)));
        }
        if state.incoming.ended {
            return Poll::Ready(Ok(None));
        }
        state.poll_outcome(cx).map_ok(|_| None)
    }

    /// Takes `item` and sends it, once there is credit.
    pub fn poll_send(&self, cx: &mut Context<'_>, item: &mut Vec<u8>) -> Poll<Result<()>> {
        let mut state = lock(&self.0);
        match (&state.outcome, &state.route) {
            (Some(Err(error)), _) => Poll::Ready(Err(error.clone())),
            (Some(Ok(_)), _) => Poll::Ready(Err(Error::new(
                Status::FailedPrecondition,
                "the server has already finished the call",
            ))),
            (None, Some(route)) if state.outgoing.credit > 0 => {
                route.peer.check_own_size(item.len())?;
                state
                    .outgoing
                    .queue
                    .push_back((Kind::Item, std::mem::take(item)));
                state.streamed += 1;
                state.transmit();
                Poll::Ready(Ok(()))
            }
            (None, _) => {
                state.outgoing.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        }
    }

    pub fn add_header(&self, name: &str, value: &[u8]) -> Result<()> {
        let mut state = lock(&self.0);
        if state.has_sent {
            let text = "the headers have left; add them earlier, or add a trailer";
            return Err(Error::new(Status::FailedPrecondition, text));
        }
        state.reply.0.push(name, value, false)
    }

    pub fn add_trailer(&self, name: &str, value: &[u8]) -> Result<()> {
        lock(&self.0).reply.1.push(name, value, false)
    }

    /// The headers that have not left, and the trailers.
    pub fn take_reply(&self) -> (Entries, Entries) {
        std::mem::take(&mut lock(&self.0).reply)
    }

    /// How many items the program has taken or sent.
    pub fn streamed(&self) -> u64 {
        lock(&self.0).streamed
    }

    pub fn has_reply(&self) -> bool {
        lock(&self.0).reply != Default::default()
    }

    pub fn set_reply(&self, reply: (Entries, Entries)) {
        lock(&self.0).reply = reply;
    }

    /// Ends a client's items.
    pub fn send_end(&self) {
        let mut state = lock(&self.0);
        state.outgoing.queue.push_back((Kind::End, Vec::new()));
        state.transmit();
    }
}

impl State {
    fn poll_outcome(&mut self, cx: &mut Context<'_>) -> Poll<Result<Bytes>> {
        match &mut self.outcome {
            Some(Ok(reply)) => Poll::Ready(Ok(std::mem::take(reply))),
            Some(Err(error)) => Poll::Ready(Err(error.clone())),
            None => {
                self.incoming.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        }
    }

    fn grant(&mut self, cost: u32) {
        let incoming = &mut self.incoming;
        let Some(route) = &self.route else { return };
        incoming.taken += cost;
        if incoming.taken >= WINDOW / 2 {
            route.send(Kind::Credit, incoming.taken, &[]);
            incoming.owed -= std::mem::take(&mut incoming.taken);
        }
    }

    /// Sends the queued frames that the credit allows.
    fn transmit(&mut self) {
        let (Some(route), outgoing) = (&self.route, &mut self.outgoing) else {
            return;
        };
        while let Some((kind, body)) = outgoing.queue.pop_front() {
            if kind == Kind::Item && outgoing.credit <= 0 {
                return outgoing.queue.push_front((kind, body));
            }
            route.send_part(HEADERS, &std::mem::take(&mut self.reply.0).0);
            self.has_sent = true;
            route.send(kind, 0, &body);
            outgoing.credit -= (HEADER_SIZE + body.len()) as i64;
            if let Some(replay) = &mut outgoing.replay {
                replay.push_back((kind, body));
            }
        }
        wake(&mut outgoing.waker);
    }
}
