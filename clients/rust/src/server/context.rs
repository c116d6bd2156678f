//! What a handler knows about its call.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use super::ops::DRAINING;
use crate::cancel::Signal;
use crate::exchange::Exchange;
use crate::metadata::Metadata;
use crate::{Caller, Entries, Error, Result, Trace};

tokio::task_local! {
    static CURRENT: Context;
}

/// The deadline, cancellation and metadata of a call. A clone refers to the same call.
///
/// When a call is cancelled, the server polls its handler once more and then drops it.
#[derive(Clone, Debug)]
pub struct Context(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    deadline: Option<Instant>,
    metadata: Metadata,
    cancellation: Signal,
    exchange: Weak<Exchange>,
}

impl Context {
    pub(super) fn new(
        now: Instant,
        timeout_ns: u64,
        metadata: Metadata,
        exchange: &Arc<Exchange>,
    ) -> Self {
        let deadline = match timeout_ns {
            0 => None,
            _ => now.checked_add(Duration::from_nanos(timeout_ns)),
        };
        Self(Arc::new(Inner {
            deadline,
            metadata,
            cancellation: Signal::default(),
            exchange: Arc::downgrade(exchange),
        }))
    }

    /// A context with the current one's metadata and stream, but not its deadline or cancellation.
    pub(crate) fn endless() -> Self {
        let metadata = Self::current().map(|context| context.0.metadata.clone());
        let exchange = Self::current().map(|context| context.0.exchange.clone());
        Self(Arc::new(Inner {
            deadline: None,
            metadata: metadata.unwrap_or_default(),
            cancellation: Signal::default(),
            exchange: exchange.unwrap_or_default(),
        }))
    }

    pub(crate) fn current() -> Option<Self> {
        CURRENT.try_with(Self::clone).ok()
    }

    /// Makes this the current context while `future` runs.
    pub(crate) fn scope<F: Future>(&self, future: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(self.clone(), future)
    }

    pub(crate) fn cancel(&self, reason: Error) {
        self.0.cancellation.raise(reason);
    }

    /// The time at which the caller stops waiting.
    pub fn deadline(&self) -> Option<Instant> {
        self.0.deadline
    }

    /// Whether the caller has cancelled, the deadline has passed or the handler has returned.
    pub fn is_cancelled(&self) -> bool {
        self.0.cancellation.is_raised()
    }

    /// Waits until [`is_cancelled`](Self::is_cancelled) is true, and returns the reason.
    pub async fn cancelled(&self) -> Error {
        self.0.cancellation.wait().await
    }

    /// Whether the cell drains. The node waits for this call, so a long one should end.
    pub fn is_draining(&self) -> bool {
        DRAINING.is_raised()
    }

    /// Waits until [`is_draining`](Self::is_draining) is true. This method is cancel safe.
    pub async fn draining(&self) {
        DRAINING.wait().await;
    }

    /// The process that made the call. cell-host(8) always names it.
    pub fn caller(&self) -> Option<Caller<'_>> {
        self.0.metadata.caller()
    }

    /// On whose behalf the gateway made the call.
    pub fn principal(&self) -> Option<&str> {
        self.0.metadata.principal()
    }

    /// The trace that the call belongs to.
    pub fn trace(&self) -> Option<Trace> {
        self.0.metadata.trace()
    }

    /// Calls with the same key are the same call.
    pub fn idempotency_key(&self) -> Option<&[u8]> {
        self.0.metadata.idempotency_key()
    }

    /// The caller's named values. The calls that the handler makes pass them on.
    pub fn values(&self) -> Entries {
        self.0.metadata.values()
    }

    /// The user whom the method's guard let in.
    pub fn user(&self) -> Option<String> {
        self.text("cell-user")
    }

    /// That user's name to show.
    pub fn user_name(&self) -> Option<String> {
        self.text("cell-user-name")
    }

    /// That user's mail address, if it is verified.
    pub fn user_email(&self) -> Option<String> {
        self.text("cell-user-email")
    }

    fn text(&self, name: &str) -> Option<String> {
        let values = self.values();
        String::from_utf8(values.get(name)?.to_vec()).ok()
    }

    /// Whether that user has this role or permission.
    pub fn may(&self, grant: &str) -> bool {
        let wanted = ("cell-grant", grant.as_bytes());
        self.values().iter().any(|entry| entry == wanted)
    }

    /// Adds a header to the reply. Fails after the first item of a stream.
    pub fn add_header(&self, name: &str, value: impl AsRef<[u8]>) -> Result<()> {
        self.exchange()?.add_header(name, value.as_ref())
    }

    /// Adds a trailer to the reply. Trailers are sent at the end, also with an error.
    pub fn add_trailer(&self, name: &str, value: impl AsRef<[u8]>) -> Result<()> {
        self.exchange()?.add_trailer(name, value.as_ref())
    }

    pub(crate) fn exchange(&self) -> Result<Arc<Exchange>> {
        self.0.exchange.upgrade().ok_or_else(Error::cancelled)
    }
}
