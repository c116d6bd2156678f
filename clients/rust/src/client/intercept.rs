//! The program's code around each call of a client.

use std::fmt;
use std::sync::Arc;

use prost::Message;
use prost::bytes::Bytes;

use super::call::Call;
use crate::method::Shape;
use crate::stream::Handle;
use crate::sync::BoxFuture;
use crate::{Client, Method, Options, Result};

#[derive(Clone)]
pub(super) struct Interceptor(
    pub Arc<dyn Fn(OutgoingCall) -> BoxFuture<Result<Answer>> + Send + Sync>,
);

impl fmt::Debug for Interceptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Interceptor")
    }
}

/// A call that has not begun. Clone it to repeat it. See [`Client::interceptor`].
#[derive(Clone, Debug)]
pub struct OutgoingCall {
    /// The method to call.
    pub method: Method,
    /// The settings of this call.
    pub options: Options,
    client: Client,
    /// The number of interceptors that have seen the call.
    passed: usize,
    /// `None` for a one-way call.
    shape: Option<Shape>,
    request: Bytes,
}

/// The success of an [`OutgoingCall`], for the interceptor to return.
#[derive(Debug)]
pub struct Answer {
    pub(super) reply: Bytes,
    pub(super) stream: Option<Handle>,
}

impl OutgoingCall {
    /// The box keeps the futures of clients without interceptors small.
    pub(super) fn start(
        client: &Client,
        method: Method,
        shape: Option<Shape>,
        request: impl Message,
    ) -> BoxFuture<Result<Answer>> {
        let call = Self {
            method,
            options: client.options.clone(),
            client: client.clone(),
            passed: 0,
            shape,
            request: request.encode_to_vec().into(),
        };
        Box::pin(call.proceed())
    }

    /// Runs the later interceptors and the call. For a stream, this ends when it is open.
    pub async fn proceed(mut self) -> Result<Answer> {
        if let Some(next) = self.client.interceptors.get(self.passed).cloned() {
            self.passed += 1;
            return next.0(self).await;
        }
        self.client.options = self.options;
        let shape = self.shape.unwrap_or(Shape::Unary);
        let encode = |body: &mut Vec<u8>| body.extend_from_slice(&self.request);
        let call = Call::encoded_by(&self.client, self.method, shape, encode)?;
        let (mut reply, mut stream) = (Bytes::new(), None);
        match self.shape {
            None => call.one_way().await?,
            Some(Shape::Unary) => reply = call.unary().await?,
            Some(_) => stream = Some(call.stream().await?),
        }
        Ok(Answer { reply, stream })
    }
}
