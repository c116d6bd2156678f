//! Clients for programs without `async`.
//!
//! One background thread reads for all blocking clients. So a client follows a goaway and
//! sends a cancel even while the program does something else.
//!
//! These functions panic in an asynchronous task, as tokio's own blocking functions do. They
//! work in `spawn_blocking`.

use std::future::pending;
use std::path::PathBuf;
use std::sync::{Mutex, OnceLock};
use std::thread;

use prost::Message;
use tokio::runtime::Handle;

use crate::sync::{lock, new_runtime};
use crate::{Answer, Error, Method, Options, OutgoingCall, Result, Status};

fn wait<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    background()?.block_on(future)
}

/// Starts the thread at the first use. After a failure, the next use tries again.
fn background() -> Result<&'static Handle> {
    static HANDLE: OnceLock<Handle> = OnceLock::new();
    static STARTING: Mutex<()> = Mutex::new(());

    let _turn = HANDLE.get().is_none().then(|| lock(&STARTING));
    if let Some(handle) = HANDLE.get() {
        return Ok(handle);
    }
    let runtime = new_runtime()?;
    let handle = runtime.handle().clone();
    thread::Builder::new()
        .name("cell-runtime".into())
        .spawn(move || runtime.block_on(pending::<()>()))
        .map_err(|e| {
            Error::new(
                Status::ResourceExhausted,
                format!("cannot start a thread: {e}"),
            )
        })?;
    Ok(HANDLE.get_or_init(|| handle))
}

/// The blocking form of [`crate::Client`]. Threads can share it.
#[derive(Clone, Debug)]
pub struct Client(crate::Client);

impl Client {
    /// A client for `cell` or `cell@node`. It finds the local node as the `cell` command does.
    pub fn new(cell: impl Into<String>) -> Self {
        Self(crate::Client::new(cell))
    }

    /// A client that uses the node with this run directory.
    pub fn at(rundir: impl Into<PathBuf>, cell: impl Into<String>) -> Self {
        Self(crate::Client::at(rundir, cell))
    }

    /// A client with the same connection, and `options` in place of this one's.
    #[must_use]
    pub fn with(&self, options: Options) -> Self {
        Self(self.0.with(options))
    }

    /// Adds an interceptor, as [`crate::Client::interceptor`] does.
    #[must_use]
    pub fn interceptor<F>(
        self,
        interceptor: impl Fn(OutgoingCall) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Answer>> + Send + 'static,
    {
        Self(self.0.interceptor(interceptor))
    }

    /// Sends a request and waits for the reply.
    pub fn unary<R: Message + Default>(&self, method: Method, request: impl Message) -> Result<R> {
        wait(self.0.unary(method, request))
    }

    /// Sends a request that nobody answers. Returns when the socket has taken it.
    pub fn one_way(&self, method: Method, request: impl Message) -> Result<()> {
        wait(self.0.one_way(method, request))
    }

    /// Sends a request that the server answers with a stream.
    pub fn server_stream<R: Message + Default>(
        &self,
        method: Method,
        request: impl Message,
    ) -> Result<Receiver<R>> {
        wait(self.0.server_stream(method, request)).map(Receiver)
    }

    /// Opens a stream that the server answers with one reply.
    pub fn client_stream<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<Upload<T, R>> {
        wait(self.0.client_stream(method)).map(Upload)
    }

    /// Opens a stream in each direction.
    pub fn bidirectional<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<(Sender<T>, Receiver<R>)> {
        let (sender, receiver) = wait(self.0.bidirectional(method))?;
        Ok((Sender(sender), Receiver(receiver)))
    }
}

/// Iterates over the messages of a stream. Dropping it cancels the call.
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Receiver<T>(crate::Receiver<T>);

impl<T> Iterator for Receiver<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        wait(self.0.recv()).transpose()
    }
}

/// The blocking form of [`crate::Sender`].
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Sender<T>(crate::Sender<T>);

impl<T: Message> Sender<T> {
    /// Sends a message, as [`crate::Sender::send`] does.
    pub fn send(&mut self, message: T) -> Result<()> {
        wait(self.0.send(message))
    }

    /// Ends the stream.
    pub fn finish(self) {
        self.0.finish();
    }
}

/// The blocking form of [`crate::Upload`].
#[derive(Debug)]
#[must_use = "dropping a stream cancels the call"]
pub struct Upload<T, R>(crate::Upload<T, R>);

impl<T: Message, R: Message + Default> Upload<T, R> {
    /// Sends a message, as [`crate::Sender::send`] does.
    pub fn send(&mut self, message: T) -> Result<()> {
        wait(self.0.send(message))
    }

    /// Ends the stream and waits for the reply.
    pub fn finish(self) -> Result<R> {
        wait(self.0.finish())
    }
}
