//! The system calls that std lacks. This is the crate's only unsafe code.
#![allow(unsafe_code)]

use std::fs::File;
use std::os::fd::{AsRawFd, BorrowedFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::atomic::{AtomicU8, AtomicU32, AtomicU64};
use std::{io, mem, ptr};

pub const RING_SIZE: usize = 64 << 10;
const MEMFD_SIZE: usize = 2 * RING_SIZE + 4096;
const FDS_MAX: usize = 4;

#[repr(C)]
pub struct Indices {
    pub tail: AtomicU64,
    _after_tail: [AtomicU64; 15],
    pub head: AtomicU64,
    pub last_id: AtomicU64,
    _after_head: [AtomicU64; 14],
    pub sleeping: AtomicU32,
    pub wants_room: AtomicU32,
    pub cpu: AtomicU32,
    _after_flags: [AtomicU32; 29],
}

/// The layout of THE RING in cell-protocol(7). The peer may write any of it at any time.
#[repr(C)]
pub struct Shared {
    areas: [[AtomicU8; RING_SIZE]; 2],
    pub sides: [Indices; 2],
}

const _: () = assert!(size_of::<Indices>() == 384 && size_of::<Shared>() <= MEMFD_SIZE);

pub struct Mapping(*mut libc::c_void);

// SAFETY: a mapping belongs to no thread.
unsafe impl Send for Mapping {}

impl Mapping {
    /// Insists on seals. Without them the peer could shrink the file, and crash us.
    pub fn new(memfd: File) -> Option<Self> {
        const SEALS: i32 = libc::F_SEAL_SEAL | libc::F_SEAL_SHRINK | libc::F_SEAL_GROW;
        let (fd, access) = (memfd.as_raw_fd(), libc::PROT_READ | libc::PROT_WRITE);
        // SAFETY: this command takes no pointer.
        let seals = unsafe { libc::fcntl(fd, libc::F_GET_SEALS) };
        if seals < 0 || seals & SEALS != SEALS || memfd.metadata().ok()?.len() != MEMFD_SIZE as u64
        {
            return None;
        }
        // SAFETY: the kernel chooses an unused address.
        let at =
            unsafe { libc::mmap(ptr::null_mut(), MEMFD_SIZE, access, libc::MAP_SHARED, fd, 0) };
        (at != libc::MAP_FAILED).then(|| Self(at))
    }

    pub fn get(&self) -> &Shared {
        // SAFETY: the memory is aligned and cannot shrink. `Shared` has only atomic integers.
        unsafe { &*self.0.cast() }
    }

    /// The place of `count` bytes in an area. They may wrap around its end.
    fn parts(&self, side: usize, index: u64, count: usize) -> [&[AtomicU8]; 2] {
        let (start, end) = self.get().areas[side].split_at(index as usize % RING_SIZE);
        let first = count.min(end.len());
        [&end[..first], &start[..count - first]]
    }

    pub fn read(&self, side: usize, index: u64, mut to: &mut [u8]) {
        for part in self.parts(side, index, to.len()) {
            // SAFETY: `to` has room. A peer that writes meanwhile only changes what we copy.
            unsafe { ptr::copy_nonoverlapping(part.as_ptr().cast(), to.as_mut_ptr(), part.len()) };
            to = &mut to[part.len()..];
        }
    }

    pub fn write(&mut self, side: usize, index: u64, mut from: &[u8]) {
        for part in self.parts(side, index, from.len()) {
            // SAFETY: `from` is long enough, and atomics may change behind a shared reference.
            unsafe {
                ptr::copy_nonoverlapping(from.as_ptr(), part.as_ptr() as *mut u8, part.len())
            };
            from = &from[part.len()..];
        }
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: no reference from `get` outlives `self`.
        unsafe { libc::munmap(self.0, MEMFD_SIZE) };
    }
}

/// Reads bytes. If descriptors come with them, they replace `fds`.
pub fn receive(
    socket: BorrowedFd<'_>,
    bytes: &mut [u8],
    fds: &mut Vec<OwnedFd>,
) -> io::Result<usize> {
    #[repr(C)]
    struct Control(libc::cmsghdr, [RawFd; FDS_MAX]);

    // SAFETY: zero is a valid value for all fields.
    let (mut message, mut control): (libc::msghdr, Control) = unsafe { mem::zeroed() };
    let mut part = libc::iovec {
        iov_base: bytes.as_mut_ptr().cast(),
        iov_len: bytes.len(),
    };
    (message.msg_iov, message.msg_iovlen) = (&raw mut part, 1);
    message.msg_control = (&raw mut control).cast();
    message.msg_controllen = size_of::<Control>() as _;
    // SAFETY: `message` points to live buffers of the sizes that it states.
    let count = unsafe { libc::recvmsg(socket.as_raw_fd(), &mut message, libc::MSG_CMSG_CLOEXEC) };
    let count = usize::try_from(count).map_err(|_| io::Error::last_os_error())?;
    let Control(header, numbers) = control;
    if (header.cmsg_level, header.cmsg_type) == (libc::SOL_SOCKET, libc::SCM_RIGHTS) {
        let size: usize = header.cmsg_len as _;
        let numbers = &numbers[..(size - size_of_val(&header)) / size_of::<RawFd>()];
        // SAFETY: the kernel has just opened these for us.
        *fds = Vec::from_iter(
            numbers
                .iter()
                .map(|&fd| unsafe { OwnedFd::from_raw_fd(fd) }),
        );
    }
    Ok(count)
}

/// Connects a SOCK_SEQPACKET socket that does not block.
pub fn connect_packets(path: &Path) -> Option<OwnedFd> {
    const TYPE: i32 = libc::SOCK_SEQPACKET | libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;
    let mut address = libc::sockaddr_un {
        sun_family: libc::AF_UNIX as _,
        sun_path: [0; 108],
    };
    let path = path.as_os_str().as_bytes();
    for (to, &byte) in address
        .sun_path
        .get_mut(..=path.len())?
        .iter_mut()
        .zip(path)
    {
        *to = byte as _;
    }
    // SAFETY: nobody else owns the new descriptor, and `address` has the stated size.
    unsafe {
        let fd = libc::socket(libc::AF_UNIX, TYPE, 0);
        let socket = (fd >= 0).then(|| OwnedFd::from_raw_fd(fd))?;
        let size = size_of_val(&address) as _;
        (libc::connect(fd, (&raw const address).cast(), size) == 0).then_some(socket)
    }
}

/// The number of this thread's CPU plus 1, or 0 if it is unknown.
pub fn cpu() -> u32 {
    // SAFETY: it has no arguments.
    (unsafe { libc::sched_getcpu() } + 1) as u32
}
