//! The methods of `cell.ops.v1.Ops` that cell-host(8) passes to the program.
//!
//! prost encodes `Vec<u8>` and `String` as a message with that value in field 1, so they
//! stand for `PingMessage` and `LogLevel`.

use std::future::ready;
use std::sync::{LazyLock, Mutex};

use prost::Message;

use super::logger;
use crate::cancel::Signal;
use crate::sync::lock;
use crate::{Error, Method, Service};

const CHANNEL: u8 = 2;
const PING: Method = Method::new("cell.ops.v1.Ops/Ping").channel(CHANNEL);
const HEALTH: Method = Method::new("cell.ops.v1.Ops/Health").channel(CHANNEL);
const SCHEMA: Method = Method::new("cell.ops.v1.Ops/Schema").channel(CHANNEL);
const DRAIN: Method = Method::new("cell.ops.v1.Ops/Drain").channel(CHANNEL);
pub const JOIN: Method = Method::new("cell.ops.v1.Ops/Join").channel(CHANNEL);
const SET_LOG_LEVEL: Method = Method::new("cell.ops.v1.Ops/SetLogLevel").channel(CHANNEL);

pub(super) static DRAINING: LazyLock<Signal> = LazyLock::new(Signal::default);
static UNHEALTHY: Mutex<Option<String>> = Mutex::new(None);

/// Tells `cell health` why this cell is unhealthy. `None` says that it is healthy.
pub fn set_health(reason: Option<&str>) {
    *lock(&UNHEALTHY) = reason.map(str::to_owned);
}

#[derive(Clone, Message)]
pub struct SchemaReport {
    #[prost(bytes = "vec", tag = "1")]
    pub file_descriptor_set: Vec<u8>,
    #[prost(string, repeated, tag = "3")]
    pub services: Vec<String>,
}

#[derive(Message)]
struct HealthReport {
    #[prost(bool, tag = "1")]
    healthy: bool,
    #[prost(string, tag = "2")]
    reason: String,
}

fn health() -> HealthReport {
    let reason = lock(&UNHEALTHY).clone();
    HealthReport {
        healthy: reason.is_none(),
        reason: reason.unwrap_or_default(),
    }
}

pub fn service(schema: SchemaReport) -> Service<SchemaReport> {
    Service::new("cell.ops.v1.Ops", &[], schema)
        .unary(PING, |_, _, data: Vec<u8>| ready(Ok(data)))
        .unary(HEALTH, |_, _, ()| ready(Ok(health())))
        .unary(SCHEMA, |schema, _, ()| ready(Ok((*schema).clone())))
        .unary(DRAIN, |_, _, ()| {
            DRAINING.raise(Error::cancelled());
            ready(Ok(()))
        })
        .unary(SET_LOG_LEVEL, |_, _, level: String| {
            ready(logger::set_level(&level))
        })
}
