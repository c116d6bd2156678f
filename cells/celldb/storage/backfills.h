/* The backfills that a store has, and their entries. engine/backfill.h explains them. */
#pragma once

#include "rows.h"

/* A backfill that no migration takes over is given up so long after its last slice. */
#define BACKFILL_KEEP_US (UINT64_C(3600) * 1000000)

struct backfills {
	struct record_backfill *at;
	size_t n;
};

/* Read the backfills of TABLE, or all for 0. Backfills of rows come first. All of *ret is in
 * ARENA. */
int backfills_read(struct cell_store_txn *txn, uint32_t table, struct cell_arena *arena,
		   struct backfills *ret, struct cell_error *err);

/* The backfill of the rows of TABLE; or NULL. */
struct record_backfill *backfills_find_rows(const struct backfills *all, uint32_t table);

static inline bool backfill_is_of_rows(const struct record_backfill *backfill)
{
	return backfill->index.id == 0;
}

/* Whether commits keep its entries right. */
static inline bool backfill_is_live(const struct record_backfill *backfill)
{
	return backfill->state == BACKFILL_FILLING || backfill->state == BACKFILL_READY;
}

/* Whether it needs a slice at NOW_US. */
bool backfill_is_due(const struct record_backfill *backfill, uint64_t now_us);

/* For people, in ARENA; NULL without memory. Its table has ROWS. */
const char *backfill_print(const struct record_backfill *backfill, uint64_t rows,
			   struct cell_arena *arena);

struct backfill_entry {
	struct layout_key place;
	bool has_hash; /* see ties.h */
};

/*
 * The entry in INDEX for the row of TABLE with VALUES and KEY. A column that TABLE does not
 * have yet is NULL. INDEX may have as many columns as TABLE, at most.
 */
int backfill_entry_of(const struct catalog_table *table, const struct record_index *index,
		      const struct value *values, struct cell_store_bytes key,
		      struct backfill_entry *ret, struct cell_error *err);

bool backfill_entry_is_same(const struct backfill_entry *a, const struct backfill_entry *b);
