//! A client's move from its stream to rings, and its task there.

use std::future::poll_fn;
use std::task::Poll;

use prost::bytes::Bytes;

use super::assembler::Assembler;
use super::frame::{HEADER_SIZE, Header, Hello, Kind};
use super::ring::{FRAMES_PER_TURN, Ring};
use super::{Endpoint, Outbox, Reader, deliver};
use crate::{Error, Result};

/// What came of an offer of rings. The bytes were read, and the endpoint has not seen them.
pub enum Answer {
    Stream(Vec<u8>),
    Rings(Vec<u8>),
    /// The server has moved, and we cannot follow. A proxy may have dropped the descriptors.
    Missing,
    Closed,
}

/// The first frame of `bytes`, once it is whole.
fn first_frame(bytes: &[u8]) -> Result<Option<(Header, &[u8])>> {
    let Some((header, rest)) = bytes.split_first_chunk() else {
        return Ok(None);
    };
    let (header, length) = Header::decode(header)?;
    Ok(rest.get(..length).map(|body| (header, body)))
}

/// Sends our hello, and waits for the answer to its offer. Gives the rings to `outbox`.
pub async fn negotiate(socket: &Reader, outbox: &Outbox) -> Result<Answer> {
    let (mut bytes, mut fds, mut buffer) = (Vec::new(), Vec::new(), [0; 512]);
    loop {
        let read = poll_fn(|cx| {
            outbox.drive(cx);
            socket.poll_receive(cx, &mut buffer, &mut fds)
        });
        match read.await {
            Ok(0) | Err(_) => return Ok(Answer::Closed),
            Ok(count) => bytes.extend_from_slice(&buffer[..count]),
        }
        let Some((first, hello)) = first_frame(&bytes)? else {
            continue;
        };
        if first.kind != Kind::Hello || !Hello::decode(Bytes::copy_from_slice(hello))?.takes_rings {
            return Ok(Answer::Stream(bytes));
        }
        let end = HEADER_SIZE + hello.len();
        let Some((second, body)) = first_frame(&bytes[end..])? else {
            continue;
        };
        if second.kind == Kind::Hello {
            bytes.drain(end..end + HEADER_SIZE + body.len());
        }
        if second.kind != Kind::Hello || second.code == 0 {
            return Ok(Answer::Stream(bytes));
        }
        let Some(ring) = Ring::open(fds, 0, 0, 0) else {
            return Ok(Answer::Missing);
        };
        outbox.move_to(ring);
        return Ok(Answer::Rings(bytes));
    }
}

/// As [`super::drive`]. It polls only while `is_busy` says that answers are due.
pub async fn drive_rings(
    lifeline: Reader,
    hello: &[u8],
    outbox: &Outbox,
    endpoint: &mut impl Endpoint,
    is_busy: impl Fn() -> bool,
) -> Result<()> {
    let (mut assembler, mut body) = (Assembler::default(), Vec::new());
    deliver(hello, &mut assembler, endpoint)?;
    poll_fn(|cx| {
        let is_gone = match lifeline.poll_read(cx, &mut [0]) {
            Poll::Ready(Ok(1..)) => Err(Error::breach("bytes on the lifeline"))?,
            end => end.is_ready(),
        };
        outbox.drive_ring(cx, is_busy())?;
        let mut count = 0;
        while count < FRAMES_PER_TURN {
            let Some(header) = outbox.take_frame(&mut body)? else {
                break;
            };
            assembler.accept(header, &body, endpoint)?;
            count += 1;
        }
        if is_gone && count == 0 {
            outbox.forget_unread();
            return Poll::Ready(Ok(()));
        }
        if is_gone || count > 0 {
            cx.waker().wake_by_ref();
        } else {
            outbox.wait_on_ring(cx);
        }
        Poll::Pending
    })
    .await
}
