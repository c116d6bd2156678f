//! The server's connection, and the tasks of its calls.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Instant;

use prost::bytes::Bytes;
use tokio::net::UnixStream;
use tokio::sync::Notify;

use super::Handlers;
use super::service::{Call, Handler, Work};
use crate::entries::{DETAILS, HEADERS, TEXT, TRAILERS};
use crate::exchange::Route;
use crate::metadata::Metadata;
use crate::method::Shape;
use crate::sync::{expiry, lock, race};
use crate::wire::frame::{Header, Hello, Kind, WINDOW};
use crate::wire::{self, Endpoint, Flush, Outbox};
use crate::{Context, Error, Result, Status};

/// Serves until the connection ends. Returns when all handlers are gone.
pub async fn serve(socket: UnixStream, handlers: Arc<Handlers>) -> Result<()> {
    let (reader, writer) = wire::split(socket)?;
    let outbox = Arc::new(Outbox::new(writer, &[], Session::HELLO));
    let shared = Arc::new(Shared {
        outbox,
        calls: Mutex::default(),
        idle: Notify::new(),
    });
    let mut session = Session {
        shared: shared.clone(),
        handlers,
        peer: Hello::default(),
        last_id: 0,
    };
    let result = wire::drive(reader, Vec::new(), &shared.outbox, &mut session).await;
    drop(session);
    while !lock(&shared.calls).is_empty() {
        shared.idle.notified().await;
    }
    result
}

struct Session {
    shared: Arc<Shared>,
    handlers: Arc<Handlers>,
    peer: Hello,
    last_id: u64,
}

/// The part of a session that the tasks of its calls use.
struct Shared {
    outbox: Arc<Outbox>,
    calls: Mutex<BTreeMap<u64, Call>>,
    idle: Notify,
}

impl Session {
    fn admit(&self, request: Header) -> Result<&Handler> {
        let Header { channel, code, .. } = request;
        let Some(handler) = self.handlers.get(&(channel, code)) else {
            let text = format!("no method with hash {code:08x} on channel {channel}");
            return Err(Error::new(Status::Unimplemented, text));
        };
        if request.kind == Kind::OneWay && handler.shape != Shape::Unary {
            let text = format!("{} has a stream", handler.method.name);
            return Err(Error::new(Status::InvalidArgument, text));
        }
        if lock(&self.shared.calls).len() >= Self::HELLO.calls_max as usize {
            return Err(Error::new(
                Status::ResourceExhausted,
                "too many calls in flight",
            ));
        }
        Ok(handler)
    }

    fn start(&mut self, request: Header, metadata: Metadata, body: Bytes) {
        self.last_id = self.last_id.max(request.id);
        let handler = match self.admit(request) {
            Ok(handler) => handler,
            Err(error) => return self.shared.fail(request, &error),
        };
        let (shared, peer, name) = (self.shared.clone(), self.peer, handler.method.name);
        let exchange = Arc::default();
        let call = Call {
            context: Context::new(Instant::now(), request.timeout_ns, metadata, &exchange),
            exchange,
            shape: handler.shape,
        };
        let route = Route {
            outbox: shared.outbox.clone(),
            peer,
            channel: request.channel,
            id: request.id,
        };
        call.exchange.attach(route.clone());
        lock(&shared.calls).insert(request.id, call.clone());
        let work = (handler.start)(call.clone(), body);
        tokio::spawn(async move {
            let reply = call.context.scope(run(name, &call, work)).await;
            let reply = reply.and_then(|body| peer.check_own_size(body.len()).map(|()| body));
            cancel(&call, Error::cancelled());
            if request.kind != Kind::OneWay {
                send_parts(&route, &call, reply.as_ref().err());
            }
            shared.finish(request, call.shape, reply);
        });
    }

    fn on_call_frame(&self, header: Header, body: Bytes) -> Result<()> {
        if header.id > self.last_id {
            return Err(Error::breach(format!("call {} never began", header.id)));
        }
        let calls = lock(&self.shared.calls);
        let Some(call) = calls.get(&header.id) else {
            return Ok(());
        };
        match header.kind {
            Kind::Cancel => cancel(call, Error::cancelled()),
            Kind::Item if call.shape.client_streams() => {
                call.exchange.on_item(body, header.total)?
            }
            Kind::End if call.shape.client_streams() => call.exchange.on_end(),
            Kind::Credit if call.shape != Shape::Unary => call.exchange.on_credit(header.code),
            // All callers share this connection, so one with another schema must not end it.
            _ => cancel(
                call,
                Error::new(Status::InvalidArgument, "the method takes no stream"),
            ),
        }
        Ok(())
    }
}

impl Endpoint for Session {
    /// The host adds metadata to requests of up to 16 MiB.
    const HELLO: Hello = Hello {
        message_max: (16 << 20) + 1024,
        calls_max: 65536,
        window: WINDOW,
        takes_context: true,
        takes_rings: false,
    };

    fn on_hello(&mut self, peer: Hello) {
        self.peer = peer;
    }

    fn on_frame(&mut self, header: Header, metadata: Metadata, body: Bytes) -> Result<()> {
        match header.kind {
            Kind::Request | Kind::OneWay => self.start(header, metadata, body),
            Kind::Item | Kind::End | Kind::Cancel | Kind::Credit => {
                self.on_call_frame(header, body)?
            }
            kind => return Err(Error::breach(format!("{kind:?} from a client"))),
        }
        Ok(())
    }

    fn on_skipped(&mut self, header: Header, why: Error) {
        if header.kind.begins_call() {
            self.last_id = self.last_id.max(header.id);
            self.shared.fail(header, &why);
        } else if let Some(call) = lock(&self.shared.calls).get(&header.id) {
            cancel(call, why);
        }
    }

    fn has_call(&self, id: u64) -> bool {
        lock(&self.shared.calls).contains_key(&id)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.shared.outbox.close();
        for call in lock(&self.shared.calls).values() {
            cancel(call, Error::cancelled());
        }
    }
}

impl Shared {
    fn finish(&self, request: Header, shape: Shape, reply: Result<Vec<u8>>) {
        let flush = if self.remove(request.id) {
            Flush::Now
        } else {
            Flush::Batched
        };
        match reply {
            Err(error) => self.fail(request, &error),
            Ok(_) if request.kind == Kind::OneWay => {}
            Ok(body) => {
                let kind = if shape.server_streams() {
                    Kind::End
                } else {
                    Kind::Reply
                };
                self.outbox.send(
                    Header::new(kind, request.channel, request.id, 0),
                    &body,
                    flush,
                );
            }
        }
    }

    /// Returns whether this was the last call.
    fn remove(&self, id: u64) -> bool {
        let mut calls = lock(&self.calls);
        calls.remove(&id);
        if calls.is_empty() {
            self.idle.notify_one();
        }
        calls.is_empty()
    }

    fn fail(&self, request: Header, error: &Error) {
        if request.kind == Kind::OneWay {
            return log::debug!("a one-way call failed: {error}");
        }
        let header = Header::new(
            Kind::Error,
            request.channel,
            request.id,
            error.status() as u32,
        );
        self.outbox
            .send(header, error.wire_text().as_bytes(), Flush::Batched);
    }
}

/// Sends the context frames that come before the end of a call.
fn send_parts(route: &Route, call: &Call, error: Option<&Error>) {
    let (headers, trailers) = call.exchange.take_reply();
    route.send_part(HEADERS, &headers.0);
    route.send_part(TRAILERS, &trailers.0);
    if let Some(error) = error {
        route.send_part(DETAILS, &error.details_and_marks().0);
        route.send_part(TEXT, error.long_text().as_bytes());
    }
}

fn cancel(call: &Call, reason: Error) {
    if call.shape != Shape::Unary {
        call.exchange.end(Err(reason.clone()));
    }
    call.context.cancel(reason);
}

/// Runs a handler until it returns, panics or is cancelled.
pub async fn run(method: &str, call: &Call, mut work: Work) -> Result<Vec<u8>> {
    let context = &call.context;
    let mut handler = poll_fn(|cx| contain(method, || work.as_mut().poll(cx))?);
    // The box keeps the task small. A handler that never waits does not allocate it.
    let interruption = async { Err(Box::pin(interruption(context)).await) };
    match race(async { Ok((&mut handler).await) }, interruption).await {
        // A handler may have ignored the error of its stream. That must not look like success.
        Ok(Ok(_)) if call.exchange.has_ended() => Err(context.cancelled().await),
        Ok(reply) => reply,
        Err(reason) => {
            cancel(call, reason.clone());
            // One last poll lets the handler see the cancellation.
            let _ = poll_fn(|cx| Poll::Ready(contain(method, || work.as_mut().poll(cx)))).await;
            contain(method, || drop(work))?;
            Err(reason)
        }
    }
}

async fn interruption(context: &Context) -> Error {
    race(pin!(context.cancelled()), pin!(expiry(context.deadline()))).await
}

/// Turns a panic into an error. The panic hook has already logged its message and place.
fn contain<T>(method: &str, code: impl FnOnce() -> T) -> Result<T> {
    catch_unwind(AssertUnwindSafe(code)).map_err(|_| {
        let text = format!("the handler of {method} panicked");
        log::error!("{text}");
        Error::new(Status::Internal, text)
    })
}
