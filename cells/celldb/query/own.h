/* The rows that a transaction has written to one table, in the order of each index. Pure. */
#pragma once

#include "patched.h"

#define OWN_TOO_LARGE                                                                        \
	"the query has too little memory to see the %zu writes of its transaction; "         \
	"run it before them"

struct own_entry {
	struct cell_store_bytes place; /* the columns of the index, then the key */
	struct source_row row;         /* bytes.at is NULL if it is deleted */
	size_t number;                 /* of the write */
};

struct own {
	const struct catalog_table *table;
	struct patched *patched;
	struct cell_arena *arena;
	size_t n;
	struct own_entry **sorted; /* N for each index; NULL until it is needed */
};

/*
 * Take the WRITES that name table NUMBER, and complete their rows as a commit at NOW_US
 * would. *own lives in ARENA. Returns 0, or why the commit would refuse such a row.
 */
int own_init(struct own *own, struct patched *patched,
	     const struct table_commit_request *writes, uint32_t number, int64_t now_us,
	     struct cell_arena *arena, struct cell_error *err);

/* The entries of INDEX from RANGE's low to its high: *ret_first, up to before *ret_end. */
int own_range(struct own *own, const struct source_range *range,
	      const struct own_entry **ret_first, const struct own_entry **ret_end,
	      struct cell_error *err);

/* Whether the row with this KEY was written or deleted. */
bool own_has(const struct own *own, struct cell_store_bytes key);

/* Less than 0 if the stored ROW comes before ENTRY in INDEX, else more: *ret. */
int own_compare(const struct own *own, size_t index, const struct source_row *row,
		const struct own_entry *entry, int *ret, struct cell_error *err);
