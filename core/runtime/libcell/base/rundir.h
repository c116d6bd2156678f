/*
 * Where the node is that a program talks to (cell(1), ENVIRONMENT).
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

#define RUNDIR_MAX 4096

/*
 * The run directory: $CELL_RUNDIR; else the nearest rundir/ or rundir/node1 above the
 * current folder that has a core.sock; else the first standard one that has. What is searched
 * for must belong to this user or to root. Returns 0, or -ENOENT if none of them has a
 * core.sock (OUT then holds the first standard one, the place where `cell up` makes one), or
 * -ENAMETOOLONG.
 */
int cell_rundir_find(char *out, size_t size);

/*
 * The Ith place, from 0, that stands for this user's node on this machine: /run/cell for root;
 * for others $XDG_RUNTIME_DIR/cell, /tmp/cell-UID, and /run/user/UID/cell, which is the first one
 * where that variable is missing. False: there are no more. OUT is "" if it is too long.
 */
bool cell_rundir_standard(unsigned i, char *out, size_t size);

/*
 * RUNDIR could not be looked into, or its socket not be connected to: CELL_PERMISSION_DENIED,
 * and in ERR whose node it is.
 */
int cell_rundir_denied(const char *rundir, struct cell_error *err);
