//! One side of a pair of rings in shared memory.
//!
//! The peer is not trusted. So each index is loaded once and checked, and each frame is
//! copied before it is parsed.

use std::fs::File;
use std::io::Write;
use std::os::fd::OwnedFd;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::task::{Context, Poll};
use std::{env, hint, mem};

use prost::bytes::{Buf, BytesMut};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use super::frame::{HEADER_SIZE, Header};
use super::socket::watch;
use super::sys::{self, Indices, Mapping, RING_SIZE};
use super::wake::Waits;
use crate::{Error, Result};

const WORD: usize = 8;
const SIZE: u64 = RING_SIZE as u64;
/// Other tasks run after so many frames, or so many looks at an empty ring.
pub const FRAMES_PER_TURN: usize = 32;
const POLLS_PER_TURN: usize = 32;

pub fn wants_rings() -> bool {
    cfg!(target_endian = "little") && env::var_os("CELL_RINGS").is_none_or(|mode| mode != "off")
}

/// Appends the frames of `body` as they lie in a ring. Only the last one needs padding.
pub fn encode_padded(header: Header, body: &[u8], out: &mut BytesMut) {
    header.encode(body, out);
    out.resize(out.len().next_multiple_of(WORD), 0);
}

fn size_in_ring(length: usize) -> usize {
    HEADER_SIZE + length.next_multiple_of(WORD)
}

fn is_aligned(index: u64) -> bool {
    index & (WORD as u64 - 1) == 0
}

/// Clears a flag, and returns whether it was set.
fn take(flag: &AtomicU32) -> bool {
    flag.load(SeqCst) != 0 && flag.swap(0, SeqCst) != 0
}

pub struct Ring {
    memory: Mapping,
    side: usize,
    bell: AsyncFd<OwnedFd>,
    peer_bell: File,
    tail: u64,
    peer_head: u64,
    head: u64,
    peer_tail: u64,
    owes_bell: bool,
    has_woken_peer: bool,
    waits: Waits,
}

impl Ring {
    /// `fds` are the memfd, our bell and the peer's bell. A client is side 0.
    pub fn open(fds: Vec<OwnedFd>, side: usize, tail: u64, head: u64) -> Option<Self> {
        let [memfd, bell, peer_bell] = fds.try_into().ok()?;
        Some(Self {
            memory: Mapping::new(memfd.into())?,
            side,
            bell: watch(bell, Interest::READABLE).ok()?,
            peer_bell: peer_bell.into(),
            tail,
            peer_head: 0,
            head,
            peer_tail: head,
            owes_bell: false,
            has_woken_peer: false,
            waits: Waits::new(),
        })
    }

    fn own(&self) -> &Indices {
        &self.memory.get().sides[self.side]
    }

    fn peer(&self) -> &Indices {
        &self.memory.get().sides[1 - self.side]
    }

    /// Returns how far the peer has read.
    pub fn load_peer_head(&mut self) -> Result<u64> {
        let head = self.peer().head.load(SeqCst);
        if !(self.peer_head..=self.tail).contains(&head) || !is_aligned(head) {
            return Err(Error::breach(format!("a ring with its head at {head}")));
        }
        self.peer_head = head;
        Ok(head)
    }

    fn room(&self) -> usize {
        SIZE.saturating_sub(self.tail.wrapping_sub(self.peer_head)) as usize
    }

    /// Publishes as many padded frames as fit, and returns their size. `wake_peer` must follow.
    pub fn write(&mut self, frames: &[u8]) -> Result<usize> {
        if frames.len() > self.room() {
            self.load_peer_head()?;
        }
        let mut count = 0;
        while let Ok(length) = (&frames[count..]).try_get_u32_le() {
            match count + size_in_ring(length as usize) {
                end if end <= self.room() => count = end,
                _ => break,
            }
        }
        if count > 0 {
            self.memory.write(self.side, self.tail, &frames[..count]);
            self.tail = self.tail.wrapping_add(count as u64);
            self.own().tail.store(self.tail, SeqCst);
            self.owes_bell = self.peer().sleeping.load(SeqCst) != 0;
        }
        Ok(count)
    }

    /// Wakes the peer if it sleeps and has frames to read.
    pub fn wake_peer(&mut self) {
        if mem::take(&mut self.owes_bell) && take(&self.peer().sleeping) {
            self.ring_bell();
        }
    }

    fn ring_bell(&mut self) {
        self.has_woken_peer = !self.waits.has_begun();
        // This fails only if the counter is full, and then the peer is awake.
        let _ = self.peer_bell.write(&1u64.to_ne_bytes());
    }

    fn copy_out(&self, offset: usize, to: &mut [u8]) {
        self.memory
            .read(1 - self.side, self.head.wrapping_add(offset as u64), to);
    }

    fn unread(&self) -> u64 {
        self.peer_tail.wrapping_sub(self.head)
    }

    /// Returns the header of the oldest frame, and copies the rest to `body`.
    pub fn peek(&mut self, body: &mut Vec<u8>) -> Result<Option<Header>> {
        if self.unread() == 0 {
            self.peer_tail = self.peer().tail.load(SeqCst);
            if self.unread() == 0 {
                return Ok(None);
            }
            self.stay_awake();
            self.waits.end();
        }
        let broken = || Error::breach(format!("a ring with its tail at {}", self.peer_tail));
        if !(HEADER_SIZE as u64..=SIZE).contains(&self.unread()) || !is_aligned(self.unread()) {
            return Err(broken());
        }
        let mut header = [0; HEADER_SIZE];
        self.copy_out(0, &mut header);
        let (header, length) = Header::decode(&header)?;
        if size_in_ring(length) as u64 > self.unread() {
            return Err(broken());
        }
        if body.len() < length {
            *body = vec![0; length];
        }
        body.truncate(length);
        self.copy_out(HEADER_SIZE, body);
        Ok(Some(header))
    }

    /// Tells the host which request we take, in case we crash.
    pub fn set_last_id(&self, id: u64) {
        self.own().last_id.store(id, Relaxed);
    }

    /// Steps over the frame whose body `peek` has returned.
    pub fn consume(&mut self, body: &[u8]) {
        self.head = self.head.wrapping_add(size_in_ring(body.len()) as u64);
        self.own().head.store(self.head, SeqCst);
        // A peer that is woken for each frame of room would sleep again after each.
        if self.unread() <= SIZE / 2 && take(&self.peer().wants_room) {
            self.ring_bell();
        }
    }

    fn stay_awake(&self) {
        if self.own().sleeping.load(Relaxed) != 0 {
            self.own().sleeping.store(0, Relaxed);
        }
    }

    fn has_frame(&self) -> bool {
        self.peer().tail.load(SeqCst) != self.head
    }

    /// A frame may come soon. Returns whether we poll for it; then `wait` must follow.
    pub fn expect_frame(&mut self) -> bool {
        if !self.waits.has_begun() && self.unread() == 0 {
            let cpu = sys::cpu();
            if self.own().cpu.load(Relaxed) != cpu {
                self.own().cpu.store(cpu, Relaxed);
            }
            let must_wake =
                mem::take(&mut self.has_woken_peer) || self.peer().sleeping.load(Relaxed) != 0;
            self.waits
                .begin(self.peer().cpu.load(Relaxed) == cpu, must_wake);
        }
        if self.waits.is_polling() {
            self.stay_awake();
        }
        self.waits.is_polling()
    }

    /// Room has come, which ends a wait as a frame does.
    pub fn end_wait(&mut self) {
        self.waits.end();
    }

    /// Polls briefly, if `expect_frame` has said so.
    pub fn poll(&mut self) {
        if !self.waits.is_polling() {
            return;
        }
        for _ in 0..POLLS_PER_TURN {
            if self.has_frame() {
                return;
            }
            hint::spin_loop();
        }
        self.waits.check_time();
    }

    /// Wakes the task when there is a frame or wanted room, or to go on polling.
    pub fn wait(&mut self, cx: &mut Context<'_>, wants_room: bool) {
        if !self.waits.is_polling() && self.unread() == 0 {
            // tokio's poller is edge-triggered, so the bell need not be read.
            while let Poll::Ready(Ok(mut guard)) = self.bell.poll_read_ready(cx) {
                guard.clear_ready();
            }
            if wants_room {
                self.own().wants_room.store(1, SeqCst);
            }
            self.own().sleeping.store(1, SeqCst);
            let has_room = wants_room && self.peer().head.load(SeqCst) != self.peer_head;
            if !has_room && !self.has_frame() {
                return;
            }
        }
        cx.waker().wake_by_ref();
    }
}
