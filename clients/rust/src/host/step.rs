//! Sends steps to cell-host. The contract is core/commands/cell-host/assist/assist.proto.

use std::sync::OnceLock;
use std::time::{Duration, Instant, SystemTime};

use prost::Message;
use prost::bytes::Bytes;
use prost_types::Timestamp;
use tokio::sync::Mutex;

use crate::{Client, Context, Error, Method, Options, Receiver, Result, Sender, Status};

const POST_TIMEOUT: Duration = Duration::from_secs(5);

static RUN: Endpoint = Endpoint::new("cell.assist.v1.Assist/Run");
pub static BLOCK: Endpoint = Endpoint::new("cell.assist.v1.Assist/Block");
pub static WORK: Endpoint = Endpoint::new("cell.assist.v1.Assist/Work");

/// A message's full name, and a `FileDescriptorSet` that defines it.
pub type Description = (&'static str, &'static [u8]);

/// A message from `cell generate`. Generate it again if it lacks this trait.
pub trait Described: Message + Default + AsRef<Description> {}

impl<M: Message + Default + AsRef<Description>> Described for M {}

pub enum Op {
    Define = 1,
    Declare,
    Get,
    Put,
    Insert,
    Update,
    Delete,
    Increment,
    Scan,
    Count,
    Query,
    Atomic,
    Mutex,
    Leader,
    Leave,
    Held,
    Validate,
    Publish,
    StartJob,
    Span,
    Add,
    Observe,
    Stop,
    SendMail,
    Exec,
    Bucket,
    BlobStat,
    BlobList,
    BlobDelete,
    BlobCreate,
    BlobOpen,
    BlobWrite,
    BlobRead,
}

/// A column of a key, or a parameter of a query. The default is NULL.
#[derive(Clone, Message)]
pub struct Value {
    #[prost(int64, optional)]
    integer: Option<i64>,
    #[prost(uint64, optional)]
    natural: Option<u64>,
    #[prost(double, optional)]
    real: Option<f64>,
    #[prost(string, optional)]
    text: Option<String>,
    #[prost(bytes, optional)]
    data: Option<Vec<u8>>,
    #[prost(bool, optional)]
    truth: Option<bool>,
    #[prost(int64, optional)]
    time_us: Option<i64>,
}

macro_rules! value_from {
    ($($field:ident: $($type:ty),+;)+) => {$($(
        impl From<$type> for Value {
            fn from(value: $type) -> Self {
                Self { $field: Some(value.into()), ..Self::default() }
            }
        }
    )+)+};
}

value_from! {
    integer: i32, u32, i64;
    natural: u64;
    real: f32, f64;
    text: &str, String, &String;
    data: &[u8], Vec<u8>;
    truth: bool;
}

impl From<Timestamp> for Value {
    fn from(time: Timestamp) -> Self {
        let whole_us = time.seconds.saturating_mul(1_000_000);
        Self {
            time_us: Some(whole_us.saturating_add(i64::from(time.nanos) / 1000)),
            ..Self::default()
        }
    }
}

impl From<SystemTime> for Value {
    fn from(time: SystemTime) -> Self {
        Timestamp::from(time).into()
    }
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map(T::into).unwrap_or_default()
    }
}

/// A key, or the parameters of a query: one value, a tuple of up to eight, or a `Vec<Value>`.
pub trait Values {
    /// Lists the values.
    fn into_values(self) -> Vec<Value>;
}

impl<T: Into<Value>> Values for T {
    fn into_values(self) -> Vec<Value> {
        vec![self.into()]
    }
}

impl Values for Vec<Value> {
    fn into_values(self) -> Vec<Value> {
        self
    }
}

macro_rules! tuples {
    ($(($($type:ident)*))+) => {$(
        #[allow(non_snake_case)]
        impl<$($type: Into<Value>),*> Values for ($($type,)*) {
            fn into_values(self) -> Vec<Value> {
                let ($($type,)*) = self;
                vec![$($type.into()),*]
            }
        }
    )+};
}

tuples! { () (A) (A B) (A B C) (A B C D) (A B C D E) (A B C D E F) (A B C D E F G) (A B C D E F G H) }

// prost numbers the fields from 1, so their order matters.
#[derive(Clone, Message)]
pub struct Type {
    #[prost(uint64)]
    schema: u64,
    #[prost(string)]
    name: String,
}

#[derive(Clone, Message)]
pub struct Step {
    #[prost(int32)]
    pub op: i32,
    #[prost(message, repeated)]
    types: Vec<Type>,
    #[prost(string)]
    name: String,
    #[prost(string)]
    text: String,
    #[prost(bytes)]
    pub body: Vec<u8>,
    #[prost(int64)]
    number: i64,
    #[prost(message, repeated)]
    values: Vec<Value>,
    #[prost(message, repeated)]
    pub to: Vec<Value>,
    #[prost(bool)]
    pub prefix: bool,
    #[prost(bool)]
    pub backwards: bool,
    #[prost(bool)]
    pub no_wait: bool,
    #[prost(uint32)]
    status: u32,
    #[prost(uint64)]
    timeout_ms: u64,
    #[prost(bytes)]
    trace: Vec<u8>,
}

#[derive(Message)]
pub struct Reply {
    #[prost(uint32)]
    pub status: u32,
    #[prost(bytes)]
    pub text: Vec<u8>,
    #[prost(bytes = "bytes", repeated)]
    pub rows: Vec<Bytes>,
    #[prost(uint64)]
    pub number: u64,
}

impl Reply {
    pub fn checked(self) -> Result<Self> {
        if self.status == 0 {
            return Ok(self);
        }
        let text = String::from_utf8_lossy(&self.text);
        let mut error = Error::new(Status::from_code(self.status), text);
        for pair in self.rows.chunks_exact(2) {
            let name = String::from_utf8_lossy(&pair[0]);
            error.take_entry(&name, &pair[1]);
        }
        Err(error)
    }
}

impl Step {
    pub fn new(op: Op) -> Self {
        Self::default().op(op)
    }

    pub fn op(mut self, op: Op) -> Self {
        self.op = op as i32;
        self
    }

    pub fn name(mut self, name: &str) -> Self {
        self.name = name.into();
        self
    }

    pub fn text(mut self, text: &str) -> Self {
        self.text = text.into();
        self
    }

    pub fn body(mut self, message: &impl Message) -> Self {
        self.body = message.encode_to_vec();
        self
    }

    pub fn number(mut self, number: impl TryInto<i64>) -> Self {
        self.number = number.try_into().unwrap_or(i64::MAX);
        self
    }

    pub fn values(mut self, values: impl Values) -> Self {
        self.values = values.into_values();
        self
    }

    pub fn outcome<T>(mut self, result: &Result<T>) -> Self {
        self.status = result.as_ref().err().map_or(0, |e| e.status() as u32);
        self
    }

    pub async fn of<M: Described>(mut self) -> Result<Self> {
        self.types.push(define(*M::default().as_ref()).await?);
        Ok(self)
    }

    /// Adds this task's deadline and trace.
    pub fn stamped(mut self) -> Self {
        if let Some(deadline) = Context::current().and_then(|context| context.deadline()) {
            self.timeout_ms = deadline.duration_since(Instant::now()).as_millis() as u64 + 1;
        }
        if let Some(trace) = super::current_trace() {
            self.trace = [&trace.trace_id[..], &trace.span_id, &[trace.flags]].concat();
        }
        self
    }

    /// The boxes keep the futures of handlers small.
    pub async fn run_on<M: Described>(self) -> Result<Reply> {
        Box::pin(super::block::run(Box::pin(self.of::<M>()).await?)).await
    }

    pub async fn run_alone(self) -> Result<Reply> {
        let client = RUN.client(Options::new().timeout(Duration::MAX))?;
        Reply::checked(client.unary(RUN.0, self.stamped()).await?)
    }

    /// Sends a step that may be lost. It has no deadline, as the handler's may have passed.
    pub async fn post(self) {
        let step = Self {
            timeout_ms: 0,
            ..self.stamped()
        };
        if let Ok(client) = RUN.client(Options::new().detached().timeout(POST_TIMEOUT)) {
            let _ = client.one_way(RUN.0, step).await;
        }
    }
}

/// Returns how steps name a message. The host gets each set of descriptors once.
async fn define((name, set): Description) -> Result<Type> {
    static SETS: Mutex<Vec<(&[u8], u64)>> = Mutex::const_new(Vec::new());

    let name = name.to_owned();
    let mut sets = SETS.lock().await;
    let is_same = |known: &[u8]| std::ptr::eq(known, set) || known == set;
    if let Some(&(_, schema)) = sets.iter().find(|known| is_same(known.0)) {
        return Ok(Type { schema, name });
    }
    let mut step = Step::new(Op::Define);
    step.body = set.to_vec();
    let schema = step.run_alone().await?.number;
    sets.push((set, schema));
    Ok(Type { schema, name })
}

/// Creates or migrates tables together, as they may refer to each other.
pub async fn declare(tables: Vec<Description>, buckets: Vec<Step>) -> Result<()> {
    for bucket in buckets {
        bucket.run_alone().await?;
    }
    let mut step = Step::new(Op::Declare);
    for table in tables {
        step.types.push(define(table).await?);
    }
    step.run_alone().await.map(drop)
}

/// Each method has a connection, so blocks that wait for a lock cannot hold up other steps.
pub struct Endpoint(Method, OnceLock<Option<Client>>);

impl Endpoint {
    const fn new(name: &'static str) -> Self {
        Self(Method::new(name).channel(2), OnceLock::new())
    }

    fn client(&self, options: Options) -> Result<Client> {
        let find = || Some(Client::at(std::env::var_os("CELL_ASSIST_DIR")?, "host"));
        match self.1.get_or_init(find) {
            Some(client) => Ok(client.with(options)),
            None => Err(Error::new(
                Status::FailedPrecondition,
                "CELL_ASSIST_DIR is not set: start this program with `cell run`, \
                 on a node that is not older than this runtime",
            )),
        }
    }

    /// Begins a call without a deadline: a lock must stay while its future runs.
    pub async fn open(&self) -> Result<(Sender<Step>, Receiver<Reply>)> {
        let client = self.client(Options::new().detached())?;
        client.bidirectional(self.0).await
    }
}
