//! The calling side.

mod call;
mod connection;
mod intercept;
mod options;
mod rundir;
mod target;

use std::path::PathBuf;
use std::sync::Arc;

use prost::Message;

use crate::method::Shape;
use crate::stream::{Handle, decode_reply};
use crate::{Error, Method, Receiver, Result, Sender, Status, Upload};
use call::Call;
use intercept::Interceptor;
pub use intercept::{Answer, OutgoingCall};
pub use options::Options;
use target::Target;

/// Calls one cell. Generated clients wrap it.
///
/// It connects at the first call, and again after a loss. Clones share the connection.
/// Calls need a tokio runtime with I/O and time enabled. Dropping a call's future cancels it.
#[derive(Clone, Debug)]
pub struct Client {
    target: Arc<Target>,
    options: Options,
    interceptors: Vec<Interceptor>,
}

impl Client {
    /// A client for `cell` or `cell@node`. It finds the local node as the `cell` command does.
    pub fn new(cell: impl Into<String>) -> Self {
        Self {
            target: Target::new(None, cell.into()),
            options: Options::new(),
            interceptors: Vec::new(),
        }
    }

    /// A client that uses the node with this run directory.
    pub fn at(rundir: impl Into<PathBuf>, cell: impl Into<String>) -> Self {
        Self {
            target: Target::new(Some(rundir.into()), cell.into()),
            options: Options::new(),
            interceptors: Vec::new(),
        }
    }

    /// A client with the same connection, and `options` in place of this one's.
    #[must_use]
    pub fn with(&self, options: Options) -> Self {
        Self {
            target: self.target.clone(),
            options,
            interceptors: self.interceptors.clone(),
        }
    }

    /// Runs `interceptor` around each call. The first one is the outermost.
    #[must_use]
    pub fn interceptor<F>(
        mut self,
        interceptor: impl Fn(OutgoingCall) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Answer>> + Send + 'static,
    {
        let boxed = Interceptor(Arc::new(move |call| Box::pin(interceptor(call))));
        self.interceptors.push(boxed);
        self
    }

    /// Sends a request and waits for the reply.
    pub async fn unary<R: Message + Default>(
        &self,
        method: Method,
        request: impl Message,
    ) -> Result<R> {
        if !self.interceptors.is_empty() {
            let answer = OutgoingCall::start(self, method, Some(Shape::Unary), request);
            return decode_reply(answer.await?.reply);
        }
        decode_reply(
            Call::new(self, method, Shape::Unary, request)?
                .unary()
                .await?,
        )
    }

    /// Sends a request that nobody answers. Returns when the socket has taken it.
    pub async fn one_way(&self, method: Method, request: impl Message) -> Result<()> {
        if !self.interceptors.is_empty() {
            let answer = OutgoingCall::start(self, method, None, request);
            return answer.await.map(drop);
        }
        Call::new(self, method, Shape::Unary, request)?
            .one_way()
            .await
    }

    /// Sends a request that the server answers with a stream.
    pub async fn server_stream<R: Message + Default>(
        &self,
        method: Method,
        request: impl Message,
    ) -> Result<Receiver<R>> {
        let handle = self.open(method, Shape::ServerStream, request).await?;
        Ok(Receiver::new(handle, decode_reply))
    }

    /// Opens a stream that the server answers with one reply.
    pub async fn client_stream<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<Upload<T, R>> {
        let handle = self.open(method, Shape::ClientStream, ()).await?;
        Ok(Upload::new(handle))
    }

    /// Opens a stream in each direction.
    pub async fn bidirectional<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<(Sender<T>, Receiver<R>)> {
        let handle = self.open(method, Shape::Bidirectional, ()).await?;
        Ok((
            Sender::new(handle.share()),
            Receiver::new(handle, decode_reply),
        ))
    }

    async fn open(&self, method: Method, shape: Shape, request: impl Message) -> Result<Handle> {
        if self.interceptors.is_empty() {
            return Call::new(self, method, shape, request)?.stream().await;
        }
        let answer = OutgoingCall::start(self, method, Some(shape), request).await?;
        let text = "an interceptor returned the answer of another call";
        answer
            .stream
            .ok_or_else(|| Error::new(Status::Internal, text))
    }
}
