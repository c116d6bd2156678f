//! Tables, buckets, transactions, locks, topics, jobs and telemetry. See cell-hosted(7).
//!
//! These functions follow their task's handler, transaction, lock and span.

mod block;
mod bucket;
pub(crate) mod step;
mod table;

use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant, SystemTime};

use prost::Message;

use crate::sync::race;
use crate::{Context, Result, Status, Trace};
pub use block::{Lock, atomic, check_locks};
pub use bucket::{Blob, BlobPage, Bucket};
pub use step::{Described, Value, Values};
use step::{Op, Step};
pub use table::{Page, Range, Scan, Table, exec, exec_returning, query};

const SAMPLED: u8 = 1;

tokio::task_local! {
    static SPAN: Option<Trace>;
}

pub(crate) fn current_span() -> Option<Trace> {
    SPAN.try_with(|span| *span).ok()?
}

fn current_trace() -> Option<Trace> {
    current_span().or_else(|| Context::current()?.trace())
}

/// Returns a future for another task, with this one's handler, transaction, lock and span.
pub fn carry<F: Future>(future: F) -> impl Future<Output = F::Output> {
    let context = Context::current().unwrap_or_else(Context::endless);
    let future = SPAN.scope(current_span(), block::BLOCK.scope(block::current(), future));
    async move { context.scope(future).await }
}

/// Runs `future` without the deadline and cancellation, so that a worker can clean up.
pub async fn shield<F: Future>(future: F) -> F::Output {
    Context::endless().scope(future).await
}

/// Fails with [`Status::InvalidArgument`] if a message breaks its `(cell.validate.rules)`.
pub async fn validate<M: Described>(message: &M) -> Result<()> {
    let step = Step::new(Op::Validate).body(message).of::<M>().await?;
    step.run_alone().await.map(drop)
}

/// Adds a message to a topic. In a transaction, it commits with the rows.
pub async fn publish<M: Described>(topic: &str, key: &str, message: &M) -> Result<()> {
    let user = Context::current().and_then(|context| context.user());
    let step = Step::new(Op::Publish).name(topic).text(key).values(user);
    step.body(message).run_on::<M>().await.map(drop)
}

/// Sends a `Message` of mail.proto. In a transaction, it commits with the rows.
pub async fn send_mail<M: Described>(message: &M) -> Result<()> {
    let step = Step::new(Op::SendMail).body(message);
    step.run_on::<M>().await.map(drop)
}

/// A run of a task of this cell.
#[derive(Clone, Debug)]
#[must_use]
pub struct Job(Step);

impl Job {
    /// A run of the task with this name.
    pub fn new(name: &str) -> Self {
        Self(Step::new(Op::StartJob).name(name))
    }

    /// Names the run, so that it cannot start twice.
    pub fn id(self, id: &str) -> Self {
        Self(self.0.text(id))
    }

    /// Makes the run wait.
    pub fn delay(self, delay: Duration) -> Self {
        Self(self.0.number(delay.as_micros()))
    }

    /// Adds the run. In a transaction, it commits with the rows.
    pub async fn start(self, request: &impl Message) -> Result<()> {
        block::run(self.0.body(request)).await.map(drop)
    }
}

/// Records `future` as a span, unless it is dropped. It is the parent of the calls inside.
pub async fn span<T>(name: &str, future: impl Future<Output = Result<T>>) -> Result<T> {
    let outer = current_trace();
    let own = Trace {
        trace_id: outer.map_or_else(random, |outer| outer.trace_id),
        span_id: random(),
        flags: outer.map_or(SAMPLED, |outer| outer.flags),
    };
    let mut step = Step::new(Op::Span).name(name).values(SystemTime::now());
    let began = Instant::now();
    let result = SPAN.scope(Some(own), future).await;
    if own.flags & SAMPLED != 0 {
        step.body
            .extend(outer.iter().flat_map(|outer| outer.span_id));
        step = step.number(began.elapsed().as_nanos()).outcome(&result);
        SPAN.scope(Some(own), step.post()).await;
    }
    result
}

fn random<const N: usize>() -> [u8; N] {
    std::array::from_fn(|i| RandomState::new().hash_one(i) as u8)
}

/// Adds to a counter. Panics if `name` is not a metric's name, such as `orders_total`.
pub async fn count(name: &str, amount: f64, labels: &[(&str, &str)]) {
    sample(Op::Add, name, amount, labels).post().await;
}

/// Adds a duration to a histogram. Panics as [`count`] does.
pub async fn observe(name: &str, duration: Duration, labels: &[(&str, &str)]) {
    let seconds = duration.as_secs_f64();
    sample(Op::Observe, name, seconds, labels).post().await;
}

fn sample(op: Op, name: &str, value: f64, labels: &[(&str, &str)]) -> Step {
    let is_letter = |c: char| c.is_ascii_alphabetic() || c == '_' || c == ':';
    let is_word = name.chars().all(|c| is_letter(c) || c.is_ascii_digit());
    let is_valid = is_word && name.starts_with(is_letter) && name.len() <= 128;
    assert!(is_valid, "{name:?} is not a metric's name");
    let (mut lines, mut labels) = (name.to_owned(), labels.to_vec());
    labels.sort_unstable();
    for (label, text) in labels {
        lines = lines + "\n" + &format!("{label}:{text}").replace('\n', " ");
    }
    Step::new(op).name(&lines).values(value)
}

/// Runs a worker once the cell is ready. A drain waits for the stream, which ends with this.
pub(crate) async fn work<F: Future<Output = Result<()>>>(
    worker: impl FnOnce(Context) -> F,
) -> Result<()> {
    let (_steps, mut news) = step::WORK.open().await?;
    if !matches!(news.recv().await, Ok(Some(_))) {
        return Ok(()); // The cell has ended before it was ready.
    }
    let context = Context::endless();
    let drain = async {
        let _ = news.recv().await;
        context.cancel(crate::Error::new(Status::Cancelled, "the cell drains"));
        std::future::pending().await
    };
    match race(drain, context.scope(worker(context.clone()))).await {
        Err(error) if error.status() == Status::Cancelled && context.is_cancelled() => {}
        result => result?,
    }
    // The host drains now, so the services finish their calls.
    let _ = Step::new(Op::Stop).run_alone().await;
    Ok(())
}
