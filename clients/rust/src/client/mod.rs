//! The calling side.

mod call;
mod connection;
mod options;
mod rundir;
mod target;

use std::path::PathBuf;
use std::sync::Arc;

use prost::Message;

use crate::method::Shape;
use crate::stream::decode_reply;
use crate::{Method, Receiver, Result, Sender, Upload};
use call::Call;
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
}

impl Client {
    /// A client for `cell` or `cell@node`. It finds the local node as the `cell` command does.
    pub fn new(cell: impl Into<String>) -> Self {
        Self {
            target: Target::new(None, cell.into()),
            options: Options::new(),
        }
    }

    /// A client that uses the node with this run directory.
    pub fn at(rundir: impl Into<PathBuf>, cell: impl Into<String>) -> Self {
        Self {
            target: Target::new(Some(rundir.into()), cell.into()),
            options: Options::new(),
        }
    }

    /// A client with the same connection, and `options` in place of this one's.
    #[must_use]
    pub fn with(&self, options: Options) -> Self {
        Self {
            target: self.target.clone(),
            options,
        }
    }

    /// Sends a request and waits for the reply.
    pub async fn unary<R: Message + Default>(
        &self,
        method: Method,
        request: impl Message,
    ) -> Result<R> {
        decode_reply(
            Call::new(self, method, Shape::Unary, request)?
                .unary()
                .await?,
        )
    }

    /// Sends a request that nobody answers. Returns when the socket has taken it.
    pub async fn one_way(&self, method: Method, request: impl Message) -> Result<()> {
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
        let call = Call::new(self, method, Shape::ServerStream, request)?;
        Ok(Receiver::new(call.stream().await?, decode_reply))
    }

    /// Opens a stream that the server answers with one reply.
    pub async fn client_stream<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<Upload<T, R>> {
        let call = Call::new(self, method, Shape::ClientStream, ())?;
        Ok(Upload::new(call.stream().await?))
    }

    /// Opens a stream in each direction.
    pub async fn bidirectional<T: Message, R: Message + Default>(
        &self,
        method: Method,
    ) -> Result<(Sender<T>, Receiver<R>)> {
        let call = Call::new(self, method, Shape::Bidirectional, ())?;
        let handle = call.stream().await?;
        Ok((
            Sender::new(handle.share()),
            Receiver::new(handle, decode_reply),
        ))
    }
}
