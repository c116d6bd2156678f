//! The bytes that wait for the socket, or for a client's ring.

use std::io;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};

use prost::bytes::{Buf, BytesMut};
use tokio::sync::Notify;

use super::frame::{Header, Hello, Kind};
use super::ring::{Ring, encode_padded};
use super::socket::Writer;
use crate::Result;
use crate::sync::{lock, wake};

/// New calls wait while more bytes than this are queued. Credit limits the streams.
const BACKLOG_MAX: usize = 4 << 20;

/// When to write a frame.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Flush {
    /// The sender writes. This saves a switch of task when no other frame will follow soon.
    Now,
    /// The driver writes, with one system call for all that it finds.
    Batched,
}

pub struct Outbox {
    state: Mutex<State>,
    progress: Notify,
}

struct State {
    socket: Option<Writer>,
    /// If set, it carries the frames, and the positions count its bytes.
    ring: Option<Ring>,
    queue: BytesMut,
    /// The queue has outgrown the limit, so its memory is freed once it is empty.
    oversized: bool,
    queued: u64,
    written: u64,
    driver: Option<Waker>,
}

impl Outbox {
    /// Queues `preamble` and our hello.
    pub fn new(socket: Writer, preamble: &[u8], hello: Hello) -> Self {
        let mut queue = BytesMut::from(preamble);
        Header::new(Kind::Hello, 0, 0, 0).encode(&hello.encode(), &mut queue);
        let state = State {
            socket: Some(socket),
            ring: None,
            queued: queue.len() as u64,
            queue,
            oversized: false,
            written: 0,
            driver: None,
        };
        Self {
            state: Mutex::new(state),
            progress: Notify::new(),
        }
    }

    /// Queues a body. Returns the position of its end in the stream.
    pub fn send(&self, header: Header, body: &[u8], flush: Flush) -> u64 {
        let state = &mut *lock(&self.state);
        let Some(socket) = &mut state.socket else {
            return u64::MAX;
        };
        // No answer will show that the server is gone, and the driver may not have run since.
        if header.kind == Kind::OneWay && state.ring.is_some() && socket.write(&[]).is_err() {
            return u64::MAX;
        }
        let before = state.queue.len();
        match state.ring {
            Some(_) => encode_padded(header, body, &mut state.queue),
            None => header.encode(body, &mut state.queue),
        }
        state.queued += (state.queue.len() - before) as u64;
        state.oversized |= state.queue.len() > BACKLOG_MAX;
        if let Some(ring) = &mut state.ring {
            let is_alone = flush == Flush::Now;
            if !is_alone || (header.kind == Kind::Request && ring.expect_frame()) {
                wake(&mut state.driver);
            }
            // The driver will try again, and then report the error.
            let count = ring.write(&state.queue).unwrap_or(0);
            if is_alone {
                ring.wake_peer();
            }
            if before == 0 {
                // Nobody waits for an empty queue.
                state.advance(count);
            } else {
                self.on_written(state, Ok(count));
            }
        } else if flush == Flush::Now {
            let result = socket.write(&state.queue);
            self.on_written(state, result);
        }
        if !state.queue.is_empty() {
            wake(&mut state.driver);
        }
        state.queued
    }

    /// Writes as much as the socket takes. Wakes the task when there is more to do.
    pub fn drive(&self, cx: &mut Context<'_>) {
        let state = &mut *lock(&self.state);
        state.driver = Some(cx.waker().clone());
        while let Some(socket) = state.socket.as_mut().filter(|_| !state.queue.is_empty()) {
            match socket.poll_write(cx, &state.queue) {
                Poll::Ready(result) => self.on_written(state, result),
                Poll::Pending => break,
            }
        }
    }

    fn on_written(&self, state: &mut State, result: io::Result<usize>) {
        match result {
            Ok(count) => state.advance(count),
            // The driver reads on, because the peer may have said why it left.
            Err(_) => state.close(),
        }
        self.progress.notify_waiters();
    }

    pub fn has_written(&self, position: u64) -> bool {
        lock(&self.state).written >= position
    }

    /// Waits until the bytes before `position` are written, or never will be.
    pub async fn flushed(&self, position: u64) {
        self.wait(|state| state.written >= position).await;
    }

    /// Waits until the queue is short enough for another call.
    pub async fn room(&self) {
        self.wait(|state| state.queue.len() <= BACKLOG_MAX).await;
    }

    async fn wait(&self, condition: impl Fn(&State) -> bool) {
        let is_over = |state: &State| state.socket.is_none() || condition(state);
        loop {
            let progress = self.progress.notified();
            if is_over(&lock(&self.state)) {
                return;
            }
            progress.await;
        }
    }

    pub fn close(&self) {
        lock(&self.state).close();
        self.progress.notify_waiters();
    }
}

/// The driver's side of a ring.
impl Outbox {
    pub fn move_to(&self, ring: Ring) {
        let state = &mut *lock(&self.state);
        (state.ring, state.queued, state.written) = (Some(ring), 0, 0);
        state.queue.clear();
    }

    pub fn has_ring(&self) -> bool {
        lock(&self.state).ring.is_some()
    }

    /// Writes what fits, and then polls briefly if that pays.
    pub fn drive_ring(&self, cx: &mut Context<'_>, expects_frame: bool) -> Result<()> {
        let state = &mut *lock(&self.state);
        state.driver.get_or_insert_with(|| cx.waker().clone());
        let Some(ring) = &mut state.ring else {
            return Ok(());
        };
        let count = ring.write(&state.queue)?;
        if count > 0 {
            ring.end_wait();
        }
        ring.wake_peer();
        if expects_frame {
            ring.expect_frame();
        }
        ring.poll();
        if count > 0 {
            self.on_written(state, Ok(count));
        }
        Ok(())
    }

    pub fn take_frame(&self, body: &mut Vec<u8>) -> Result<Option<Header>> {
        match &mut lock(&self.state).ring {
            Some(ring) => Ok(ring.peek(body)?.inspect(|_| ring.consume(body))),
            None => Ok(None),
        }
    }

    pub fn wait_on_ring(&self, cx: &mut Context<'_>) {
        let state = &mut *lock(&self.state);
        if let Some(ring) = &mut state.ring {
            ring.wait(cx, !state.queue.is_empty());
        }
    }

    /// The server is gone. Calls that it had not read may go to another one.
    pub fn forget_unread(&self) {
        let state = &mut *lock(&self.state);
        if let Some(Ok(head)) = state.ring.as_mut().map(Ring::load_peer_head) {
            state.written = head;
        }
        state.close();
    }
}

impl State {
    fn advance(&mut self, count: usize) {
        self.queue.advance(count);
        self.written += count as u64;
        if self.oversized && self.queue.is_empty() {
            (self.queue, self.oversized) = (BytesMut::new(), false);
        }
    }

    fn close(&mut self) {
        self.socket = None;
        self.ring = None;
        self.queue = BytesMut::new();
    }
}
