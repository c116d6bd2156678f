//! Cancellation across tasks and threads.

use std::sync::{Arc, OnceLock};

use tokio::sync::Notify;

use crate::Error;

/// Cancels calls from another thread. See [`Options::cancel_token`](crate::Options::cancel_token).
///
/// Asynchronous code can drop the call instead. Clones refer to the same token.
#[derive(Clone, Debug, Default)]
pub struct CancelToken(pub(crate) Arc<Signal>);

impl CancelToken {
    /// A token that is not cancelled.
    pub fn new() -> Self {
        Self::default()
    }

    /// Cancels the current and future calls that have this token.
    pub fn cancel(&self) {
        self.0.raise(Error::cancelled());
    }
}

/// An event that happens once, with its reason.
#[derive(Debug, Default)]
pub(crate) struct Signal {
    reason: OnceLock<Error>,
    raised: Notify,
}

impl Signal {
    pub fn raise(&self, reason: Error) {
        if self.reason.set(reason).is_ok() {
            self.raised.notify_waiters();
        }
    }

    pub fn is_raised(&self) -> bool {
        self.reason.get().is_some()
    }

    pub async fn wait(&self) -> Error {
        loop {
            let raised = self.raised.notified();
            if let Some(reason) = self.reason.get() {
                return reason.clone();
            }
            raised.await;
        }
    }
}
