//! The program's code around each handler.

use std::sync::Arc;

use super::service::{Handler, Work};
use crate::{Context, Method, Result};

pub(super) type Interceptor = Arc<dyn Fn(IncomingCall) -> Work + Send + Sync>;

/// A call on its way to the handler. See [`Server::interceptor`](crate::Server::interceptor).
pub struct IncomingCall {
    /// The method that is called.
    pub method: Method,
    /// The context that the handler gets.
    pub context: Context,
    rest: Work,
}

/// The success of an [`IncomingCall`], for the interceptor to return.
#[derive(Debug)]
pub struct Handled(pub(super) Vec<u8>);

impl IncomingCall {
    /// Runs the later interceptors and the handler, to the end of its streams.
    pub async fn proceed(self) -> Result<Handled> {
        self.rest.await.map(Handled)
    }
}

pub(super) fn wrap(inner: Handler, interceptor: &Interceptor) -> Handler {
    let (method, start, interceptor) = (inner.method, inner.start, interceptor.clone());
    Handler {
        start: Box::new(move |call, body| {
            let (context, interceptor) = (call.context.clone(), interceptor.clone());
            let rest = start(call, body);
            // Only the call's own task may run the program's code, which can panic.
            Box::pin(async move {
                interceptor(IncomingCall {
                    method,
                    context,
                    rest,
                })
                .await
            })
        }),
        ..inner
    }
}
