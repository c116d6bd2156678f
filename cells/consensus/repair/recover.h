/* A new cluster from one member's files, when the majority of its cluster is lost. */
#pragma once

#include <cell/error.h>

/*
 * Rewrite the files in DIR, which nobody has open: this member, on NODE, is the only one of
 * every group. All that it has in its log counts as committed. Waits for the disk.
 *
 * After an error or a crash it may be called again. CELL_FAILED_PRECONDITION: DIR has no
 * member. Else the errors of wal_open() and kv_open().
 */
int recover(const char *dir, const char *node, struct cell_error *err);
