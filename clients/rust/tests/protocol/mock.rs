//! A scripted peer. It shares no code with the runtime.

use std::io::{Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use std::{env, fs, process};

use cell_runtime::blocking::Client;
use cell_runtime::{Method, Result, Status};
use prost::Message;
use prost::bytes::{Buf, BufMut};

pub const HELLO: u8 = 1;
pub const REQUEST: u8 = 2;
pub const REPLY: u8 = 3;
pub const ERROR: u8 = 4;
pub const ONE_WAY: u8 = 5;
pub const ITEM: u8 = 6;
pub const END: u8 = 7;
pub const CANCEL: u8 = 8;
pub const CREDIT: u8 = 9;
pub const GOAWAY: u8 = 10;
pub const MORE: u16 = 2;
pub const METADATA: u16 = 8;

pub const GREET: Method = Method::new("cell.greeter.v1.Greeter/Greet");

#[derive(Clone, Debug, Default)]
pub struct Frame {
    pub channel: u8,
    pub kind: u8,
    pub flags: u16,
    pub id: u64,
    pub code: u32,
    pub total: u32,
    pub timeout_ns: u64,
    pub body: Vec<u8>,
}

pub fn frame(kind: u8, id: u64) -> Frame {
    Frame {
        kind,
        id,
        ..Frame::default()
    }
}

impl Frame {
    pub fn code(self, code: u32) -> Self {
        Self { code, ..self }
    }

    pub fn flags(self, flags: u16) -> Self {
        Self { flags, ..self }
    }

    pub fn body(mut self, body: &[u8]) -> Self {
        self.body = body.into();
        self
    }

    /// The tests' messages have one string.
    pub fn text(self, text: &str) -> Self {
        self.body(&text.to_owned().encode_to_vec())
    }

    /// Makes this the first fragment of `total` bytes.
    pub fn first_of(self, total: u32) -> Self {
        Self { total, ..self }.flags(MORE)
    }

    pub fn decode(&self) -> String {
        String::decode(&self.body[..]).unwrap()
    }
}

pub struct Peer(pub UnixStream);

impl Peer {
    pub fn new(socket: UnixStream) -> Self {
        socket
            .set_read_timeout(Some(Duration::from_secs(60)))
            .unwrap();
        Self(socket)
    }

    pub fn greet(mut self, calls_max: u32, window: u32) -> Self {
        let mut body = vec![1, 0];
        body.extend([1 << 20, calls_max, window].map(u32::to_le_bytes).concat());
        body.resize(30, 0);
        self.expect(HELLO, 0);
        self.send(frame(HELLO, 0).body(&body));
        self
    }

    pub fn send(&mut self, frame: Frame) {
        let mut bytes = Vec::new();
        bytes.put_u32_le(frame.body.len() as u32);
        bytes.extend([frame.channel, frame.kind]);
        bytes.put_u16_le(frame.flags);
        bytes.put_u64_le(frame.id);
        bytes.put_u32_le(frame.code);
        bytes.put_u32_le(frame.total);
        bytes.put_u64_le(frame.timeout_ns);
        bytes.extend(frame.body);
        self.0.write_all(&bytes).unwrap();
    }

    pub fn read(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = vec![0; count];
        self.0.read_exact(&mut bytes).unwrap();
        bytes
    }

    #[track_caller]
    pub fn expect(&mut self, kind: u8, id: u64) -> Frame {
        let mut header = &self.read(32)[..];
        let frame = Frame {
            body: self.read(header.get_u32_le() as usize),
            channel: header.get_u8(),
            kind: header.get_u8(),
            flags: header.get_u16_le(),
            id: header.get_u64_le(),
            code: header.get_u32_le(),
            total: header.get_u32_le(),
            timeout_ns: header.get_u64_le(),
        };
        assert_eq!((frame.kind, frame.id), (kind, id), "{frame:?}");
        frame
    }

    #[track_caller]
    pub fn echo(&mut self, id: u64) {
        let request = self.expect(REQUEST, id);
        self.send(frame(REPLY, id).body(&request.body));
    }

    #[track_caller]
    pub fn expect_close(&mut self) {
        assert_eq!(self.0.read(&mut [0]).unwrap(), 0);
    }
}

/// A temporary run directory with the socket of the cell "mock".
pub struct Node {
    pub rundir: PathBuf,
    pub client: Client,
    listener: UnixListener,
}

impl Node {
    pub fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let rundir = env::temp_dir().join(format!("cell-rust-{}-{number}", process::id()));
        fs::create_dir_all(rundir.join("cells")).unwrap();
        Self {
            listener: UnixListener::bind(rundir.join("cells/mock.sock")).unwrap(),
            client: Client::at(&rundir, "mock"),
            rundir,
        }
    }

    pub fn accept_silently(&self) -> Peer {
        Peer::new(self.listener.accept().unwrap().0)
    }

    pub fn accept(&self) -> Peer {
        self.accept_silently().greet(1024, 1 << 18)
    }

    /// Uses the client in another thread.
    pub fn spawn<T: Send + 'static>(&self, work: fn(Client) -> Result<T>) -> Pending<T> {
        let client = self.client.clone();
        Pending(thread::spawn(move || work(client)))
    }

    pub fn call(&self, text: &str) -> Pending<String> {
        call(&self.client, GREET, text)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.rundir).unwrap();
    }
}

pub struct Pending<T>(pub JoinHandle<Result<T>>);

impl<T> Pending<T> {
    #[track_caller]
    pub fn value(self) -> T {
        self.0.join().unwrap().unwrap()
    }

    #[track_caller]
    pub fn status(self) -> Status {
        self.0.join().unwrap().map(drop).unwrap_err().status()
    }
}

pub fn call(client: &Client, method: Method, text: &str) -> Pending<String> {
    let (client, text) = (client.clone(), text.to_owned());
    Pending(thread::spawn(move || client.unary(method, text)))
}

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build().unwrap().block_on(future)
}
