//! Serves plain calls on a caller's ring.
//!
//! At anything else, even nonsense, the ring goes back to the host, which deals with it.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex};
use std::task::{self, Poll, Waker};
use std::time::Instant;

use prost::bytes::{Buf, Bytes, BytesMut};
use tokio::task::JoinHandle;

use super::Handlers;
use super::service::Call;
use super::session::run;
use crate::metadata::Metadata;
use crate::method::Shape;
use crate::sync::{lock, wake};
use crate::wire::frame::{Header, Kind, METADATA, MORE};
use crate::wire::ring::{FRAMES_PER_TURN, Ring, encode_padded};
use crate::{Context, Error, Result};

const BUCKETS: usize = 128;

#[derive(Clone)]
pub struct Loan(Arc<Mutex<State>>);

struct State {
    /// `None` once the loan is over.
    ring: Option<Ring>,
    /// While this is open, the client repeats no call that we may still take.
    lifeline: Option<OwnedFd>,
    last_id: u64,
    calls_max: usize,
    request_max: usize,
    reply_max: usize,
    methods: Vec<u64>,
    caller: Metadata,
    running: BTreeMap<u64, LentCall>,
    figures: BTreeMap<u32, Box<Figures>>,
    encoded: BytesMut,
    driver: Option<Waker>,
    handlers: Arc<Handlers>,
}

/// Dropping it cancels its handler.
pub struct LentCall {
    call: Call,
    request: Header,
    began: Instant,
    task: JoinHandle<Result<Vec<u8>>>,
}

/// The calls of one method that were answered on the ring.
struct Figures {
    bytes_in: u64,
    bytes_out: u64,
    sum_ns: u64,
    max_ns: u64,
    buckets: [u64; BUCKETS],
    statuses: [u64; 17],
}

impl Loan {
    pub fn open(mut terms: &[u8], mut fds: Vec<OwnedFd>, handlers: Arc<Handlers>) -> Option<Self> {
        let mut word = || terms.try_get_u64_le().ok();
        Some(Self(Arc::new(Mutex::new(State {
            lifeline: fds.pop(),
            ring: Some(Ring::open(fds, 1, word()?, word()?)?),
            last_id: word()?,
            calls_max: word()? as usize,
            request_max: word()? as usize,
            reply_max: word()? as usize,
            methods: (0..word()?).map(|_| word()).collect::<Option<_>>()?,
            caller: Metadata::of_caller(terms),
            running: BTreeMap::new(),
            figures: BTreeMap::new(),
            encoded: BytesMut::new(),
            driver: None,
            handlers,
        }))))
    }

    pub fn recall(&self) {
        lock(&self.0).end();
    }

    pub fn forget(self) {
        self.recall();
        lock(&self.0).running.clear();
    }

    pub fn hand_over(&self, id: u64) -> Option<LentCall> {
        lock(&self.0).running.remove(&id)
    }

    /// Serves until the loan is over. Returns the words of the figures and of the open calls.
    pub async fn serve(self) -> (Vec<Vec<u64>>, Vec<u64>) {
        let mut body = Vec::new();
        poll_fn(|cx| match self.turn(cx, &mut body) {
            Some(()) => Poll::Pending,
            None => Poll::Ready(()),
        })
        .await;
        let mut state = lock(&self.0);
        state.end();
        let figures = state.figures.iter().map(|(&hash, each)| each.words(hash));
        let calls = state.running.values().flat_map(LentCall::words);
        (figures.collect(), calls.collect())
    }

    /// Returns `None` if the loan must end.
    fn turn(&self, cx: &mut task::Context<'_>, body: &mut Vec<u8>) -> Option<()> {
        let state = &mut *lock(&self.0);
        state.driver.get_or_insert_with(|| cx.waker().clone());
        let ring = state.ring.as_mut()?;
        if state.running.is_empty() {
            ring.expect_frame();
        }
        ring.wake_peer();
        ring.poll();
        for count in 0..FRAMES_PER_TURN {
            let ring = state.ring.as_mut()?;
            match ring.peek(body).ok()? {
                Some(request) => self.accept(state, request, body)?,
                None if count > 0 => break,
                None => {
                    ring.wait(cx, false);
                    return Some(());
                }
            }
        }
        cx.waker().wake_by_ref();
        Some(())
    }

    /// Starts the handler, or returns `None` if the request is not plain.
    fn accept(&self, state: &mut State, request: Header, body: &[u8]) -> Option<()> {
        let mut message = state
            .allows(request, body)
            .then(|| Bytes::copy_from_slice(body))?;
        let metadata = match request.flags & METADATA {
            0 => state.caller.clone(),
            _ => state
                .caller
                .with_plain(&Metadata::split(&mut message).ok()?)?,
        };
        let handler = state.handlers.get(&(0, request.code))?;
        let ring = state.ring.as_mut()?;
        state.last_id = request.id;
        ring.set_last_id(request.id);
        ring.consume(body);
        let (exchange, began) = (Arc::default(), Instant::now());
        let call = Call {
            context: Context::new(began, request.timeout_ns, metadata, &exchange),
            exchange,
            shape: Shape::Unary,
        };
        let (loan, name) = (self.clone(), handler.method.name);
        let work = (handler.start)(call.clone(), message);
        let lent = LentCall {
            call: call.clone(),
            request,
            began,
            task: tokio::spawn(async move {
                let reply = call.context.scope(run(name, &call, work)).await;
                let mut state = lock(&loan.0);
                if state.answer(request.id, &reply).is_none() {
                    state.end();
                }
                reply
            }),
        };
        state.running.insert(request.id, lent);
        Some(())
    }
}

impl State {
    fn allows(&self, request: Header, body: &[u8]) -> bool {
        (request.kind, request.channel, request.flags & MORE) == (Kind::Request, 0, 0)
            && request.id > self.last_id
            && request.total as usize == body.len()
            && body.len() <= self.request_max
            && self.running.len() < self.calls_max
            && self.methods.contains(&request.code.into())
    }

    /// Returns `None` if the host must send this answer.
    fn answer(&mut self, id: u64, reply: &Result<Vec<u8>>) -> Option<()> {
        let (ring, lent, now) = (self.ring.as_mut()?, self.running.get(&id)?, Instant::now());
        let text;
        let (kind, status, body) = match reply {
            Ok(_) if lent.call.context.deadline().is_some_and(|end| end < now) => return None,
            Ok(body) => (Kind::Reply, 0, &body[..]),
            Err(error) if error.is_plain() => {
                text = error.wire_text();
                (Kind::Error, error.status() as u32, text.as_bytes())
            }
            Err(_) => return None,
        };
        if body.len() > self.reply_max || lent.call.exchange.has_reply() {
            return None;
        }
        self.encoded.clear();
        encode_padded(Header::new(kind, 0, id, status), body, &mut self.encoded);
        ring.write(&self.encoded).ok().filter(|&count| count > 0)?;
        // Otherwise the driver rings once for many answers.
        if self.running.len() == 1 {
            ring.wake_peer();
        }
        let figures = self
            .figures
            .entry(lent.request.code)
            .or_insert_with(Figures::new);
        figures.add((now - lent.began).as_nanos() as u64, status);
        figures.bytes_in += u64::from(lent.request.total);
        figures.bytes_out += body.len() as u64;
        self.running.remove(&id);
        self.driver.as_ref().inspect(|driver| driver.wake_by_ref());
        Some(())
    }

    fn end(&mut self) {
        if let Some(mut ring) = self.ring.take() {
            ring.wake_peer();
        }
        self.lifeline = None;
        wake(&mut self.driver);
    }
}

impl LentCall {
    /// Waits for the result, and gives the headers and trailers to the host's call.
    pub async fn join(mut self, host: &Call) -> Result<Vec<u8>> {
        let reply = (&mut self.task).await.map_err(|_| Error::cancelled())?;
        host.exchange.set_reply(self.call.exchange.take_reply());
        reply
    }

    fn words(&self) -> [u64; 4] {
        let now = Instant::now();
        let left = |end: Instant| (end.saturating_duration_since(now).as_nanos() as u64).max(1);
        [
            self.request.id,
            self.request.code.into(),
            (now - self.began).as_nanos() as u64,
            self.call.context.deadline().map_or(0, left),
        ]
    }
}

impl Drop for LentCall {
    fn drop(&mut self) {
        self.call.context.cancel(Error::cancelled());
    }
}

impl Figures {
    fn new() -> Box<Self> {
        Box::new(Self {
            bytes_in: 0,
            bytes_out: 0,
            sum_ns: 0,
            max_ns: 0,
            buckets: [0; BUCKETS],
            statuses: Default::default(),
        })
    }

    fn add(&mut self, ns: u64, status: u32) {
        let bucket = match ns.checked_ilog2() {
            Some(exponent @ 2..) => 4 * u64::from(exponent) + ((ns >> (exponent - 2)) & 3),
            _ => ns,
        };
        self.buckets[(bucket as usize).min(BUCKETS - 1)] += 1;
        self.statuses[status as usize] += 1;
        self.sum_ns += ns;
        self.max_ns = self.max_ns.max(ns);
    }

    fn words(&self, hash: u32) -> Vec<u64> {
        let sums = [
            hash.into(),
            self.bytes_in,
            self.bytes_out,
            self.sum_ns,
            self.max_ns,
        ];
        [&sums[..], &self.buckets, &self.statuses].concat()
    }
}
