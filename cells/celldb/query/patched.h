/* The rows that a transaction's patches make of the stored ones, for its later queries. */
#pragma once

#include "source.h"

struct patched {
	struct source_cursor *stored; /* it is left at any place */
	uint64_t columns_used;        /* as in struct source */
	struct seal *seal;            /* NULL at first; the owner closes it */
	struct source_range range;
};

/*
 * Fill VALUES with the row that the first of N WRITES makes, with the patches of the same row
 * right behind it. VALUES has the key already. *ret_n writes were taken. It uses ARENA.
 * Returns 0, an error, or CELL_STORE_ABSENT: the row is gone, and the commit will lose.
 */
int patched_row(struct patched *patched, const struct table_write *writes, size_t n,
		size_t *ret_n, struct value *values, struct cell_arena *arena,
		struct cell_error *err);

/* Empty the texts and bytes of VALUES that the query does not need. They would fill its
 * memory. */
void patched_trim(const struct patched *patched, struct value *values);
