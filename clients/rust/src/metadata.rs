//! The metadata block in front of a request.

use std::str;

use prost::bytes::{Buf, BufMut, Bytes};

use crate::entries::LIST_MAX;
use crate::{Entries, Error, Result, Status};

const BLOCK_MAX: usize = 512;
const KEY_MAX: usize = 64;

const TRACE: u8 = 1;
const PRINCIPAL: u8 = 2;
const IDEMPOTENCY_KEY: u8 = 3;
const CALLER: u8 = 4;
const VALUES: u8 = 5;

/// A position in a distributed trace, as in W3C Trace Context.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trace {
    /// Identifies the whole trace.
    pub trace_id: [u8; 16],
    /// Identifies the span that makes the call.
    pub span_id: [u8; 8],
    /// The lowest bit says that the trace is sampled.
    pub flags: u8,
}

/// The process that made a call. The node vouches for these facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Caller<'a> {
    /// The name of the calling cell.
    pub cell: &'a str,
    /// The name of its node.
    pub node: &'a str,
    /// The number of its instance.
    pub instance: u64,
    /// Its user.
    pub uid: u32,
    /// The node did not start the caller.
    pub is_outside: bool,
    /// The caller acts for the node's owner.
    pub is_owner: bool,
    /// The caller may observe the node.
    pub is_observer: bool,
}

/// The records of a block. A value is parsed when somebody asks for it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata(Bytes);

impl Metadata {
    /// Takes the block off the front of `body` and checks its structure.
    pub fn split(body: &mut Bytes) -> Result<Self> {
        let broken = || Error::breach("a malformed metadata block");
        let len = usize::from(body.try_get_u16_le().map_err(|_| broken())?);
        if len > body.len() {
            return Err(broken());
        }
        let records = body.split_to(len);
        let (mut rest, mut seen) = (&records[..], 0);
        while !rest.is_empty() {
            let (tag, _) = next_record(&mut rest).ok_or_else(broken)?;
            let bit = if (TRACE..=VALUES).contains(&tag) {
                1 << tag
            } else {
                0
            };
            if seen & bit != 0 {
                return Err(broken());
            }
            seen |= bit;
        }
        let metadata = Self(records);
        let room = metadata.find(VALUES).map_or(0, |list| list.len() + 3);
        if len > BLOCK_MAX + room.min(LIST_MAX + 3) {
            return Err(broken());
        }
        Ok(metadata)
    }

    pub fn of_caller(caller: &[u8]) -> Self {
        let mut records = Vec::new();
        put_record(&mut records, CALLER, caller);
        Self(records.into())
    }

    /// Adds `more`, if that has only a key and a trace that is not sampled.
    pub fn with_plain(&self, more: &Self) -> Option<Self> {
        let mut rest = &more.0[..];
        let is_plain = std::iter::from_fn(|| next_record(&mut rest)).all(|record| match record {
            (TRACE, [ids @ .., flags]) => ids.len() == 24 && flags & 1 == 0,
            (IDEMPOTENCY_KEY, key) => (1..=KEY_MAX).contains(&key.len()),
            _ => false,
        });
        is_plain.then(|| Self([&self.0[..], &more.0].concat().into()))
    }

    fn find(&self, wanted: u8) -> Option<&[u8]> {
        let mut rest = &self.0[..];
        std::iter::from_fn(|| next_record(&mut rest))
            .find_map(|(tag, value)| (tag == wanted).then_some(value))
    }

    pub fn trace(&self) -> Option<Trace> {
        let (&trace_id, rest) = self.find(TRACE)?.split_first_chunk()?;
        let (&span_id, rest) = rest.split_first_chunk()?;
        Some(Trace {
            trace_id,
            span_id,
            flags: *rest.first()?,
        })
    }

    pub fn principal(&self) -> Option<&str> {
        str::from_utf8(self.find(PRINCIPAL)?).ok()
    }

    pub fn idempotency_key(&self) -> Option<&[u8]> {
        self.find(IDEMPOTENCY_KEY)
    }

    pub fn values(&self) -> Entries {
        Entries(self.find(VALUES).unwrap_or_default().to_vec())
    }

    pub fn caller(&self) -> Option<Caller<'_>> {
        let (mut fixed, names) = self.find(CALLER)?.split_at_checked(14)?;
        let (instance, uid, flags) = (fixed.get_u64_le(), fixed.get_u32_le(), fixed.get_u8());
        let (cell, node) = names.split_at_checked(fixed.get_u8().into())?;
        Some(Caller {
            cell: str::from_utf8(cell).ok()?,
            node: str::from_utf8(node).ok()?,
            instance,
            uid,
            is_outside: flags & 1 != 0,
            is_owner: flags & 2 != 0,
            is_observer: flags & 4 != 0,
        })
    }
}

fn next_record<'a>(rest: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let tag = rest.try_get_u8().ok()?;
    let len = usize::from(rest.try_get_u16_le().ok()?);
    let value = rest.get(..len)?;
    rest.advance(len);
    Some((tag, value))
}

/// The block for a request. It is empty if there is nothing to say.
pub(crate) fn encode(trace: Option<Trace>, key: Option<&[u8]>, values: &[u8]) -> Result<Vec<u8>> {
    let mut block = Vec::new();
    if let Some(trace) = trace {
        let value = [&trace.trace_id[..], &trace.span_id, &[trace.flags]].concat();
        put_record(&mut block, TRACE, &value);
    }
    if let Some(key) = key {
        if !(1..=KEY_MAX).contains(&key.len()) {
            let text = format!(
                "an idempotency key has 1 to {KEY_MAX} bytes, not {}",
                key.len()
            );
            return Err(Error::new(Status::InvalidArgument, text));
        }
        put_record(&mut block, IDEMPOTENCY_KEY, key);
    }
    if !values.is_empty() {
        put_record(&mut block, VALUES, values);
    }
    if !block.is_empty() {
        block.splice(..0, (block.len() as u16).to_le_bytes());
    }
    Ok(block)
}

/// A request without its values of `size` bytes, which are its last record.
pub(crate) fn drop_values(mut body: &[u8], size: usize) -> Vec<u8> {
    let len = usize::from(body.get_u16_le());
    let kept = len - size - 3;
    [&(kept as u16).to_le_bytes(), &body[..kept], &body[len..]].concat()
}

/// The same request without the values in which cell-host(8) tells the user. The host takes
/// them out of a stream, but it does not see a ring.
pub(crate) fn drop_user(mut body: &[u8], size: usize) -> Result<Vec<u8>> {
    let len = usize::from(body.get_u16_le());
    let (mut records, mut kept) = (body[..len - size - 3].to_vec(), Entries::default());
    for (name, value) in Entries(body[len - size..len].to_vec()).iter() {
        if !matches!(
            name,
            "cell-user" | "cell-user-name" | "cell-user-email" | "cell-grant" | "cell-ticket"
        ) {
            kept.push(name, value, false)?;
        }
    }
    if !kept.0.is_empty() {
        put_record(&mut records, VALUES, &kept.0);
    }
    Ok([
        &(records.len() as u16).to_le_bytes(),
        &records[..],
        &body[len..],
    ]
    .concat())
}

fn put_record(block: &mut Vec<u8>, tag: u8, value: &[u8]) {
    block.put_u8(tag);
    block.put_u16_le(value.len() as u16);
    block.put_slice(value);
}
