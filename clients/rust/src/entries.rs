//! Lists of named values: a call's values, a reply's headers and trailers, an error's details.

use std::sync::{Arc, Mutex};

use prost::bytes::{Buf, BufMut};

use crate::sync::lock;
use crate::{Error, Result, Status};

pub(crate) const LIST_MAX: usize = 16384;

// The parts of an answer that context frames carry.
pub(crate) const HEADERS: u32 = 1;
pub(crate) const TRAILERS: u32 = 2;
pub(crate) const DETAILS: u32 = 3;
pub(crate) const TEXT: u32 = 4;

/// Named values. They keep their order, and a name may repeat.
///
/// A name has 1 to 255 of a-z, 0-9, `-`, `_` and `.`. A value is any bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Entries(pub(crate) Vec<u8>);

impl Entries {
    /// All names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &[u8])> {
        let mut rest = &self.0[..];
        std::iter::from_fn(move || next(&mut rest))
    }

    /// The first value with this name.
    pub fn get(&self, name: &str) -> Option<&[u8]> {
        self.iter()
            .find_map(|(own, value)| (own == name).then_some(value))
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        let mut rest = bytes;
        while !rest.is_empty() {
            next(&mut rest).ok_or_else(|| Error::breach("a malformed list"))?;
        }
        Ok(Self(bytes.to_vec()))
    }

    /// Only the name of a type may have capitals.
    pub(crate) fn push(&mut self, name: &str, value: &[u8], is_type: bool) -> Result<()> {
        let is_valid = |c: u8| {
            matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' | b'.')
                || (is_type && c.is_ascii_uppercase())
        };
        if !(1..=255).contains(&name.len()) || !name.bytes().all(is_valid) {
            let text = format!("{name:?} is not a name; use 1 to 255 of a-z, 0-9, -, _ and .");
            return Err(Error::new(Status::InvalidArgument, text));
        }
        if self.0.len() + name.len() + value.len() + 3 > LIST_MAX {
            let text = format!("{name}: more than {LIST_MAX} bytes in all");
            return Err(Error::new(Status::ResourceExhausted, text));
        }
        self.0.put_u8(name.len() as u8);
        self.0.put_slice(name.as_bytes());
        self.0.put_u16_le(value.len() as u16);
        self.0.put_slice(value);
        Ok(())
    }
}

fn next<'a>(rest: &mut &'a [u8]) -> Option<(&'a str, &'a [u8])> {
    let len = rest.try_get_u8().ok()?;
    let (name, mut after) = rest.split_at_checked(len.into())?;
    let len = after.try_get_u16_le().ok()?;
    let (value, after) = after.split_at_checked(len.into())?;
    *rest = after;
    Some((std::str::from_utf8(name).ok()?, value))
}

/// Receives a reply's headers and trailers; see [`Options::reply`](crate::Options::reply).
///
/// A clone refers to the same lists. Use it for one call at a time.
#[derive(Clone, Debug, Default)]
pub struct ReplyMetadata(pub(crate) Arc<Mutex<(Entries, Entries)>>);

impl ReplyMetadata {
    /// The headers. They come before the reply or the first item.
    pub fn headers(&self) -> Entries {
        lock(&self.0).0.clone()
    }

    /// The trailers. They come at the end of the call.
    pub fn trailers(&self) -> Entries {
        lock(&self.0).1.clone()
    }
}
