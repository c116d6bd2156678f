/*
 * Process 1 of a build's sandbox. It runs the command, and ends the build at its first
 * attempt to use the network or to write outside its folders.
 *
 * The namespaces and mounts make such calls fail. The guard only names the cause, so a build
 * that deceives it gains nothing. Where ptrace(2) is forbidden, the calls just fail.
 */
#pragma once

#include <cell/error.h>

/*
 * Run ARGV to its end. The caller then exits, and the kernel kills the other processes.
 * Returns 0, CELL_PERMISSION_DENIED, CELL_FAILED_PRECONDITION if it fails, or -errno.
 */
int guard_run(char *const *argv, struct cell_error *err);
