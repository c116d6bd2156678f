//! Takes the rings that cell-host(8) lends. See "Loans" in cell-protocol(7).

use std::collections::BTreeMap;
use std::future::pending;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;
use std::sync::{Arc, Mutex};

use prost::bytes::{Buf, Bytes};
use tokio::io::Interest;
use tokio::net::UnixStream;

use super::loan::Loan;
use super::service::{Call, Handler, Work};
use super::{Handlers, ops};
use crate::Error;
use crate::method::Shape;
use crate::sync::lock;
use crate::wire::ring::wants_rings;
use crate::wire::sys;

const LEND: u64 = 1;
const RECALL: u64 = 2;
const FORGET: u64 = 3;
const FIGURES: u64 = 4;
const RETURN: u64 = 5;
const PACKET_MAX: usize = 4096;

pub struct Borrower {
    /// It carries packets, for which tokio has no type.
    socket: Arc<UnixStream>,
    loans: Arc<Mutex<BTreeMap<u64, Loan>>>,
}

impl Borrower {
    /// Returns `None` if the host lends nothing.
    pub fn connect(host_socket: &Path) -> Option<Self> {
        let path = wants_rings().then(|| host_socket.with_file_name("loans.sock"))?;
        let socket = UnixStream::from_std(sys::connect_packets(&path)?.into()).ok()?;
        Some(Self {
            socket: Arc::new(socket),
            loans: Arc::default(),
        })
    }

    /// Answers the host with the result of a call that began in a loan.
    pub fn join_handler(&self) -> Handler {
        let loans = self.loans.clone();
        let start = move |call: Call, mut request: Bytes| -> Work {
            let mut word = || request.try_get_u64_le().unwrap_or(0);
            let (number, id) = (word(), word());
            let lent = lock(&loans)
                .get(&number)
                .and_then(|loan| loan.hand_over(id));
            Box::pin(async move { lent.ok_or_else(Error::cancelled)?.join(&call).await })
        };
        Handler {
            method: ops::JOIN,
            shape: Shape::Unary,
            start: Box::new(start),
        }
    }

    /// Never returns, because the host stream decides when the server ends.
    pub async fn run<T>(self, handlers: Arc<Handlers>) -> T {
        while self.take_packet(&handlers).await.is_some() {}
        drop(self);
        pending().await
    }

    async fn take_packet(&self, handlers: &Arc<Handlers>) -> Option<()> {
        let (mut buffer, mut fds) = (vec![0; PACKET_MAX], Vec::new());
        let receive = || sys::receive(self.socket.as_fd(), &mut buffer, &mut fds);
        let count = self
            .socket
            .async_io(Interest::READABLE, receive)
            .await
            .ok()?;
        let mut packet = &buffer[..count];
        match (packet.try_get_u64_le().ok()?, packet.try_get_u64_le().ok()?) {
            (LEND, number) => self.begin(number, packet, fds, handlers),
            (RECALL, number) => lock(&self.loans).get(&number).map_or((), Loan::recall),
            (FORGET, number) => lock(&self.loans).remove(&number).map_or((), Loan::forget),
            _ => {}
        }
        Some(())
    }

    /// A loan that cannot begin, for lack of descriptors or memory, is returned at once.
    fn begin(&self, number: u64, terms: &[u8], fds: Vec<OwnedFd>, handlers: &Arc<Handlers>) {
        let loan = Loan::open(terms, fds, handlers.clone());
        lock(&self.loans).extend(loan.clone().map(|loan| (number, loan)));
        let socket = self.socket.clone();
        tokio::spawn(async move {
            let (figures, calls) = match loan {
                Some(loan) => loan.serve().await,
                None => Default::default(),
            };
            for words in figures {
                report(&socket, [FIGURES, number], &words).await?;
            }
            report(&socket, [RETURN, number], &calls).await
        });
    }
}

impl Drop for Borrower {
    fn drop(&mut self) {
        let loans = std::mem::take(&mut *lock(&self.loans));
        loans.into_values().for_each(Loan::forget);
    }
}

async fn report(socket: &UnixStream, head: [u64; 2], words: &[u64]) -> io::Result<()> {
    let packet = Vec::from_iter(head.iter().chain(words).flat_map(|word| word.to_le_bytes()));
    let write = || socket.try_write(&packet).map(drop);
    socket.async_io(Interest::WRITABLE, write).await
}
