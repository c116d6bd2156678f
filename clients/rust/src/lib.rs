//! Call and serve cells from Rust.
//!
//! `cell generate NAME --language rust --output src/NAME.rs` writes the messages, the
//! clients and the server trait of a cell. That code uses this crate. See cell-rust(7).

pub mod blocking;
mod cancel;
mod client;
mod entries;
mod error;
mod exchange;
pub mod host;
mod metadata;
mod method;
pub mod prost;
mod server;
mod stream;
mod sync;
pub mod types;
mod wire;

pub use cancel::CancelToken;
pub use client::{Answer, Client, Options, OutgoingCall};
pub use entries::{Entries, ReplyMetadata};
pub use error::{Error, Result, Status};
pub use metadata::{Caller, Trace};
pub use method::Method;
pub use server::{Context, Handled, IncomingCall, Server, Service, set_health};
pub use stream::{Receiver, Sender, Upload};
pub use {log, tokio};
