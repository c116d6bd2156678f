/*
 * PostgreSQL fires AFTER triggers at the end of a statement, so they see all its rows.
 * Its foreign keys wait as long. The rows of an exec must then reach the server as one
 * statement. WRITE_FLAG_ROW numbers them.
 */
#pragma once

#include "attempt.h"

/* Whether the write INDEX begins an exec of several rows, or lacks the rows before it. */
bool whole_may_begin(const struct committing *c, size_t index);

/*
 * Make such writes from *AT on, and move *AT behind them. If they may go one by one, only
 * move `c->n_single`. No statement may be pending. Waits. Returns as those of attempt.h.
 */
int whole_write(struct committing *c, size_t *at);
