//! The two halves of a Unix stream.
//!
//! tokio's stream always asks epoll for both directions. Linux then wakes the thread each
//! time the peer reads, which doubles the wake-ups of a call. These halves ask for room only
//! while the socket is full.

use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use super::sys;
use crate::{Error, Result, Status};

pub struct Reader(AsyncFd<Arc<UnixStream>>);

/// Dropping it shows the peer an end of file.
pub struct Writer {
    /// A second descriptor, because epoll takes each one only once.
    socket: Arc<UnixStream>,
    room: Option<AsyncFd<Arc<UnixStream>>>,
}

pub fn split(socket: tokio::net::UnixStream) -> Result<(Reader, Writer)> {
    let halves = socket.into_std().and_then(|socket| {
        let writer = Writer {
            socket: Arc::new(socket.try_clone()?),
            room: None,
        };
        Ok((Reader(watch(socket.into(), Interest::READABLE)?), writer))
    });
    halves.map_err(|e| Error::new(Status::Unavailable, format!("cannot use the socket: {e}")))
}

// Newer versions of tokio prefer an unsafe function, because a borrowed descriptor could be
// closed too early. Our callers pass an owner.
#[allow(deprecated)]
pub fn watch<T: AsRawFd>(owner: T, interest: Interest) -> io::Result<AsyncFd<T>> {
    AsyncFd::with_interest(owner, interest)
}

impl Reader {
    /// Reads bytes, and the descriptors that come with them.
    pub fn poll_receive(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
        fds: &mut Vec<OwnedFd>,
    ) -> Poll<io::Result<usize>> {
        loop {
            let mut guard = ready!(self.0.poll_read_ready(cx))?;
            if let Ok(result) = guard.try_io(|socket| sys::receive(socket.as_fd(), buffer, fds)) {
                return Poll::Ready(result);
            }
        }
    }

    pub fn poll_read(&self, cx: &mut Context<'_>, buffer: &mut [u8]) -> Poll<io::Result<usize>> {
        loop {
            let mut guard = ready!(self.0.poll_read_ready(cx))?;
            if let Ok(result) = guard.try_io(|socket| socket.get_ref().as_ref().read(buffer)) {
                // A short read has emptied the socket, so another one would be wasted.
                if result.as_ref().is_ok_and(|&count| count < buffer.len()) {
                    guard.clear_ready();
                }
                return Poll::Ready(result);
            }
        }
    }
}

impl Writer {
    /// Writes what fits, which may be nothing.
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let count = match (&*self.socket).write(bytes) {
            Err(e) if e.kind() == ErrorKind::WouldBlock => 0,
            result => result?,
        };
        if count == bytes.len() {
            self.room = None;
        }
        Ok(count)
    }

    /// Writes at least one byte.
    pub fn poll_write(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        loop {
            match (self.write(bytes)?, &self.room) {
                (0, Some(room)) => ready!(room.poll_write_ready(cx))?.clear_ready(),
                (0, None) => self.room = Some(watch(self.socket.clone(), Interest::WRITABLE)?),
                (count, _) => return Poll::Ready(Ok(count)),
            }
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // This fails only if the connection has already ended.
        let _ = self.socket.shutdown(Shutdown::Write);
    }
}
