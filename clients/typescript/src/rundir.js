// Finds a node's run directory as libcell does, and a cell's socket in it.
"use strict";
const { existsSync, paths, statSync } = require("#node");
const { CellError, Status } = require("./error.js");

/** The size of sun_path, less its NUL. Node would silently cut a longer path. */
const SOCKET_PATH_MAX_BYTES = 107;

/**
 * Only our own node or root's counts, because anybody can put a folder into /tmp.
 * @param {string} folder
 */
function hasNode(folder) {
  if (!existsSync(paths.join(folder, "core.sock"))) return false;
  const owner = statSync(folder, { throwIfNoEntry: false })?.uid;
  return owner === 0 || owner === process.geteuid?.();
}

function* candidates() {
  for (let folder = process.cwd(); ; folder = paths.dirname(folder)) {
    yield paths.join(folder, "rundir");
    yield paths.join(folder, "rundir/node1");
    if (folder === paths.dirname(folder)) break;
  }
  const uid = process.getuid?.() ?? 0;
  if (uid === 0) {
    yield "/run/cell";
    return;
  }
  if (process.env.XDG_RUNTIME_DIR) yield paths.join(process.env.XDG_RUNTIME_DIR, "cell");
  yield `/tmp/cell-${uid}`;
  yield `/run/user/${uid}/cell`;
}

function findRundir() {
  if (process.env.CELL_RUNDIR) return process.env.CELL_RUNDIR;
  for (const folder of candidates()) if (hasNode(folder)) return folder;
  throw new CellError(
    Status.UNAVAILABLE,
    "no node is running here (run: cell up, or set CELL_RUNDIR)",
  );
}

/**
 * Returns the socket that leads to a cell, and the text to write before the hello.
 * @param {string} target
 * @param {string} rundir
 */
function findAddress(target, rundir) {
  const direct = paths.join(rundir, "cells", `${target}.sock`);
  if (!target.includes("@") && fits(direct) && existsSync(direct))
    return { path: direct, preamble: "" };
  const path = paths.join(rundir, "connect.sock");
  if (fits(path)) return { path, preamble: `${target}\n` };
  throw new CellError(
    Status.UNAVAILABLE,
    `${path}: a socket's path has at most ${SOCKET_PATH_MAX_BYTES} bytes`,
  );
}

/** @param {string} path */
function fits(path) {
  return Buffer.byteLength(path) <= SOCKET_PATH_MAX_BYTES;
}

module.exports = { findAddress, findRundir };
