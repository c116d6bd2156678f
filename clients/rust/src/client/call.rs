//! A client's call, from the first attempt to the last.

use std::hash::{BuildHasher, RandomState};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use prost::Message;
use prost::bytes::Bytes;

use super::connection::NotSent;
use super::target::Target;
use crate::exchange::Exchange;
use crate::method::Shape;
use crate::stream::Handle;
use crate::sync::{BoxFuture, expiry, lock, or_never, race};
use crate::wire::frame::{Header, IDEMPOTENT, Kind, METADATA};
use crate::{CancelToken, Client, Context, Error, Method, ReplyMetadata, Result, Status};

const UNARY_TIMEOUT: Duration = Duration::from_secs(30);
const REPEATS_MAX: u32 = 8;
const PAUSE_MIN_MS: u64 = 100;
const PAUSE_MAX_MS: u64 = 5000;

pub struct Call {
    target: Arc<Target>,
    pub method: Method,
    pub shape: Shape,
    flags: u16,
    pub body: Vec<u8>,
    pub values_size: usize,
    pub reply: Option<ReplyMetadata>,
    deadline: Option<Instant>,
    parent: Option<Context>,
    token: Option<CancelToken>,
    pub exchange: Arc<Exchange>,
    repeats: AtomicU32,
    /// A server that may have been running the call was lost.
    was_lost: AtomicBool,
}

impl Call {
    pub fn new(
        client: &Client,
        method: Method,
        shape: Shape,
        request: impl Message,
    ) -> Result<Arc<Self>> {
        Self::encoded_by(client, method, shape, |body| {
            body.reserve_exact(request.encoded_len());
            request.encode_raw(body);
        })
    }

    /// `encode` appends the request to the metadata.
    pub fn encoded_by(
        client: &Client,
        method: Method,
        shape: Shape,
        encode: impl FnOnce(&mut Vec<u8>),
    ) -> Result<Arc<Self>> {
        let parent = client.options.find_parent();
        let values = client.options.values(parent.as_ref())?;
        let mut body = client.options.metadata(parent.as_ref(), &values)?;
        if let Some(reply) = &client.options.reply {
            *lock(&reply.0) = Default::default();
        }
        let mut flags = if body.is_empty() { 0 } else { METADATA };
        if method.idempotent {
            flags |= IDEMPOTENT;
        }
        encode(&mut body);
        let default_timeout = (shape == Shape::Unary).then_some(UNARY_TIMEOUT);
        Ok(Arc::new(Self {
            target: client.target.clone(),
            method,
            shape,
            flags,
            body,
            values_size: values.0.len(),
            reply: client.options.reply.clone(),
            deadline: client.options.deadline(parent.as_ref(), default_timeout),
            parent,
            token: client.options.token.clone(),
            exchange: Arc::new(Exchange::repeatable()),
            repeats: AtomicU32::new(0),
            was_lost: AtomicBool::new(false),
        }))
    }

    pub async fn unary(self: Arc<Self>) -> Result<Bytes> {
        let handle = Handle::client(&self.exchange);
        let work = pin!(async {
            self.start(Kind::Request).await?;
            handle.reply().await
        });
        self.limit(work).await
    }

    pub async fn one_way(self: Arc<Self>) -> Result<()> {
        // A one-way call cannot be repeated, so a waiting goaway must be read first. The
        // runtime polls the socket in the first turn, and the driver reads it by the second.
        tokio::task::yield_now().await;
        tokio::task::yield_now().await;
        self.limit(self.start(Kind::OneWay)).await
    }

    pub async fn stream(self: Arc<Self>) -> Result<Handle> {
        let mut handle = Handle::client(&self.exchange);
        self.limit(self.start(Kind::Request)).await?;
        if self.deadline.is_some() || self.parent.is_some() || self.token.is_some() {
            let watcher = tokio::spawn(async move {
                let why = self.interruption().await;
                self.exchange.cancel(|| why);
            });
            handle.watcher = Some(watcher.abort_handle());
        }
        Ok(handle)
    }

    async fn limit<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        race(work, pin!(async { Err(self.interruption().await) })).await
    }

    /// Waits until the deadline passes, or the parent or the token is cancelled.
    async fn interruption(&self) -> Error {
        let orphaned = pin!(or_never(self.parent.as_ref(), Context::cancelled));
        let cancelled = pin!(or_never(self.token.as_ref(), |token| token.0.wait()));
        let why = race(pin!(expiry(self.deadline)), race(orphaned, cancelled)).await;
        Error::new(
            why.status(),
            format!("{}: {}", self.method.name, why.message()),
        )
    }

    /// The header for a request that is sent now. Fails if nobody wants the call any more.
    pub fn header(&self, kind: Kind, id: u64) -> Result<Header> {
        let mut header = Header::new(kind, self.method.channel, id, self.method.hash);
        header.flags = self.flags;
        if let Some(deadline) = self.deadline {
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(Error::expired());
            }
            if kind == Kind::Request {
                header.timeout_ns = left.as_nanos().try_into().unwrap_or(0);
            }
        }
        if self.exchange.has_ended()
            || self.parent.as_ref().is_some_and(Context::is_cancelled)
            || self.token.as_ref().is_some_and(|token| token.0.is_raised())
        {
            return Err(Error::cancelled());
        }
        Ok(header)
    }

    /// Finds a connection that takes the request.
    async fn start(self: &Arc<Self>, kind: Kind) -> Result<()> {
        loop {
            match self.target.connection().await?.start(self, kind).await {
                Ok(()) => return Ok(()),
                Err(NotSent::Failed(error)) => return Err(error),
                Err(NotSent::Retry(error)) => self.back_off(error).await?,
            }
        }
    }

    /// Waits before a repeat. Returns `error` if no repeat or no time is left.
    async fn back_off(&self, error: Error) -> Result<()> {
        let until = match self.repeats.fetch_add(1, Ordering::Relaxed) {
            0 => return Ok(()),
            count @ 1..REPEATS_MAX => Instant::now() + pause(count - 1),
            _ => return Err(error),
        };
        if self.deadline.is_some_and(|deadline| deadline <= until) {
            return Err(error);
        }
        tokio::time::sleep_until(until.into()).await;
        Ok(())
    }

    /// The connection will not answer. Repeats the call if that is safe, or else fails it.
    pub fn on_lost(self: Arc<Self>, error: Error, may_have_run: bool) {
        // Only one repeat after a loss: the call itself may be what kills its servers.
        let is_safe = !may_have_run
            || (self.method.idempotent
                && error.status() == Status::Unavailable
                && !self.was_lost.swap(true, Ordering::Relaxed));
        if is_safe && self.exchange.detach() {
            tokio::spawn(self.repeat(error));
        } else {
            self.exchange.end(Err(error));
        }
    }

    /// The box breaks a cycle of types: a repeat may open a connection, which may repeat.
    fn repeat(self: Arc<Self>, error: Error) -> BoxFuture<()> {
        Box::pin(async move {
            let attempt = async {
                self.back_off(error).await?;
                self.start(Kind::Request).await
            };
            if let Err(error) = self.limit(attempt).await {
                self.exchange.end(Err(error));
            }
        })
    }
}

/// A part of each pause is random, so that clients do not all come back at once.
fn pause(earlier_pauses: u32) -> Duration {
    let ms = PAUSE_MAX_MS.min(PAUSE_MIN_MS << earlier_pauses);
    Duration::from_millis(ms - RandomState::new().hash_one(ms) % (ms / 2))
}
