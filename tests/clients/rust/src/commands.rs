//! The main loop of both conformance clients.

use std::collections::HashMap;
use std::io::{self, Read, Write};
use std::sync::LazyLock;
use std::time::Duration;

use cell_runtime::prost::Message;
use cell_runtime::{Error, Options, ReplyMetadata, Result, Status, Trace};

use crate::conformance::{self, Command, NamedValue, Report};
use crate::describe::describe;

static REPLY: LazyLock<ReplyMetadata> = LazyLock::new(ReplyMetadata::default);

/// Executes the commands on stdin, with one client for each cell.
pub fn run<C>(
    connect: fn(&str) -> C,
    execute: impl Fn(&C, Command, &mut Report) -> Result<()>,
) -> io::Result<()> {
    let mut clients = HashMap::new();
    while let Some(command) = read()? {
        let client = clients
            .entry(command.cell.clone())
            .or_insert_with(|| connect(&command.cell));
        let mut report = Report::default();
        let has_values = !command.named_values.is_empty();
        let result = execute(client, command, &mut report);
        if has_values {
            for (name, value) in REPLY.headers().iter().chain(REPLY.trailers().iter()) {
                let (name, value) = (name.into(), value.into());
                report.metadata.push(NamedValue { name, value });
            }
        }
        write(report, result)?;
    }
    Ok(())
}

fn read() -> io::Result<Option<Command>> {
    let mut length = [0; 4];
    match io::stdin().read_exact(&mut length) {
        Err(e) if e.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        result => result?,
    }
    let mut body = vec![0; u32::from_le_bytes(length) as usize];
    io::stdin().read_exact(&mut body)?;
    Ok(Some(Command::decode(&body[..])?))
}

fn write(mut report: Report, result: Result<()>) -> io::Result<()> {
    if let Err(error) = &result {
        report.detail = error.detail("cell.conformance.v1.Status");
    }
    report.status = result.err().map(|error| conformance::Status {
        code: error.status() as u32,
        text: error.message().into(),
    });
    let values = report
        .responses
        .iter()
        .flat_map(|response| &response.values);
    report.descriptions = values.map(describe).collect();
    let body = report.encode_to_vec();
    io::stdout().write_all(&(body.len() as u32).to_le_bytes())?;
    io::stdout().write_all(&body)?;
    io::stdout().flush()
}

pub fn options(command: &Command) -> Options {
    let mut options = Options::new();
    if command.timeout_ms > 0 {
        options = options.timeout(Duration::from_millis(command.timeout_ms.into()));
    }
    if !command.trace.is_empty() {
        options = options.trace(Trace {
            trace_id: command.trace[..16].try_into().unwrap(),
            span_id: command.trace[16..24].try_into().unwrap(),
            flags: command.trace[24],
        });
    }
    if !command.idempotency_key.is_empty() {
        options = options.idempotency_key(command.idempotency_key.clone());
    }
    for each in &command.named_values {
        options = options.value(&each.name, &each.value[..]).reply(&REPLY);
    }
    options
}

/// The report for a call that the client drops.
pub fn dropped() -> Result<()> {
    Err(Error::new(Status::Cancelled, "dropped"))
}
