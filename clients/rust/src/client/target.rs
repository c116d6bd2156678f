//! The cell that a client calls, and the current connection to it.

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::net::UnixStream;

use super::connection::Connection;
use super::rundir;
use crate::sync::lock;
use crate::wire::ring::wants_rings;
use crate::{Error, Result, Status};

const NAME_MAX: usize = 63;
const BACKLOG_PAUSE: Duration = Duration::from_millis(5);

pub struct Target {
    rundir: Option<PathBuf>,
    name: String,
    current: Mutex<Option<Arc<Connection>>>,
    dialing: tokio::sync::Mutex<()>,
}

impl Target {
    pub fn new(rundir: Option<PathBuf>, name: String) -> Arc<Self> {
        Arc::new(Self {
            rundir,
            name,
            current: Mutex::default(),
            dialing: Default::default(),
        })
    }

    pub async fn connection(&self) -> Result<Arc<Connection>> {
        match self.usable() {
            Some(connection) => Ok(connection),
            // The box keeps the future of every call small.
            None => Box::pin(self.reconnect()).await,
        }
    }

    fn usable(&self) -> Option<Arc<Connection>> {
        lock(&self.current)
            .clone()
            .filter(|connection| connection.takes_calls())
    }

    async fn reconnect(&self) -> Result<Arc<Connection>> {
        let _turn = self.dialing.lock().await;
        if let Some(connection) = self.usable() {
            return Ok(connection);
        }
        let (socket, preamble) = self.dial().await?;
        let has_missed = lock(&self.current)
            .as_deref()
            .is_some_and(Connection::has_missed_rings);
        let takes_rings = wants_rings() && !has_missed;
        let connection = Connection::spawn(socket, &preamble, &self.name, takes_rings)?;
        *lock(&self.current) = Some(connection.clone());
        Ok(connection)
    }

    /// Returns the socket, and the line to write before the hello.
    async fn dial(&self) -> Result<(UnixStream, String)> {
        let name = &self.name;
        if !name.splitn(2, '@').all(is_name) {
            let text = format!("{name:?} is not a valid name; use CELL or CELL@NODE");
            return Err(Error::new(Status::InvalidArgument, text));
        }
        let rundir = self.rundir.clone().map_or_else(rundir::find, Ok)?;
        if !name.contains('@') {
            let path = rundir.join(format!("cells/{name}.sock"));
            match connect(&path).await {
                Ok(socket) => return Ok((socket, String::new())),
                // A path that is too long for a socket is invalid input.
                Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::InvalidInput) => {}
                Err(e) => return Err(explain(&path, &e)),
            }
        }
        let path = rundir.join("connect.sock");
        let socket = connect(&path).await.map_err(|e| explain(&path, &e))?;
        Ok((socket, format!("{name}\n")))
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        if let Some(connection) = lock(&self.current).take() {
            connection.release();
        }
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// Whether `name` is safe in a path and in a line. The node applies the exact rules.
fn is_name(name: &str) -> bool {
    (1..=NAME_MAX).contains(&name.len())
        && name
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
}

async fn connect(path: &Path) -> io::Result<UnixStream> {
    loop {
        match UnixStream::connect(path).await {
            // The listener's backlog is full, and no event says when it has room.
            Err(e) if e.kind() == ErrorKind::WouldBlock => tokio::time::sleep(BACKLOG_PAUSE).await,
            result => return result,
        }
    }
}

fn explain(path: &Path, error: &io::Error) -> Error {
    let text = format!("cannot connect to {}: {error}", path.display());
    match error.kind() {
        ErrorKind::PermissionDenied => Error::new(Status::PermissionDenied, text),
        ErrorKind::NotFound | ErrorKind::ConnectionRefused => {
            Error::new(Status::Unavailable, text + " (run: cell up)")
        }
        _ => Error::new(Status::Unavailable, text),
    }
}
