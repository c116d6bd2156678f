//! The typed ends of a call.

use std::fmt;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use prost::Message;
use prost::bytes::Bytes;
use tokio::task::AbortHandle;

use crate::exchange::Exchange;
use crate::{Error, Result, Status};

/// The program's hold on a call. On a client, dropping it cancels the call.
pub(crate) struct Handle {
    exchange: Arc<Exchange>,
    cancels: bool,
    /// The task that watches the deadline of a client's stream.
    pub watcher: Option<AbortHandle>,
}

impl Handle {
    pub fn client(exchange: &Arc<Exchange>) -> Self {
        Self {
            exchange: exchange.clone(),
            cancels: true,
            watcher: None,
        }
    }

    pub fn server(exchange: &Arc<Exchange>) -> Self {
        Self {
            exchange: exchange.clone(),
            cancels: false,
            watcher: None,
        }
    }

    /// A second hold on a client's call.
    pub fn share(&self) -> Self {
        Self::client(&self.exchange)
    }

    pub async fn reply(&self) -> Result<Bytes> {
        poll_fn(|cx| self.exchange.poll_reply(cx)).await
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        if self.cancels {
            self.exchange.cancel(Error::cancelled);
        }
        if let Some(watcher) = &self.watcher {
            watcher.abort();
        }
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.exchange.has_ended() {
            "ended"
        } else {
            "open"
        })
    }
}

pub(crate) fn decode_request<T: Message + Default>(body: Bytes) -> Result<T> {
    T::decode(body).map_err(|e| Error::new(Status::InvalidArgument, format!("bad request: {e}")))
}

pub(crate) fn decode_reply<T: Message + Default>(body: Bytes) -> Result<T> {
    T::decode(body).map_err(|e| Error::new(Status::Internal, format!("bad reply: {e}")))
}

/// Receives the messages of a stream. On a client, dropping it cancels the call.
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Receiver<T> {
    call: Option<Handle>,
    decode: fn(Bytes) -> Result<T>,
}

impl<T> Receiver<T> {
    pub(crate) fn new(call: Handle, decode: fn(Bytes) -> Result<T>) -> Self {
        Self {
            call: Some(call),
            decode,
        }
    }

    /// Waits for the next message. Returns `None` at the end, and after an error.
    ///
    /// This method is cancel safe: dropping its future loses no message.
    pub async fn recv(&mut self) -> Result<Option<T>> {
        poll_fn(|cx| Pin::new(&mut *self).poll_next(cx))
            .await
            .transpose()
    }
}

impl<T> Stream for Receiver<T> {
    type Item = Result<T>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<T>>> {
        let Some(call) = &self.call else {
            return Poll::Ready(None);
        };
        let item = ready!(call.exchange.poll_item(cx)).transpose();
        let item = item.map(|body| body.and_then(self.decode));
        if !matches!(item, Some(Ok(_))) {
            self.call = None;
        }
        Poll::Ready(item)
    }
}

/// Sends the messages of a stream.
///
/// A client must call [`finish`](Self::finish). Dropping the sender cancels the call, so the
/// server never takes a part of the stream for all of it.
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Sender<T> {
    call: Handle,
    message: PhantomData<fn(T)>,
}

impl<T: Message> Sender<T> {
    pub(crate) fn new(call: Handle) -> Self {
        Self {
            call,
            message: PhantomData,
        }
    }

    /// Sends a message. Waits while the other side is a whole window behind.
    ///
    /// If the call has failed, this returns its error. If the server has finished it early,
    /// this returns [`Status::FailedPrecondition`], and the answer can still be read.
    pub async fn send(&mut self, message: T) -> Result<()> {
        let mut item = message.encode_to_vec();
        // A loop that sends must let the connection's task run now and then.
        tokio::task::coop::consume_budget().await;
        poll_fn(|cx| self.call.exchange.poll_send(cx, &mut item)).await
    }

    /// Ends a client's stream. A server's stream ends when its handler returns.
    pub fn finish(mut self) {
        if std::mem::take(&mut self.call.cancels) {
            self.call.exchange.send_end();
        }
    }
}

/// A call that sends a stream and gets one reply. Dropping it cancels the call.
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Upload<T, R> {
    sender: Sender<T>,
    reply: PhantomData<fn() -> R>,
}

impl<T: Message, R: Message + Default> Upload<T, R> {
    pub(crate) fn new(call: Handle) -> Self {
        Self {
            sender: Sender::new(call),
            reply: PhantomData,
        }
    }

    /// Sends a message, as [`Sender::send`] does.
    pub async fn send(&mut self, message: T) -> Result<()> {
        self.sender.send(message).await
    }

    /// Ends the stream and waits for the reply.
    pub async fn finish(self) -> Result<R> {
        self.sender.call.exchange.send_end();
        decode_reply(self.sender.call.reply().await?)
    }
}
