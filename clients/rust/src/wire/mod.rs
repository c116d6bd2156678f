//! Frames on a Unix stream or on rings, for clients and servers alike.
//!
//! One task drives each connection: it reads frames and hands them to an [`Endpoint`], and
//! it writes what other tasks have put into the [`Outbox`].

mod assembler;
pub mod frame;
mod outbox;
pub mod ring;
mod socket;
pub mod sys;
pub mod upgrade;
mod wake;

use std::future::poll_fn;
use std::io::ErrorKind;

use prost::bytes::Bytes;

use crate::metadata::Metadata;
use crate::{Error, Result, Status};
use assembler::Assembler;
use frame::{HEADER_SIZE, Header, Hello};
pub use outbox::{Flush, Outbox};
pub use socket::{Reader, split};

const READ_SIZE: usize = 128 << 10;

/// The client's or the server's end of a connection. An error closes the connection.
pub trait Endpoint {
    /// The limits that this end announces.
    const HELLO: Hello;

    fn on_hello(&mut self, peer: Hello);

    /// A whole body has arrived. `header` is that of its first frame.
    fn on_frame(&mut self, header: Header, metadata: Metadata, body: Bytes) -> Result<()>;

    /// A body will not arrive, so its call must fail.
    fn on_skipped(&mut self, header: Header, why: Error);

    /// All frames of one read have been passed on.
    fn on_batch_end(&mut self) {}

    fn has_call(&self, id: u64) -> bool;
}

/// Drives a connection until the peer closes it (`Ok`) or it breaks. `buffer` was read before.
pub async fn drive(
    socket: Reader,
    mut buffer: Vec<u8>,
    outbox: &Outbox,
    endpoint: &mut impl Endpoint,
) -> Result<()> {
    let mut assembler = Assembler::default();
    let mut filled = buffer.len();
    buffer.resize(READ_SIZE, 0);
    loop {
        let used = deliver(&buffer[..filled], &mut assembler, endpoint)?;
        buffer.copy_within(used..filled, 0);
        filled -= used;
        let read = poll_fn(|cx| {
            outbox.drive(cx);
            socket.poll_read(cx, &mut buffer[filled..])
        });
        match read.await {
            Ok(0) => return Ok(()),
            Ok(count) => filled += count,
            // A reset is the end of file from a peer that left some of our bytes unread.
            Err(e) if e.kind() == ErrorKind::ConnectionReset => return Ok(()),
            Err(e) => return Err(Error::new(Status::Unavailable, format!("cannot read: {e}"))),
        }
    }
}

/// Passes on the complete frames in `bytes`, and returns their size.
fn deliver(bytes: &[u8], assembler: &mut Assembler, endpoint: &mut impl Endpoint) -> Result<usize> {
    let mut used = 0;
    while let Some((header, rest)) = bytes[used..].split_first_chunk() {
        let (header, length) = Header::decode(header)?;
        let Some(body) = rest.get(..length) else {
            break;
        };
        assembler.accept(header, body, endpoint)?;
        used += HEADER_SIZE + length;
    }
    endpoint.on_batch_end();
    Ok(used)
}
