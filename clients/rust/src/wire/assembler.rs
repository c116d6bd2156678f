//! Checks the order of frames, and joins fragments into bodies.

use std::collections::BTreeMap;

use prost::bytes::Bytes;

use super::Endpoint;
use super::frame::{Header, Hello, Kind, METADATA, MORE};
use crate::metadata::Metadata;
use crate::{Error, Result, Status};

const UNFINISHED_MAX: usize = 8;
const UNFINISHED_BYTES_MAX: usize = 32 << 20;
/// A sender need not finish a body that we skip, so we forget the oldest ones.
const SKIPPED_MAX: usize = 1024;

#[derive(Default)]
pub struct Assembler {
    greeted: bool,
    last_request: u64,
    unfinished: BTreeMap<u64, (Header, Vec<u8>)>,
    skipped: BTreeMap<u64, Kind>,
}

impl Assembler {
    pub fn accept(
        &mut self,
        header: Header,
        body: &[u8],
        endpoint: &mut impl Endpoint,
    ) -> Result<()> {
        if self.greeted == (header.kind == Kind::Hello) {
            return Err(Error::breach("hello must come first, and only once"));
        }
        match header.kind {
            Kind::Hello => {
                self.greeted = true;
                endpoint.on_hello(Hello::decode(Bytes::copy_from_slice(body))?);
                return Ok(());
            }
            Kind::Cancel | Kind::Error | Kind::End => self.abandon(header, endpoint)?,
            Kind::Credit | Kind::Goaway | Kind::Context => {}
            _ => return self.accept_message(header, body, endpoint),
        }
        complete(header, body.to_vec(), endpoint)
    }

    /// Drops the unfinished body of the call that `header` ends.
    fn abandon(&mut self, header: Header, endpoint: &mut impl Endpoint) -> Result<()> {
        if let Some((first, _)) = self.unfinished.remove(&header.id) {
            if header.kind == Kind::End && header.code == 0 && endpoint.has_call(header.id) {
                return Err(uneven(header));
            }
            self.skip(first);
            if first.kind.begins_call() {
                endpoint.on_skipped(first, Error::cancelled());
            }
        }
        Ok(())
    }

    fn accept_message(
        &mut self,
        header: Header,
        fragment: &[u8],
        endpoint: &mut impl Endpoint,
    ) -> Result<()> {
        let more = header.flags & MORE != 0;
        if more && fragment.is_empty() {
            return Err(uneven(header));
        }
        if self.skipped.get(&header.id) == Some(&header.kind) {
            if !more {
                self.skipped.remove(&header.id);
            }
            return Ok(());
        }
        let Some((first, mut body)) = self.unfinished.remove(&header.id) else {
            return self.begin(header, fragment, endpoint);
        };
        let (size, total) = (body.len() + fragment.len(), first.total as usize);
        let follows = (header.kind, header.channel, header.code, header.total)
            == (first.kind, first.channel, first.code, 0);
        if !follows || size > total || more == (size == total) {
            return Err(uneven(header));
        }
        body.extend_from_slice(fragment);
        if !more {
            return complete(first, body, endpoint);
        }
        self.unfinished.insert(header.id, (first, body));
        Ok(())
    }

    fn begin<E: Endpoint>(
        &mut self,
        header: Header,
        fragment: &[u8],
        endpoint: &mut E,
    ) -> Result<()> {
        if header.kind.begins_call() {
            if header.id <= self.last_request {
                return Err(Error::breach(format!(
                    "call id {} does not rise",
                    header.id
                )));
            }
            self.last_request = header.id;
        }
        let (more, total) = (header.flags & MORE != 0, header.total as usize);
        if !more && (total == 0 || total == fragment.len()) {
            return complete(header, fragment.to_vec(), endpoint);
        }
        if !more || total <= fragment.len() {
            return Err(uneven(header));
        }
        self.skip_unwanted(endpoint);
        if let Err(why) = E::HELLO.check_size(total).and(self.check_room(total)) {
            self.skip(header);
            endpoint.on_skipped(header, why);
            return Ok(());
        }
        let mut body = Vec::with_capacity(total);
        body.extend_from_slice(fragment);
        self.unfinished.insert(header.id, (header, body));
        Ok(())
    }

    fn check_room(&self, total: usize) -> Result<()> {
        let held: usize = self
            .unfinished
            .values()
            .map(|(first, _)| first.total as usize)
            .sum();
        if self.unfinished.len() == UNFINISHED_MAX || total > UNFINISHED_BYTES_MAX - held {
            return Err(Error::new(
                Status::ResourceExhausted,
                "too many unfinished messages",
            ));
        }
        Ok(())
    }

    /// Frees the bodies of calls that have ended. Their last fragments may never come.
    fn skip_unwanted(&mut self, endpoint: &impl Endpoint) {
        for (id, (first, body)) in std::mem::take(&mut self.unfinished) {
            if first.kind.begins_call() || endpoint.has_call(id) {
                self.unfinished.insert(id, (first, body));
            } else {
                self.skip(first);
            }
        }
    }

    fn skip(&mut self, first: Header) {
        if self.skipped.len() == SKIPPED_MAX {
            self.skipped.pop_first();
        }
        self.skipped.insert(first.id, first.kind);
    }
}

fn complete(header: Header, body: Vec<u8>, endpoint: &mut impl Endpoint) -> Result<()> {
    let total = body.len() as u32;
    let mut body = Bytes::from(body);
    let metadata = match header.flags & METADATA {
        0 => Metadata::default(),
        _ => Metadata::split(&mut body)?,
    };
    endpoint.on_frame(Header { total, ..header }, metadata, body)
}

fn uneven(header: Header) -> Error {
    Error::breach(format!("the fragments of call {} do not add up", header.id))
}
