//! Settings for calls.

use std::time::{Duration, Instant};

use crate::{CancelToken, Context, Entries, ReplyMetadata, Result, Trace, metadata};

/// Settings for the calls of a client.
///
/// A call that a handler's task makes inherits the handler's deadline, cancellation, trace and
/// values.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Options {
    timeout: Option<Duration>,
    trace: Option<Trace>,
    idempotency_key: Option<Vec<u8>>,
    values: Vec<(String, Option<Vec<u8>>)>,
    pub(super) reply: Option<ReplyMetadata>,
    parent: Parent,
    pub(super) token: Option<CancelToken>,
}

#[derive(Clone, Debug, Default)]
enum Parent {
    #[default]
    CurrentTask,
    Given(Context),
    Detached,
}

impl Options {
    /// The defaults: 30 seconds for a unary call, no limit for a stream, no metadata.
    pub fn new() -> Self {
        Self::default()
    }

    /// Limits each whole call, with its connecting and repeats. [`Duration::MAX`] is no limit.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Makes the calls part of a trace.
    pub fn trace(mut self, trace: Trace) -> Self {
        self.trace = Some(trace);
        self
    }

    /// Tells the server that calls with this key (1 to 64 bytes) are the same call.
    pub fn idempotency_key(mut self, key: impl Into<Vec<u8>>) -> Self {
        self.idempotency_key = Some(key.into());
        self
    }

    /// Adds a named value. Inherited values with this name are not sent.
    pub fn value(mut self, name: impl Into<String>, value: impl Into<Vec<u8>>) -> Self {
        self.values.push((name.into(), Some(value.into())));
        self
    }

    /// Sends no inherited value with this name.
    pub fn without_value(mut self, name: impl Into<String>) -> Self {
        self.values.push((name.into(), None));
        self
    }

    /// Puts the reply's headers and trailers into `reply`, as they arrive.
    pub fn reply(mut self, reply: &ReplyMetadata) -> Self {
        self.reply = Some(reply.clone());
        self
    }

    /// Cancels the calls when `token` is cancelled.
    pub fn cancel_token(mut self, token: &CancelToken) -> Self {
        self.token = Some(token.clone());
        self
    }

    /// Inherits from a handler that runs in another task or thread.
    pub fn parent(mut self, context: &Context) -> Self {
        self.parent = Parent::Given(context.clone());
        self
    }

    /// Inherits nothing, so a stream can outlive the handler that opened it.
    pub fn detached(mut self) -> Self {
        self.parent = Parent::Detached;
        self
    }

    pub(super) fn find_parent(&self) -> Option<Context> {
        match &self.parent {
            Parent::CurrentTask => Context::current(),
            Parent::Given(context) => Some(context.clone()),
            Parent::Detached => None,
        }
    }

    /// `default` applies if neither these options nor the parent set a limit.
    pub(super) fn deadline(
        &self,
        parent: Option<&Context>,
        default: Option<Duration>,
    ) -> Option<Instant> {
        let inherited = parent.and_then(Context::deadline);
        let timeout = self.timeout.or(default.filter(|_| inherited.is_none()));
        let own = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        own.into_iter().chain(inherited).min()
    }

    pub(super) fn values(&self, parent: Option<&Context>) -> Result<Entries> {
        let mut all = Entries::default();
        for (name, value) in parent.map(Context::values).unwrap_or_default().iter() {
            if self.values.iter().all(|(own, _)| own != name) {
                all.push(name, value, false)?;
            }
        }
        for (name, value) in &self.values {
            if let Some(value) = value {
                all.push(name, value, false)?;
            }
        }
        Ok(all)
    }

    pub(super) fn metadata(&self, parent: Option<&Context>, values: &Entries) -> Result<Vec<u8>> {
        let span =
            crate::host::current_span().filter(|_| matches!(self.parent, Parent::CurrentTask));
        metadata::encode(
            self.trace.or(span).or_else(|| parent?.trace()),
            self.idempotency_key.as_deref(),
            &values.0,
        )
    }
}
