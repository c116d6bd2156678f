//! Files that commit with rows.

use std::time::{Duration, SystemTime};

use prost::bytes::Bytes;

use super::block::{around, run};
use super::step::{Op, Step, Value};
use crate::Result;

const PART_BYTES: usize = 128 << 10;
/// The texts of one object in a reply.
const TEXTS: usize = 5;

/// An object of a bucket.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Blob {
    /// Its name.
    pub name: String,
    /// Such as `image/png`.
    pub media_type: String,
    /// 64 hexadecimal digits.
    pub sha256: String,
    /// The bytes of the whole object.
    pub size: u64,
    /// When it was stored.
    pub stored: SystemTime,
    /// Only [`Bucket::get`] and [`Bucket::get_range`] fill it in.
    pub data: Vec<u8>,
}

impl Blob {
    /// The host has printed both numbers.
    fn new(rows: &[Bytes], data: Vec<u8>) -> Self {
        let text = |i: usize| String::from_utf8_lossy(&rows[i]).into_owned();
        let number = |i| text(i).parse().unwrap_or_default();
        Self {
            name: text(0),
            media_type: text(1),
            sha256: text(2),
            size: number(3),
            stored: SystemTime::UNIX_EPOCH + Duration::from_micros(number(4)),
            data,
        }
    }
}

/// A part of a bucket's objects.
#[derive(Clone, Debug)]
pub struct BlobPage {
    /// They are in the order of their names.
    pub objects: Vec<Blob>,
    /// `after` for the next page, which is empty at the end.
    pub next: String,
}

/// Files under names; see blob-macros(7) and [`crate::Server::bucket`]. It can be a `static`.
#[derive(Clone, Debug)]
#[must_use]
pub struct Bucket {
    name: &'static str,
    max_bytes: u64,
    readers: &'static [&'static str],
    writers: &'static [&'static str],
    of: &'static str,
}

impl Bucket {
    /// A bucket without a limit, which only this program can use.
    pub const fn new(name: &'static str) -> Self {
        Self::of("", name)
    }

    /// The bucket that another program shares.
    pub const fn of(program: &'static str, name: &'static str) -> Self {
        Self {
            name,
            max_bytes: 0,
            readers: &[],
            writers: &[],
            of: program,
        }
    }

    /// Sets the size of the largest object.
    pub const fn max_bytes(self, max_bytes: u64) -> Self {
        Self { max_bytes, ..self }
    }

    /// Lets other cells read it.
    pub const fn readers(self, readers: &'static [&'static str]) -> Self {
        Self { readers, ..self }
    }

    /// Lets other cells read and change it.
    pub const fn writers(self, writers: &'static [&'static str]) -> Self {
        Self { writers, ..self }
    }

    /// Stores an object, or replaces it. In a transaction, it commits with the rows.
    ///
    /// An empty type means `application/octet-stream`.
    pub async fn put(&self, name: &str, data: &[u8], media_type: &str) -> Result<()> {
        let step = self.step(Op::BlobCreate, name).values(media_type);
        around(step, |_| write(data)).await
    }

    /// Returns an object with its data, or fails with `NotFound`.
    pub async fn get(&self, name: &str) -> Result<Blob> {
        self.get_range(name, 0, 0).await
    }

    /// Does the same for at most `length` bytes from `offset` on. The length 0 means all.
    pub async fn get_range(&self, name: &str, offset: u64, length: u64) -> Result<Blob> {
        let step = self.step(Op::BlobOpen, name).values((offset, length));
        around(step, |_| read()).await
    }

    /// Returns an object without its data, or fails with `NotFound`.
    pub async fn stat(&self, name: &str) -> Result<Blob> {
        let reply = run(self.step(Op::BlobStat, name)).await?;
        Ok(Blob::new(&reply.rows, Vec::new()))
    }

    /// Returns up to 1,000 objects whose names begin with `prefix`. Both texts may be empty.
    pub async fn list(&self, prefix: &str, after: &str) -> Result<BlobPage> {
        let reply = run(self.step(Op::BlobList, prefix).values(after)).await?;
        let objects = reply.rows.chunks_exact(TEXTS);
        Ok(BlobPage {
            objects: objects.map(|rows| Blob::new(rows, Vec::new())).collect(),
            next: String::from_utf8_lossy(&reply.text).into_owned(),
        })
    }

    /// Deletes an object, if it exists. In a transaction, that commits with the rows.
    pub async fn delete(&self, name: &str) -> Result<()> {
        run(self.step(Op::BlobDelete, name)).await.map(drop)
    }

    pub(crate) fn declaration(&self) -> Step {
        let cells = |names: &[&str]| names.iter().copied().map(Value::from).collect::<Vec<_>>();
        let mut step = self.step(Op::Bucket, self.of).number(self.max_bytes);
        step.to = cells(self.writers);
        step.values(cells(self.readers))
    }

    fn step(&self, op: Op, text: &str) -> Step {
        Step::new(op).name(self.name).text(text)
    }
}

async fn write(data: &[u8]) -> Result<()> {
    for part in data.chunks(PART_BYTES) {
        let mut step = Step::new(Op::BlobWrite);
        step.body = part.to_vec();
        run(step).await?;
    }
    Ok(())
}

async fn read() -> Result<Blob> {
    let mut data = Vec::new();
    loop {
        let rows = run(Step::new(Op::BlobRead)).await?.rows;
        match rows.get(TEXTS) {
            Some(part) => data.extend_from_slice(part),
            None => return Ok(Blob::new(&rows, data)),
        }
    }
}
