//! Tables and queries.

use std::marker::PhantomData;

use super::step::{Described, Op, Reply, Step, Values};
use crate::Result;
use crate::stream::decode_reply;

/// Rows in the order of an index.
#[derive(Clone, Debug)]
#[must_use]
pub struct Range(Step);

impl Range {
    /// All rows, by their primary key.
    pub fn all() -> Self {
        Self::index("")
    }

    /// All rows, by this index.
    pub fn index(name: &str) -> Self {
        Self(Step::new(Op::Scan).name(name))
    }

    /// Begins with the rows that have these first columns.
    pub fn start(self, columns: impl Values) -> Self {
        Self(self.0.values(columns))
    }

    /// Ends after the rows that have these first columns.
    pub fn end(mut self, columns: impl Values) -> Self {
        self.0.to = columns.into_values();
        self
    }

    /// Takes the rows with these first columns. The last is the beginning of a text.
    pub fn prefix(mut self, columns: impl Values) -> Self {
        self.0.prefix = true;
        self.start(columns)
    }

    /// Puts the last row first.
    pub fn backwards(mut self) -> Self {
        self.0.backwards = true;
        self
    }
}

/// A part of a range.
#[derive(Clone, Debug)]
pub struct Page<M> {
    /// Its rows.
    pub rows: Vec<M>,
    /// The next page's token, which is empty at the end.
    pub token: String,
}

/// The table of a message with the option `(cell.db.table)`. See [`crate::Server::table`].
#[derive(Clone, Debug, Default)]
pub struct Table<M>(PhantomData<M>);

impl<M: Described> Table<M> {
    /// The table. It can be a `static`.
    pub const fn new() -> Self {
        Self(PhantomData)
    }

    /// Returns a row by its primary key, or fails with `NotFound`.
    pub async fn get(&self, key: impl Values) -> Result<M> {
        self.get_by("", key).await
    }

    /// Returns a row by a unique index, or fails with `NotFound`.
    pub async fn get_by(&self, index: &str, key: impl Values) -> Result<M> {
        Self::row(Step::new(Op::Get).name(index).values(key)).await
    }

    /// Inserts or replaces a row.
    pub async fn put(&self, row: &M) -> Result<()> {
        Self::write(Step::new(Op::Put).body(row)).await
    }

    /// Adds a row, and returns it with its defaults and serial numbers.
    pub async fn insert(&self, row: &M) -> Result<M> {
        Self::row(Step::new(Op::Insert).body(row)).await
    }

    /// Replaces a row, or fails with `NotFound`.
    pub async fn update(&self, row: &M) -> Result<()> {
        Self::write(Step::new(Op::Update).body(row)).await
    }

    /// Deletes a row, or fails with `NotFound`.
    pub async fn delete(&self, key: impl Values) -> Result<()> {
        Self::write(Step::new(Op::Delete).values(key)).await
    }

    /// Adds to an integer at the commit. Increments do not conflict with each other.
    pub async fn increment(&self, column: &str, by: i64, key: impl Values) -> Result<()> {
        Self::write(Step::new(Op::Increment).name(column).number(by).values(key)).await
    }

    /// Counts the rows of a range.
    pub async fn count(&self, range: Range) -> Result<u64> {
        Ok(range.0.op(Op::Count).run_on::<M>().await?.number)
    }

    /// Returns at most `limit` rows; 0 leaves that to the host. The first token is empty.
    pub async fn page(&self, range: Range, limit: u32, token: &str) -> Result<Page<M>> {
        let reply = range.0.number(limit).text(token).run_on::<M>().await?;
        let token = String::from_utf8_lossy(&reply.text).into_owned();
        rows(reply).map(|rows| Page { rows, token })
    }

    /// Reads a range, page after page.
    pub fn scan(&self, range: Range) -> Scan<M> {
        let (rows, token) = (Vec::new().into_iter(), Some(String::new()));
        Scan { range, rows, token }
    }

    async fn row(step: Step) -> Result<M> {
        decode_reply(step.run_on::<M>().await?.rows.pop().unwrap_or_default())
    }

    async fn write(step: Step) -> Result<()> {
        step.run_on::<M>().await.map(drop)
    }
}

/// The rows of [`Table::scan`].
#[derive(Debug)]
#[must_use]
pub struct Scan<M> {
    range: Range,
    rows: std::vec::IntoIter<M>,
    token: Option<String>,
}

impl<M: Described> Scan<M> {
    /// Returns the next row, or `None` at the end.
    pub async fn next(&mut self) -> Result<Option<M>> {
        while let (0, Some(token)) = (self.rows.len(), &self.token) {
            let page = Table::new().page(self.range.clone(), 0, token).await?;
            self.rows = page.rows.into_iter();
            self.token = Some(page.token).filter(|token| !token.is_empty());
        }
        Ok(self.rows.next())
    }
}

/// Runs a SELECT with the parameters $1, $2 and so on. Each field gets the column of its name.
pub async fn query<M: Described>(sql: &str, parameters: impl Values) -> Result<Vec<M>> {
    let step = Step::new(Op::Query).text(sql).values(parameters);
    rows(step.run_on::<M>().await?)
}

/// Runs an UPDATE, DELETE or INSERT, and returns the number of its rows. See db-exec(7).
pub async fn exec(sql: &str, parameters: impl Values) -> Result<u64> {
    let step = Step::new(Op::Exec).text(sql).values(parameters);
    Ok(Box::pin(super::block::run(step)).await?.number)
}

/// Runs such a statement with RETURNING. Each field gets the column of its name.
pub async fn exec_returning<M: Described>(sql: &str, parameters: impl Values) -> Result<Vec<M>> {
    let step = Step::new(Op::Exec).text(sql).values(parameters);
    rows(step.run_on::<M>().await?)
}

fn rows<M: Described>(reply: Reply) -> Result<Vec<M>> {
    reply.rows.into_iter().map(decode_reply).collect()
}
