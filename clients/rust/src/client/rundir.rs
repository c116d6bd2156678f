//! Finds the run directory of the local node, as cell(1) describes.

use std::env;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use tokio::net::UnixStream;

use crate::{Error, Result, Status};

pub fn find() -> Result<PathBuf> {
    if let Some(given) = variable("CELL_RUNDIR") {
        return Ok(given);
    }
    let uid = own_uid()?;
    let here = env::current_dir().ok();
    here.iter()
        .flat_map(|here| here.ancestors())
        .flat_map(|folder| [folder.join("rundir"), folder.join("rundir/node1")])
        .chain(standard(uid))
        .find(|rundir| has_node(rundir, uid))
        .ok_or_else(|| {
            Error::new(
                Status::Unavailable,
                "no node is running here (run: cell up, or set CELL_RUNDIR)",
            )
        })
}

fn variable(name: &str) -> Option<PathBuf> {
    env::var_os(name)
        .filter(|value| !value.is_empty())
        .map(PathBuf::from)
}

/// The standard library has no `geteuid`, but a socket knows who made its other end.
fn own_uid() -> Result<u32> {
    UnixStream::pair()
        .and_then(|(socket, _other)| Ok(socket.peer_cred()?.uid()))
        .map_err(|e| Error::new(Status::Unavailable, format!("cannot make a socket: {e}")))
}

fn standard(uid: u32) -> Vec<PathBuf> {
    if uid == 0 {
        return vec!["/run/cell".into()];
    }
    let session = variable("XDG_RUNTIME_DIR").map(|folder| folder.join("cell"));
    let others = [format!("/tmp/cell-{uid}"), format!("/run/user/{uid}/cell")];
    session
        .into_iter()
        .chain(others.map(PathBuf::from))
        .collect()
}

/// Only our node and root's count. Anybody can create a run directory in /tmp.
fn has_node(rundir: &Path, uid: u32) -> bool {
    rundir
        .metadata()
        .is_ok_and(|folder| [uid, 0].contains(&folder.uid()))
        && rundir.join("core.sock").exists()
}
