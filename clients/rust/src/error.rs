//! Why a call failed.

use std::borrow::Cow;
use std::fmt;

use prost::Message;

use crate::entries::{Entries, LIST_MAX};

const TEXT_MAX: usize = 239;

// Marks travel as empty details, and say where an error comes from: see cell-protocol(7).
const PASSED_ON: &str = "cell-passed-on";
const SERVER_FAULT: &str = "cell-server-fault";
const PERMANENT: &str = "cell-permanent";

/// The result of a call.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The kind of a failure. The numbers and meanings are those of gRPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Status {
    /// The caller no longer wants the answer.
    Cancelled = 1,
    /// No other status fits, or this version does not know the number.
    Unknown = 2,
    /// The request is wrong, whatever the server's state.
    InvalidArgument = 3,
    /// The time ran out. The server may have carried out the call.
    DeadlineExceeded = 4,
    /// The cell or the requested thing does not exist.
    NotFound = 5,
    /// The thing to create exists.
    AlreadyExists = 6,
    /// The caller may not do this.
    PermissionDenied = 7,
    /// A limit was reached.
    ResourceExhausted = 8,
    /// The current state does not allow this.
    FailedPrecondition = 9,
    /// The call lost a conflict with another one.
    Aborted = 10,
    /// A value is outside the valid range.
    OutOfRange = 11,
    /// The server does not have this method.
    Unimplemented = 12,
    /// The server has a bug, such as a handler that panicked.
    Internal = 13,
    /// The cell cannot be reached now. A retry may help.
    Unavailable = 14,
    /// Data is lost or damaged.
    DataLoss = 15,
    /// The caller has not proved who it is.
    Unauthenticated = 16,
}

const STATUSES: [(Status, &str); 16] = [
    (Status::Cancelled, "CANCELLED"),
    (Status::Unknown, "UNKNOWN"),
    (Status::InvalidArgument, "INVALID_ARGUMENT"),
    (Status::DeadlineExceeded, "DEADLINE_EXCEEDED"),
    (Status::NotFound, "NOT_FOUND"),
    (Status::AlreadyExists, "ALREADY_EXISTS"),
    (Status::PermissionDenied, "PERMISSION_DENIED"),
    (Status::ResourceExhausted, "RESOURCE_EXHAUSTED"),
    (Status::FailedPrecondition, "FAILED_PRECONDITION"),
    (Status::Aborted, "ABORTED"),
    (Status::OutOfRange, "OUT_OF_RANGE"),
    (Status::Unimplemented, "UNIMPLEMENTED"),
    (Status::Internal, "INTERNAL"),
    (Status::Unavailable, "UNAVAILABLE"),
    (Status::DataLoss, "DATA_LOSS"),
    (Status::Unauthenticated, "UNAUTHENTICATED"),
];

impl Status {
    /// The status with this number, or [`Status::Unknown`] if there is none.
    pub fn from_code(code: u32) -> Self {
        STATUSES
            .get((code as usize).wrapping_sub(1))
            .map_or(Self::Unknown, |row| row.0)
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(STATUSES[*self as usize - 1].1)
    }
}

/// A failed call: a status for programs and a message for people.
#[derive(Clone, Debug, Eq)]
pub struct Error {
    status: Status,
    message: Cow<'static, str>,
    details: Entries,
    is_passed_on: bool,
    is_server_fault: bool,
    is_permanent: bool,
}

/// Where an error comes from does not count.
impl PartialEq for Error {
    fn eq(&self, other: &Self) -> bool {
        (self.status, &self.message, &self.details)
            == (other.status, &other.message, &other.details)
    }
}

impl Error {
    /// Makes an error. A caller receives the first 16 KiB of the message.
    pub fn new(status: Status, message: impl Into<String>) -> Self {
        Self {
            status,
            message: Cow::Owned(message.into()),
            details: Entries::default(),
            is_passed_on: false,
            is_server_fault: false,
            is_permanent: false,
        }
    }

    /// Adds a detail, with the full name of its type, such as `google.rpc.BadRequest`.
    ///
    /// It is left out if the name is invalid, or if all would take more than 16 KiB.
    #[must_use]
    pub fn with_detail(mut self, name: &str, detail: &impl Message) -> Self {
        if let Err(why) = self.details.push(name, &detail.encode_to_vec(), true) {
            log::warn!("an error's detail is left out: {}", why.message);
        }
        self
    }

    /// Adds a mark: a task or a subscriber that returns this error is not retried.
    #[must_use]
    pub fn permanent(mut self) -> Self {
        self.is_permanent = true;
        self
    }

    /// The details. Each name is a type's, and each value an encoded message.
    pub fn details(&self) -> &Entries {
        &self.details
    }

    /// The first detail with this full name, if there is one and it can be decoded.
    pub fn detail<M: Message + Default>(&self, name: &str) -> Option<M> {
        M::decode(self.details.get(name)?).ok()
    }

    /// The kind of the failure.
    pub fn status(&self) -> Status {
        self.status
    }

    /// The text for people.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Each served call ends its context with this, so it allocates nothing.
    pub(crate) fn cancelled() -> Self {
        Self {
            status: Status::Cancelled,
            message: Cow::Borrowed("the call was cancelled"),
            details: Entries::default(),
            is_passed_on: false,
            is_server_fault: false,
            is_permanent: false,
        }
    }

    pub(crate) fn expired() -> Self {
        Self::new(Status::DeadlineExceeded, "the deadline has passed")
    }

    /// The peer broke a rule of the protocol, which ends the connection.
    pub(crate) fn breach(what: impl fmt::Display) -> Self {
        Self::new(
            Status::Unavailable,
            format!("the peer broke the protocol: {what}"),
        )
    }

    pub(crate) fn from_wire(code: u32, text: &[u8]) -> Self {
        let message = printable(&String::from_utf8_lossy(text), TEXT_MAX);
        Self {
            is_passed_on: true,
            ..Self::new(Status::from_code(code), message)
        }
    }

    pub(crate) fn blame_server(mut self) -> Self {
        self.is_server_fault = true;
        self
    }

    /// Takes a detail or a mark that has arrived.
    pub(crate) fn take_entry(&mut self, name: &str, value: &[u8]) {
        self.is_passed_on |= name == PASSED_ON;
        self.is_server_fault |= name == SERVER_FAULT;
        self.is_permanent |= name == PERMANENT;
        if !name.starts_with("cell-") {
            let _ = self.details.push(name, value, true);
        }
    }

    pub(crate) fn details_and_marks(&self) -> Entries {
        let mut entries = self.details.clone();
        if self.is_passed_on {
            let _ = entries.push(PASSED_ON, &[], true);
        }
        if self.is_server_fault {
            let _ = entries.push(SERVER_FAULT, &[], true);
        }
        if self.is_permanent {
            let _ = entries.push(PERMANENT, &[], true);
        }
        entries
    }

    /// Whether an error frame says all that a caller other than the front door needs.
    pub(crate) fn is_plain(&self) -> bool {
        let has_mark = self.is_server_fault || self.is_permanent;
        self.details.0.is_empty() && !has_mark && self.long_text().is_empty()
    }

    pub(crate) fn set_long_text(&mut self, text: &[u8]) {
        self.message = printable(&String::from_utf8_lossy(text), LIST_MAX).into();
    }

    /// The text for a context frame. It is empty if the error frame has room for all of it.
    pub(crate) fn long_text(&self) -> String {
        let limit = if self.message.len() > TEXT_MAX {
            LIST_MAX
        } else {
            0
        };
        printable(&self.message, limit)
    }

    pub(crate) fn wire_text(&self) -> String {
        printable(&self.message, TEXT_MAX)
    }
}

fn printable(text: &str, limit: usize) -> String {
    text.char_indices()
        .take_while(|(at, c)| at + c.len_utf8() <= limit)
        .map(|(_, c)| if c.is_control() { ' ' } else { c })
        .collect()
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.status, self.message)
    }
}

impl std::error::Error for Error {}
