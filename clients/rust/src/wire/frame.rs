//! The layout of frames, as in cell-protocol(7).

use prost::bytes::{Buf, BufMut, Bytes, BytesMut};

use crate::{Error, Result, Status};

pub const HEADER_SIZE: usize = 32;
pub const FRAGMENT_MAX: usize = 30720;
pub const WINDOW: u32 = 256 << 10;

pub const MORE: u16 = 2;
pub const IDEMPOTENT: u16 = 4;
pub const METADATA: u16 = 8;

const VERSION: u16 = 1;
const HELLO_SIZE: usize = 30;
/// In the byte after those: the sender takes values and context frames.
const OFFERS_CONTEXT: u8 = 1;
const OFFERS_RINGS: u8 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Hello = 1,
    Request,
    Reply,
    Error,
    OneWay,
    Item,
    End,
    Cancel,
    Credit,
    Goaway,
    Context,
}

impl Kind {
    fn decode(number: u8) -> Result<Self> {
        Ok(match number {
            1 => Self::Hello,
            2 => Self::Request,
            3 => Self::Reply,
            4 => Self::Error,
            5 => Self::OneWay,
            6 => Self::Item,
            7 => Self::End,
            8 => Self::Cancel,
            9 => Self::Credit,
            10 => Self::Goaway,
            11 => Self::Context,
            _ => return Err(Error::breach(format!("a frame of unknown kind {number}"))),
        })
    }

    pub fn begins_call(self) -> bool {
        matches!(self, Self::Request | Self::OneWay)
    }

    pub fn has_message(self) -> bool {
        self.begins_call() || matches!(self, Self::Reply | Self::Item)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Header {
    pub channel: u8,
    pub kind: Kind,
    pub flags: u16,
    pub id: u64,
    pub code: u32,
    pub total: u32,
    pub timeout_ns: u64,
}

impl Header {
    pub fn new(kind: Kind, channel: u8, id: u64, code: u32) -> Self {
        Self {
            channel,
            kind,
            flags: 0,
            id,
            code,
            total: 0,
            timeout_ns: 0,
        }
    }

    /// Returns the header and the length of the frame's body.
    pub fn decode(bytes: &[u8; HEADER_SIZE]) -> Result<(Self, usize)> {
        let mut bytes = &bytes[..];
        let length = bytes.get_u32_le() as usize;
        let header = Self {
            channel: bytes.get_u8(),
            kind: Kind::decode(bytes.get_u8())?,
            flags: bytes.get_u16_le(),
            id: bytes.get_u64_le(),
            code: bytes.get_u32_le(),
            total: bytes.get_u32_le(),
            timeout_ns: bytes.get_u64_le(),
        };
        if !header.is_valid(length) {
            return Err(Error::breach(format!(
                "a frame of {length} bytes with {header:?}"
            )));
        }
        Ok((header, length))
    }

    fn is_valid(&self, length: usize) -> bool {
        // The flag for payloads is never valid, because our hello accepts none.
        let flags = if self.kind.has_message() {
            MORE | IDEMPOTENT | METADATA
        } else {
            0
        };
        let fits_kind = match self.kind {
            Kind::Hello => self.id == 0,
            Kind::Goaway => true,
            Kind::Cancel | Kind::Credit => self.id != 0 && length == 0,
            Kind::Error => self.id != 0 && self.code != 0,
            _ => self.id != 0,
        };
        fits_kind && length <= FRAGMENT_MAX && self.flags & !flags == 0
    }

    /// Appends all frames of `body`. They are adjacent, so only one body is ever unfinished.
    pub fn encode(mut self, mut body: &[u8], out: &mut BytesMut) {
        self.total = body.len() as u32;
        out.reserve(body.len() + (body.len() / FRAGMENT_MAX + 1) * HEADER_SIZE);
        loop {
            let (fragment, rest) = body.split_at(body.len().min(FRAGMENT_MAX));
            let mut header = [0; HEADER_SIZE];
            let mut fields = &mut header[..];
            fields.put_u32_le(fragment.len() as u32);
            fields.put_slice(&[self.channel, self.kind as u8]);
            fields.put_u16_le(self.flags | if rest.is_empty() { 0 } else { MORE });
            fields.put_u64_le(self.id);
            fields.put_u32_le(self.code);
            fields.put_u32_le(self.total);
            fields.put_u64_le(self.timeout_ns);
            out.extend_from_slice(&header);
            out.extend_from_slice(fragment);
            if rest.is_empty() {
                return;
            }
            (body, self.flags, self.total, self.timeout_ns) = (rest, 0, 0, 0);
        }
    }
}

/// The limits of one side of a connection.
#[derive(Clone, Copy, Debug, Default)]
pub struct Hello {
    pub message_max: u32,
    pub calls_max: u32,
    pub window: u32,
    pub takes_context: bool,
    pub takes_rings: bool,
}

impl Hello {
    pub fn decode(mut body: Bytes) -> Result<Self> {
        let offers = body.get(HELLO_SIZE).copied().unwrap_or(0);
        if body.len() < HELLO_SIZE || body.get_u16_le() != VERSION {
            return Err(Error::breach(
                "a hello that is too short or of another version",
            ));
        }
        Ok(Self {
            message_max: body.get_u32_le(),
            calls_max: body.get_u32_le(),
            window: body.get_u32_le(),
            takes_context: offers & OFFERS_CONTEXT != 0,
            takes_rings: offers & OFFERS_RINGS != 0,
        })
    }

    /// The body of the frame. It accepts no payloads and names no schema.
    pub fn encode(&self) -> [u8; HELLO_SIZE + 1] {
        let mut body = [0; HELLO_SIZE + 1];
        body[HELLO_SIZE] = OFFERS_CONTEXT | if self.takes_rings { OFFERS_RINGS } else { 0 };
        let mut out = &mut body[..];
        out.put_u16_le(VERSION);
        out.put_u32_le(self.message_max);
        out.put_u32_le(self.calls_max);
        out.put_u32_le(self.window);
        body
    }

    /// Checks a reply or an item that this program has made.
    pub fn check_own_size(&self, size: usize) -> Result<()> {
        self.check_size(size).map_err(Error::blame_server)
    }

    pub fn check_size(&self, size: usize) -> Result<()> {
        if size > self.message_max as usize {
            let text = format!("a message of {size} bytes, limit {}", self.message_max);
            return Err(Error::new(Status::ResourceExhausted, text));
        }
        Ok(())
    }
}
