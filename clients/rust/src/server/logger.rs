//! Connects the `log` crate to the cell's log.

use std::io::{Write, stderr};

use log::{Level, LevelFilter, Log, Metadata, Record};

use crate::{Context, Error, Result, Status};

struct Logger;

impl Log for Logger {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.level() <= log::max_level()
    }

    fn log(&self, record: &Record<'_>) {
        let level = match record.level() {
            Level::Error => "err",
            Level::Warn => "warn",
            Level::Info => "info",
            Level::Debug | Level::Trace => "debug",
        };
        let (target, text) = (record.target(), record.args().to_string());
        let trace = Context::current()
            .and_then(|context| context.trace())
            .map(|trace| format!(" trace={:032x}", u128::from_be_bytes(trace.trace_id)))
            .unwrap_or_default();
        let line = format!("level={level} event=log target={target:?} text={text:?}{trace}\n");
        // There is no other place to report a log that cannot be written.
        let _ = stderr().write_all(line.as_bytes());
    }

    fn flush(&self) {}
}

/// Does nothing if the program has its own logger.
pub fn install() {
    if log::set_logger(&Logger).is_ok() {
        log::set_max_level(LevelFilter::Info);
        if let Err(error) = set_level(&std::env::var("CELL_LOG").unwrap_or_default()) {
            log::warn!("CELL_LOG: {}", error.message());
        }
    }
}

/// Applies the plain level of a spec such as "warn,db=debug".
pub fn set_level(spec: &str) -> Result<()> {
    let Some(name) = spec
        .rsplit(',')
        .find(|part| !part.is_empty() && !part.contains('='))
    else {
        return Ok(());
    };
    let level = if name == "err" { "error" } else { name };
    let unknown = |_| {
        Error::new(
            Status::InvalidArgument,
            format!("unknown log level {name:?}"),
        )
    };
    level.parse().map(log::set_max_level).map_err(unknown)
}
