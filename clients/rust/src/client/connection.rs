//! A client's connection, and the calls in flight on it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use prost::bytes::Bytes;
use tokio::net::UnixStream;
use tokio::sync::{Notify, Semaphore};

use super::call::Call;
use crate::entries::{DETAILS, HEADERS, TEXT, TRAILERS};
use crate::exchange::Route;
use crate::metadata::{Metadata, drop_user, drop_values};
use crate::method::Shape;
use crate::sync::{lock, race};
use crate::wire::frame::{Header, Hello, Kind, WINDOW};
use crate::wire::upgrade::{self, Answer};
use crate::wire::{self, Endpoint, Flush, Outbox};
use crate::{Entries, Error, Result, Status};

/// Why a connection did not take a request.
#[derive(Clone)]
pub enum NotSent {
    /// Another connection may take it.
    Retry(Error),
    Failed(Error),
}

pub struct Connection {
    cell: String,
    outbox: Arc<Outbox>,
    /// One permit for each further call that the server accepts. Its hello adds them.
    permits: Semaphore,
    unused: Notify,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    peer: Hello,
    has_missed_rings: bool,
    last_id: u64,
    /// The end of the last one-way request in the outgoing stream.
    last_one_way: u64,
    /// A cancelled call stays until its terminal frame, because the server still counts it.
    calls: BTreeMap<u64, InFlight>,
    /// The answer to new calls, once the connection takes no more.
    closed: Option<NotSent>,
}

struct InFlight {
    call: Arc<Call>,
    /// The end of the request in the outgoing stream.
    position: u64,
    /// These two are for the error that follows.
    details: Entries,
    long_text: Option<Bytes>,
}

impl InFlight {
    fn on_part(&mut self, part: u32, body: Bytes) -> Result<()> {
        match (part, &self.call.reply) {
            (HEADERS, Some(reply)) => lock(&reply.0).0 = Entries::decode(&body)?,
            (TRAILERS, Some(reply)) => lock(&reply.0).1 = Entries::decode(&body)?,
            (DETAILS, _) => self.details = Entries::decode(&body)?,
            (TEXT, _) => self.long_text = Some(body),
            _ => {}
        }
        Ok(())
    }

    fn error(&self, code: u32, text: &[u8]) -> Error {
        let mut error = Error::from_wire(code, text);
        for (name, value) in self.details.iter() {
            error.take_entry(name, value);
        }
        if let Some(text) = &self.long_text {
            error.set_long_text(text);
        }
        error
    }
}

impl Connection {
    pub fn spawn(
        socket: UnixStream,
        preamble: &str,
        cell: &str,
        takes_rings: bool,
    ) -> Result<Arc<Self>> {
        let hello = Hello {
            takes_rings,
            ..Driver::HELLO
        };
        let (reader, writer) = wire::split(socket)?;
        let connection = Arc::new(Self {
            cell: cell.to_owned(),
            outbox: Arc::new(Outbox::new(writer, preamble.as_bytes(), hello)),
            permits: Semaphore::new(0),
            unused: Notify::new(),
            table: Mutex::default(),
        });
        let driver = Driver {
            connection: connection.clone(),
            new_permits: 0,
        };
        tokio::spawn(driver.run(reader, takes_rings));
        Ok(connection)
    }

    pub fn takes_calls(&self) -> bool {
        !self.permits.is_closed()
    }

    /// Whether the next connection should stay a stream.
    pub fn has_missed_rings(&self) -> bool {
        lock(&self.table).has_missed_rings
    }

    /// No client and no call refers to the connection any more.
    pub fn release(&self) {
        self.unused.notify_one();
    }

    /// Sends the request of `call`, once the server's limits allow it.
    pub async fn start(&self, call: &Arc<Call>, kind: Kind) -> Result<(), NotSent> {
        // This fails only if the table is closed, and then `send` says why.
        let permit = self.permits.acquire().await;
        self.outbox.room().await;
        let position = self.send(call, kind)?;
        if kind == Kind::OneWay {
            self.outbox.flushed(position).await;
            if !self.outbox.has_written(position) {
                return Err(NotSent::Retry(
                    self.unavailable("the connection was closed"),
                ));
            }
        } else if let Ok(permit) = permit {
            permit.forget();
        }
        Ok(())
    }

    fn send(&self, call: &Arc<Call>, kind: Kind) -> Result<u64, NotSent> {
        let mut table = lock(&self.table);
        if let Some(why) = &table.closed {
            return Err(why.clone());
        }
        let (id, peer) = (table.last_id + 1, table.peer);
        peer.check_size(call.body.len()).map_err(NotSent::Failed)?;
        let header = call.header(kind, id).map_err(NotSent::Failed)?;
        let flush = if table.calls.is_empty() {
            Flush::Now
        } else {
            Flush::Batched
        };
        let position = if call.values_size > 0 && !peer.takes_context {
            let body = drop_values(&call.body, call.values_size);
            self.outbox.send(header, &body, flush)
        } else if call.values_size > 0 && self.outbox.has_ring() {
            let body = drop_user(&call.body, call.values_size).map_err(NotSent::Failed)?;
            self.outbox.send(header, &body, flush)
        } else {
            self.outbox.send(header, &call.body, flush)
        };
        table.last_id = id;
        if kind == Kind::OneWay {
            table.last_one_way = position;
        } else {
            call.exchange.attach(Route {
                outbox: self.outbox.clone(),
                peer,
                channel: header.channel,
                id,
            });
            table.calls.insert(
                id,
                InFlight {
                    call: call.clone(),
                    position,
                    details: Entries::default(),
                    long_text: None,
                },
            );
        }
        Ok(position)
    }

    /// Takes no more calls. Removes and returns those with an id above `last_kept`.
    fn close(&self, why: NotSent, last_kept: u64) -> impl Iterator<Item = InFlight> {
        let mut table = lock(&self.table);
        table.closed.get_or_insert(why);
        self.permits.close();
        let removed = table.calls.split_off(&last_kept.saturating_add(1));
        if table.calls.is_empty() {
            self.release();
        }
        removed.into_values()
    }

    fn fail_all(&self, error: Error) {
        for entry in self.close(NotSent::Failed(error.clone()), 0) {
            entry.call.exchange.end(Err(error.clone()));
        }
    }

    fn lose_all(&self, error: Error) {
        self.outbox.close();
        for entry in self.close(NotSent::Retry(error.clone()), 0) {
            entry
                .call
                .on_lost(error.clone(), self.outbox.has_written(entry.position));
        }
    }

    fn on_goaway(&self, header: Header, text: &[u8]) {
        let error = match header.code {
            0 => self.unavailable("the server is stopping"),
            code => Error::from_wire(code, text).blame_server(),
        };
        if header.code != 0 && header.id == 0 {
            return self.fail_all(error);
        }
        for entry in self.close(NotSent::Retry(error.clone()), header.id) {
            entry.call.on_lost(error.clone(), false);
        }
        if header.code != 0 {
            self.lose_all(error);
        }
    }

    fn on_call_frame(&self, header: Header, body: Bytes) -> Result<()> {
        let mut table = lock(&self.table);
        if header.id > table.last_id {
            return Err(Error::breach(format!("call {} never began", header.id)));
        }
        let Some(entry) = table.calls.get_mut(&header.id) else {
            return Ok(());
        };
        if header.kind == Kind::Context {
            return entry.on_part(header.code, body);
        }
        let call = &entry.call;
        let (is_stream, has_items) = (call.shape != Shape::Unary, call.shape.server_streams());
        let outcome = match header.kind {
            Kind::Item if has_items => return call.exchange.on_item(body, header.total),
            Kind::Credit if is_stream => {
                call.exchange.on_credit(header.code);
                return Ok(());
            }
            Kind::Reply if !has_items => Ok(body),
            Kind::Error => Err(entry.error(header.code, &body)),
            Kind::End if is_stream && header.code != 0 => Err(entry.error(header.code, &body)),
            Kind::End if has_items => Ok(Bytes::new()),
            kind => return Err(Error::breach(format!("{kind:?} for {}", call.method.name))),
        };
        self.finish(&mut table, header.id, outcome);
        Ok(())
    }

    fn finish(&self, table: &mut Table, id: u64, outcome: Result<Bytes>) {
        if let Some(entry) = table.calls.remove(&id) {
            self.permits.add_permits(1);
            entry.call.exchange.end(outcome);
        }
        if table.closed.is_some() && table.calls.is_empty() {
            self.release();
        }
    }

    /// Waits until closing the socket loses nothing.
    async fn finished(&self) -> Result<()> {
        self.unused.notified().await;
        let position = lock(&self.table).last_one_way;
        self.outbox.flushed(position).await;
        Ok(())
    }

    fn unavailable(&self, why: &str) -> Error {
        Error::new(Status::Unavailable, format!("{}: {why}", self.cell))
    }
}

/// The task of a connection.
struct Driver {
    connection: Arc<Connection>,
    new_permits: usize,
}

impl Driver {
    async fn drive(&mut self, socket: wire::Reader, takes_rings: bool) -> Result<()> {
        let Connection { outbox, table, .. } = &*self.connection.clone();
        if !takes_rings {
            return wire::drive(socket, Vec::new(), outbox, self).await;
        }
        let is_busy = || !lock(table).calls.is_empty();
        match upgrade::negotiate(&socket, outbox).await? {
            Answer::Stream(bytes) => wire::drive(socket, bytes, outbox, self).await?,
            Answer::Rings(bytes) => {
                upgrade::drive_rings(socket, &bytes, outbox, self, is_busy).await?
            }
            Answer::Missing => lock(table).has_missed_rings = true,
            Answer::Closed => {}
        }
        Ok(())
    }

    async fn run(mut self, socket: wire::Reader, takes_rings: bool) {
        let connection = self.connection.clone();
        let drive = self.drive(socket, takes_rings);
        match race(drive, connection.finished()).await {
            Ok(()) => connection.lose_all(connection.unavailable("the connection was closed")),
            Err(error) => connection.fail_all(connection.unavailable(error.message())),
        }
    }
}

/// A client can outlive the runtime in which it connected.
impl Drop for Driver {
    fn drop(&mut self) {
        self.connection.outbox.close();
        self.connection.fail_all(
            self.connection
                .unavailable("the tokio runtime of the connection has stopped"),
        );
    }
}

impl Endpoint for Driver {
    const HELLO: Hello = Hello {
        message_max: 16 << 20,
        calls_max: 1024,
        window: WINDOW,
        takes_context: true,
        takes_rings: false,
    };

    fn on_hello(&mut self, peer: Hello) {
        lock(&self.connection.table).peer = peer;
        self.new_permits = Semaphore::MAX_PERMITS.min(peer.calls_max as usize);
    }

    /// Calls start only now, so a one-way call sees a refusal that came with the hello.
    fn on_batch_end(&mut self) {
        self.connection
            .permits
            .add_permits(std::mem::take(&mut self.new_permits));
    }

    fn on_frame(&mut self, header: Header, _: Metadata, body: Bytes) -> Result<()> {
        match header.kind {
            Kind::Request | Kind::OneWay | Kind::Cancel => {
                Err(Error::breach(format!("{:?} from a server", header.kind)))
            }
            Kind::Goaway => {
                self.connection.on_goaway(header, &body);
                Ok(())
            }
            _ => self.connection.on_call_frame(header, body),
        }
    }

    fn on_skipped(&mut self, header: Header, why: Error) {
        let mut table = lock(&self.connection.table);
        if header.kind == Kind::Reply {
            self.connection.finish(&mut table, header.id, Err(why));
        } else if let Some(entry) = table.calls.get(&header.id) {
            entry.call.exchange.cancel(|| why);
        }
    }

    fn has_call(&self, id: u64) -> bool {
        lock(&self.connection.table).calls.contains_key(&id)
    }
}
