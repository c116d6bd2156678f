//! Transactions and locks. The outermost one owns a stream, which those inside it share.
//!
//! Any future here may be dropped. The stream remembers what that left undone, and its next
//! user catches up. So the outer blocks stay open.

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::Mutex;

use super::step::{self, Op, Reply, Step};
use crate::sync::{or_never, race};
use crate::{Context, Error, Receiver, Result, Sender, Status};

tokio::task_local! {
    pub static BLOCK: Option<Arc<Block>>;
}

pub fn current() -> Option<Arc<Block>> {
    BLOCK.try_with(Clone::clone).ok()?
}

fn ended() -> Error {
    let text = "the transaction or lock has ended";
    Error::new(Status::FailedPrecondition, text).blame_server()
}

struct Stream {
    steps: Sender<Step>,
    replies: Receiver<Reply>,
    /// The operation whose reply has not been read.
    unanswered: Option<i32>,
    /// The ids of the open blocks, with the innermost last. The first, 0, stands for none.
    open: Vec<u64>,
    last_id: u64,
}

impl Stream {
    async fn exchange(&mut self, step: Step) -> Result<Reply> {
        let op = step.op;
        self.steps.send(step).await?;
        self.unanswered = Some(op);
        self.receive(op).await
    }

    async fn receive(&mut self, op: i32) -> Result<Reply> {
        let reply = self.replies.recv().await?.ok_or_else(ended)?;
        self.unanswered = None;
        let mut enters = (Op::Atomic as i32..=Op::Leader as i32).contains(&op)
            || (Op::BlobCreate as i32..=Op::BlobOpen as i32).contains(&op);
        if op == Op::Leave as i32 {
            self.open.pop();
            enters = reply.number != 0;
        }
        if enters && reply.status == 0 {
            self.last_id += 1;
            self.open.push(self.last_id);
        }
        Ok(reply)
    }
}

/// One run of a transaction or lock. Its steps and inner blocks take turns.
pub struct Block {
    stream: Weak<Mutex<Stream>>,
    id: u64,
    turn: Mutex<()>,
}

impl Block {
    fn new(stream: Weak<Mutex<Stream>>, id: u64) -> Arc<Self> {
        let turn = Mutex::default();
        Arc::new(Self { stream, id, turn })
    }

    /// Also returns the id of the block that the step has entered, if it has.
    async fn exchange(&self, step: Step) -> Result<(Reply, u64)> {
        let stream = self.stream.upgrade().ok_or_else(ended)?;
        let mut stream = stream.lock().await;
        if let Some(op) = stream.unanswered {
            stream.receive(op).await?;
        }
        if !stream.open.contains(&self.id) {
            return Err(ended());
        }
        while stream.open.last() != Some(&self.id) {
            let undo = Step::new(Op::Leave).outcome::<()>(&Err(Error::cancelled()));
            stream.exchange(undo).await?;
        }
        let reply = stream.exchange(step.stamped()).await?.checked()?;
        Ok((reply, stream.last_id))
    }
}

async fn unless_cancelled<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    let context = Context::current();
    let cancelled = async { Err(or_never(context.as_ref(), Context::cancelled).await) };
    race(cancelled, future).await
}

/// Runs a step in this task's block, if it has one.
pub async fn run(step: Step) -> Result<Reply> {
    let Some(block) = current() else {
        return step.run_alone().await;
    };
    let in_turn = async {
        let _turn = block.turn.lock().await;
        Ok(block.exchange(step).await?.0)
    };
    unless_cancelled(in_turn).await
}

/// Runs `body` in the block that the step enters, as often as the host asks.
pub async fn around<T, F: Future<Output = Result<T>>>(
    step: Step,
    mut body: impl FnMut(u64) -> F,
) -> Result<T> {
    let stream;
    let outer = if let Some(outer) = current() {
        outer
    } else {
        let (steps, replies) = Box::pin(step::BLOCK.open()).await?;
        stream = Arc::new(Mutex::new(Stream {
            steps,
            replies,
            unanswered: None,
            open: vec![0],
            last_id: 0,
        }));
        Block::new(Arc::downgrade(&stream), 0)
    };
    let commits = step.op == Op::Atomic as i32;
    let entering = async { Ok((outer.turn.lock().await, outer.exchange(step).await?)) };
    let (_turn, (entered, mut id)) = unless_cancelled(Box::pin(entering)).await?;
    loop {
        let block = Block::new(outer.stream.clone(), id);
        let running = Box::pin(async { body(entered.number).await });
        let mut result = BLOCK.scope(Some(block.clone()), running).await;
        if commits && result.is_ok() {
            result = unless_cancelled(async { result }).await;
        }
        let leave = Step::new(Op::Leave).outcome(&result);
        let status = result.as_ref().err().map(Error::status);
        let _turn = block.turn.lock().await;
        match block.exchange(leave).await {
            Ok((left, next)) if left.number != 0 => id = next,
            Err(error) if result.is_ok() => return Err(error),
            // Another status means that the error may rest on torn reads.
            Err(error) if commits && Some(error.status()) != status => return Err(error),
            _ => return result,
        }
    }
}

/// Runs `body` as one transaction, and again if that loses a race. An error undoes it.
///
/// If the handler has used its stream meanwhile, it fails with [`Status::Aborted`] instead.
pub async fn atomic<T, F: Future<Output = Result<T>>>(mut body: impl FnMut() -> F) -> Result<T> {
    let call = Context::current().and_then(|context| context.exchange().ok());
    let mut at_first_run = None;
    let guarded = |_| {
        let streamed = call.as_ref().map(|call| call.streamed());
        let run = (*at_first_run.get_or_insert(streamed) == streamed).then(&mut body);
        let text = "the transaction lost a race, and cannot run again: it used a stream";
        async move { run.ok_or_else(|| Error::new(Status::Aborted, text))?.await }
    };
    around(Step::new(Op::Atomic), guarded).await
}

/// A lock of the whole mesh.
#[derive(Clone, Debug)]
#[must_use]
pub struct Lock(Step);

impl Lock {
    /// The lock with this name.
    pub fn mutex(name: &str) -> Self {
        Self(Step::new(Op::Mutex).name(name))
    }

    /// The lock of the leading instance. Others get [`Status::FailedPrecondition`].
    pub fn leader() -> Self {
        Self(Step::new(Op::Leader))
    }

    /// Sets the lease, which is rounded up to seconds.
    pub fn lease(self, lease: Duration) -> Self {
        Self(self.0.number(lease.as_nanos().div_ceil(1_000_000_000)))
    }

    /// Makes a mutex fail with [`Status::AlreadyExists`] if another holds it.
    pub fn no_wait(mut self) -> Self {
        self.0.no_wait = true;
        self
    }

    /// Runs `body` under the lock, with the fencing token.
    pub async fn hold<T, F: Future<Output = Result<T>>>(
        self,
        body: impl FnOnce(u64) -> F,
    ) -> Result<T> {
        let mut body = Some(body);
        let once = |token| body.take().expect("only a transaction runs again")(token);
        around(self.0, once).await
    }
}

/// Fails with [`Status::Aborted`] if a lock of this task may be lost.
pub async fn check_locks() -> Result<()> {
    run(Step::new(Op::Held)).await.map(drop)
}
