/*
 * Walking over the rows of a range, in one direction.
 */
#pragma once

#include "range.h"

/* Rows that one step gives at most. Looking up many at once hides the waits for memory. */
#define WALK_ROWS_MAX 16

struct walk {
	const struct range *range;
	struct cell_store_cursor cursor;
	bool backwards, has_begun, has_ended;
	struct ties *ties; /* or NULL */
};

/* One row, as it is in the store. */
struct walk_row {
	struct cell_store_bytes key; /* its own */
	struct rows_row row;
};

int walk_open(struct walk *walk, struct cell_store_txn *txn, const struct range *range,
	      bool backwards, struct cell_error *err);
void walk_close(struct walk *walk);

/* MOST for a caller that has TAKEN rows of LIMIT; 0 = no limit. */
static inline size_t walk_most(uint64_t taken, uint64_t limit)
{
	return limit && limit - taken < WALK_ROWS_MAX ? (size_t)(limit - taken) : WALK_ROWS_MAX;
}

/*
 * The next rows: at least one, and at most MOST, which is 1 to WALK_ROWS_MAX. They are valid
 * until the transaction ends or writes. The range's condition is not checked. VIEW is the
 * cursor's. Without RET_ROWS the rows are only counted. 0 or CELL_STORE_ABSENT at the end.
 */
int walk_next(struct walk *walk, const struct view *view, size_t most, struct walk_row *ret_rows,
	      size_t *ret_n, struct cell_error *err);
