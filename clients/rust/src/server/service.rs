//! Binds typed handlers to methods.

use std::sync::Arc;

use prost::Message;
use prost::bytes::Bytes;

use crate::exchange::Exchange;
use crate::method::Shape;
use crate::stream::{Handle, decode_request};
use crate::sync::BoxFuture;
use crate::{Context, Method, Receiver, Result, Sender};

/// A call that the server has accepted.
#[derive(Clone)]
pub(super) struct Call {
    pub context: Context,
    pub exchange: Arc<Exchange>,
    pub shape: Shape,
}

impl Call {
    fn receiver<T: Message + Default>(&self) -> Receiver<T> {
        Receiver::new(Handle::server(&self.exchange), decode_request)
    }

    fn sender<T: Message>(&self) -> Sender<T> {
        Sender::new(Handle::server(&self.exchange))
    }
}

/// Decodes a request, runs its handler and encodes the reply.
pub(super) type Work = BoxFuture<Result<Vec<u8>>>;

pub(super) struct Handler {
    pub method: Method,
    pub shape: Shape,
    pub start: Box<dyn Fn(Call, Bytes) -> Work + Send + Sync>,
}

/// The methods of one service, whose handlers share an `S`. Generated code builds it.
#[must_use]
pub struct Service<S> {
    pub(super) name: &'static str,
    pub(super) schema: &'static [u8],
    pub(super) handlers: Vec<Handler>,
    state: Arc<S>,
}

impl<S: Send + Sync + 'static> Service<S> {
    /// A service with its full name and its encoded `FileDescriptorSet`.
    pub fn new(name: &'static str, schema: &'static [u8], state: S) -> Self {
        Self {
            name,
            schema,
            handlers: Vec::new(),
            state: Arc::new(state),
        }
    }

    /// Adds a method with one request and one reply.
    pub fn unary<T, R, F>(self, method: Method, handler: fn(Arc<S>, Context, T) -> F) -> Self
    where
        T: Message + Default + 'static,
        R: Message,
        F: Future<Output = Result<R>> + Send + 'static,
    {
        self.bind(method, Shape::Unary, move |state, call, body| {
            Ok(handler(state, call.context, decode_request(body)?))
        })
    }

    /// Adds a method that answers with a stream.
    pub fn server_stream<T, R, F>(
        self,
        method: Method,
        handler: fn(Arc<S>, Context, T, Sender<R>) -> F,
    ) -> Self
    where
        T: Message + Default + 'static,
        R: Message + 'static,
        F: Future<Output = Result<()>> + Send + 'static,
    {
        self.bind(method, Shape::ServerStream, move |state, call, body| {
            let replies = call.sender();
            Ok(handler(state, call.context, decode_request(body)?, replies))
        })
    }

    /// Adds a method that takes a stream.
    pub fn client_stream<T, R, F>(
        self,
        method: Method,
        handler: fn(Arc<S>, Context, Receiver<T>) -> F,
    ) -> Self
    where
        T: Message + Default + 'static,
        R: Message,
        F: Future<Output = Result<R>> + Send + 'static,
    {
        self.bind(method, Shape::ClientStream, move |state, call, _| {
            let requests = call.receiver();
            Ok(handler(state, call.context, requests))
        })
    }

    /// Adds a method with a stream in each direction.
    pub fn bidirectional<T, R, F>(
        self,
        method: Method,
        handler: fn(Arc<S>, Context, Receiver<T>, Sender<R>) -> F,
    ) -> Self
    where
        T: Message + Default + 'static,
        R: Message + 'static,
        F: Future<Output = Result<()>> + Send + 'static,
    {
        self.bind(method, Shape::Bidirectional, move |state, call, _| {
            let (requests, replies) = (call.receiver(), call.sender());
            Ok(handler(state, call.context, requests, replies))
        })
    }

    fn bind<R: Message, F: Future<Output = Result<R>> + Send>(
        mut self,
        method: Method,
        shape: Shape,
        begin: impl Fn(Arc<S>, Call, Bytes) -> Result<F> + Copy + Send + Sync + 'static,
    ) -> Self {
        let state = self.state.clone();
        let start = Box::new(move |call, body| -> Work {
            let state = state.clone();
            Box::pin(async move { Ok(begin(state, call, body)?.await?.encode_to_vec()) })
        });
        self.handlers.push(Handler {
            method,
            shape,
            start,
        });
        self
    }
}
