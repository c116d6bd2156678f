//! The serving side.

mod borrow;
mod context;
mod intercept;
mod loan;
mod logger;
mod ops;
mod service;
mod session;

use std::collections::HashMap;
use std::env;
use std::future::pending;
use std::sync::{Arc, Mutex};

use tokio::net::UnixStream;

use crate::host::{self, Bucket, Described, Table, step};
use crate::sync::{BoxFuture, lock, new_runtime, or_never, race};
use crate::{Error, Result, Status};
use borrow::Borrower;
pub use context::Context;
pub use intercept::{Handled, IncomingCall};
pub use ops::set_health;
use service::Handler;
pub use service::Service;

/// Handlers by channel and method hash.
type Handlers = HashMap<(u8, u32), Handler>;

/// Serves the calls that cell-host(8) passes to this program. Each call is a tokio task.
#[derive(Default)]
#[must_use = "a server does nothing until `run` or `serve`"]
pub struct Server {
    schema: ops::SchemaReport,
    handlers: Vec<Handler>,
    interceptors: Vec<intercept::Interceptor>,
    tables: Vec<step::Description>,
    buckets: Vec<step::Step>,
    /// The mutex keeps the server `Sync`.
    worker: Mutex<Option<BoxFuture<Result<()>>>>,
}

impl Server {
    /// A server without services.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a service.
    pub fn service<S>(mut self, service: Service<S>) -> Self {
        self.schema
            .file_descriptor_set
            .extend_from_slice(service.schema);
        self.schema.services.push(service.name.to_owned());
        self.handlers.extend(service.handlers);
        self
    }

    /// Runs `interceptor` around the handlers of all services. The first one is the outermost.
    pub fn interceptor<F>(
        mut self,
        interceptor: impl Fn(IncomingCall) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Handled>> + Send + 'static,
    {
        self.interceptors.push(Arc::new(move |call| {
            let handled = interceptor(call);
            Box::pin(async { Ok(handled.await?.0) })
        }));
        self
    }

    /// Creates or migrates a table before the cell is ready.
    pub fn table<M: Described>(mut self, _: &Table<M>) -> Self {
        self.tables.push(*M::default().as_ref());
        self
    }

    /// Declares a bucket before the cell is ready.
    pub fn bucket(mut self, bucket: &Bucket) -> Self {
        self.buckets.push(bucket.declaration());
        self
    }

    /// Sets the one function that runs when the cell is ready. The cell ends with it.
    ///
    /// A drain cancels its context and its calls, and waits until it returns.
    pub fn worker<F>(self, worker: impl FnOnce(Context) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<()>> + Send + 'static,
    {
        *lock(&self.worker) = Some(Box::pin(host::work(worker)));
        self
    }

    /// Serves on this thread, in a new tokio runtime, until the cell stops.
    pub fn run(self) -> Result<()> {
        let runtime = new_runtime()?;
        let result = runtime.block_on(self.serve());
        // Work that a cancelled handler left in `spawn_blocking` must not delay the exit.
        runtime.shutdown_background();
        result
    }

    /// Serves in the current tokio runtime until the cell stops.
    ///
    /// If the program has set no logger, the `log` macros write to the cell's log.
    pub async fn serve(self) -> Result<()> {
        let Some(path) = env::var_os("CELL_HOST_SOCKET").filter(|path| !path.is_empty()) else {
            return Err(Error::new(
                Status::FailedPrecondition,
                "this program is a cell, and CELL_HOST_SOCKET is not set: \
                 put `language = rust` in its manifest and start it with `cell run`",
            ));
        };
        if !self.tables.is_empty() || !self.buckets.is_empty() {
            step::declare(self.tables.clone(), self.buckets.clone()).await?;
        }
        let borrower = Borrower::connect(path.as_ref());
        let socket = UnixStream::connect(&path).await.map_err(|e| {
            let text = format!("cannot connect to cell-host at {path:?}: {e}");
            Error::new(Status::Unavailable, text)
        })?;
        logger::install();
        let worker = lock(&self.worker).take();
        let working = async {
            or_never(worker, |worker| worker).await?;
            pending().await
        };
        race(self.serve_with(socket, borrower), working).await
    }

    /// Serves one connection until the peer closes it. This is useful in tests.
    ///
    /// The server believes what the peer says about callers.
    pub async fn serve_on(self, socket: UnixStream) -> Result<()> {
        self.serve_with(socket, None).await
    }

    async fn serve_with(self, socket: UnixStream, borrower: Option<Borrower>) -> Result<()> {
        let mut handlers = Handlers::new();
        for handler in self
            .handlers
            .into_iter()
            .map(|handler| self.interceptors.iter().rfold(handler, intercept::wrap))
            .chain(ops::service(self.schema).handlers)
            .chain(borrower.as_ref().map(Borrower::join_handler))
        {
            let method = handler.method;
            if let Some(other) = handlers.insert((method.channel, method.hash), handler) {
                let text = format!(
                    "{} and {} have the same hash",
                    other.method.name, method.name
                );
                return Err(Error::new(Status::AlreadyExists, text));
            }
        }
        let handlers = Arc::new(handlers);
        let loans = or_never(borrower, |borrower| borrower.run(handlers.clone()));
        race(session::serve(socket, handlers.clone()), loans).await
    }
}
