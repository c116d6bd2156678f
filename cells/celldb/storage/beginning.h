/*
 * When the changes of a young table begin to be its users'. Pure.
 *
 * Nothing stores when a table was made, and an earlier release does not mark the end of a
 * move. But a move only inserts, and each of its commits but the last is a full batch.
 */
#pragma once

#include "record.h"

/* Zeros, before the table's first change. */
struct beginning {
	uint64_t at_us;    /* of the last commit that may be a move's; 0 = there is none */
	uint64_t first_us; /* of the table's first change; 0 = there is none */
	bool is_over;
	/* the commit at hand */
	uint64_t commit;
	uint64_t earlier_us; /* of the full batch before it; or 0 */
	size_t n_rows, n_bytes;
};

/* Give it the changes of one table, oldest first. */
void beginning_step(struct beginning *beginning, uint64_t commit,
		    const struct record_change *change);
