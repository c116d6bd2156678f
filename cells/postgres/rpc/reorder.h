/*
 * Commits whose writes cannot go to the server in their order, because rules apply only at
 * the end: see driver/net.h. A commit goes one of three ways.
 *
 *	in order  The usual way. If the server accepts it, the result is right.
 *	quick     A deletion stands beside writes that its cascade may meet. We order the
 *rows, and the server keeps the rules. strict    After the server has refused one of those.
 *References are deferred, and we cascade and check. A query behind the deletion of a parent
 *needs this too.
 *
 * The functions return 0, or an error with its text in the call.
 */
#pragma once

#include "attempt.h"

#include <cell/internal/driver/net.h>

/* Before the transaction begins: fetch what the others need. Waits. */
int reorder_prepare(struct committing *c);

bool reorder_is_needed(const struct committing *c);
bool reorder_is_strict(const struct committing *c);
/* Make the writes, and log their changes. No statement may be pending. Waits. */
int reorder_run(struct committing *c);

/* The writes have failed with R. Whether the strict way may end otherwise. */
bool reorder_may_help(const struct committing *c, int r);
