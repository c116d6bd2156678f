//! The bytes that wait for the socket.

use std::io;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};

use prost::bytes::{Buf, BytesMut};
use tokio::sync::Notify;

use super::frame::{Header, Hello, Kind};
use super::socket::Writer;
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
        let before = state.queue.len();
        header.encode(body, &mut state.queue);
        state.queued += (state.queue.len() - before) as u64;
        state.oversized |= state.queue.len() > BACKLOG_MAX;
        if flush == Flush::Now {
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
            Ok(count) => {
                state.queue.advance(count);
                state.written += count as u64;
            }
            // The driver reads on, because the peer may have said why it left.
            Err(_) => state.close(),
        }
        if state.oversized && state.queue.is_empty() {
            (state.queue, state.oversized) = (BytesMut::new(), false);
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

impl State {
    fn close(&mut self) {
        self.socket = None;
        self.queue = BytesMut::new();
    }
}
