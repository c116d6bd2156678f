/*
 * Writes to a collection that Cell did not make. There, a list may be null or missing. A row
 * has that as a list whose `bytes` are NULL. Pure.
 */
#pragma once

#include <cell/internal/driver/commit.h>

/* CELL_INVALID_ARGUMENT if a program's put makes the new ROW, and its serial key is 0. */
int adopted_key_check(const struct driver_txn *txn, const struct driver_view *view,
		      const struct value *row);

/*
 * Set `stored` to the row that TXN's write leaves: AFTER, with the lists that are or stay
 * null. BEFORE is NULL for a new row. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT for a
 * refusal.
 */
int adopted_row_make(struct driver_txn *txn, const struct driver_view *view,
		     const struct value *before, const struct value *after);

/* *RET is ROW, but its null lists are NULL values, which a document lacks. 0 or -ENOMEM. */
int adopted_row_fields(const struct driver_env *env, const struct driver_view *view,
		       const struct value *row, const struct value **ret);
