//! Small helpers for locks and futures.

use std::future::{pending, poll_fn};
use std::pin::{Pin, pin};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Instant;

use crate::{Error, Result, Status};

pub type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Locks without a check for poison. No user code runs under our locks.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn wake(waker: &mut Option<Waker>) {
    if let Some(waker) = waker.take() {
        waker.wake();
    }
}

/// Waits for either future. `second` does not start if `first` is ready at once.
///
/// The result has room for each future twice. The path of a call passes pinned references.
pub async fn race<T>(first: impl Future<Output = T>, second: impl Future<Output = T>) -> T {
    let (mut first, mut second) = (pin!(first), pin!(second));
    poll_fn(|cx| match first.as_mut().poll(cx) {
        Poll::Pending => second.as_mut().poll(cx),
        ready => ready,
    })
    .await
}

/// Waits for an event of `source`, or forever if there is no source.
pub async fn or_never<T, F: Future>(source: Option<T>, event: impl FnOnce(T) -> F) -> F::Output {
    match source {
        Some(source) => event(source).await,
        None => pending().await,
    }
}

/// Waits until the deadline has passed, or forever.
pub async fn expiry(deadline: Option<Instant>) -> Error {
    or_never(deadline, |at| tokio::time::sleep_until(at.into())).await;
    Error::expired()
}

pub fn new_runtime() -> Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.map_err(|e| {
        Error::new(
            Status::ResourceExhausted,
            format!("cannot start tokio: {e}"),
        )
    })
}
