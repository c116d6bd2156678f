/* The operations on one backfill. backfill.c has them, and backfill_step.c uses them too. */
#pragma once

#include "backfill.h"
#include "extended.h"

/* One backfill, in one transaction. */
struct work {
	struct engine *engine;
	struct record_backfill *backfill;
	struct cell_arena *arena;
	const struct catalog_table *table;
	struct extended extended; /* TABLE as its rows are stored; no schema: the same */
};

static inline void work_deinit(struct work *work)
{
	extended_deinit(&work->extended);
}

/* A copy of FROM in ARENA. */
int work_copy(struct cell_arena *arena, struct cell_store_bytes from,
	      struct cell_store_bytes *ret, struct cell_error *err);
/* Store the record of the backfill. */
int work_save(const struct work *work, struct cell_error *err);
/* The stored rows change their fields, so the entries that were made of them are void. */
int work_give_up_indexes(const struct work *work, struct cell_error *err);
/* Later slices remove what it has made. */
int work_give_up(const struct work *work, struct cell_error *err);
/* Find the table, and the form of its rows. WORK gives up if it cannot go on. */
int work_find_table(struct work *work, const struct backfills *all, struct cell_error *err);
/* Give up all backfills, if an earlier release has written since their last stamp. */
int backfill_give_up_stale(struct engine *engine, struct cell_arena *arena,
			   struct cell_error *err);
/* Store the row KEY anew, with no other undeclared fields than those of WORK. */
int work_rewrite_row(const struct work *work, struct cell_store_bytes key,
		     struct cell_error *err);
/* The entry of the row KEY, which is stored as BYTES. No indexed column is encrypted. */
int work_entry_of(const struct work *work, struct cell_store_bytes key,
		  struct cell_store_bytes bytes, struct backfill_entry *ret,
		  struct cell_error *err);
/* The same for the row as the store has it now. */
int work_read_entry(const struct work *work, struct cell_store_bytes key,
		    struct backfill_entry *ret, struct cell_error *err);
/* Give ENTRY to the row KEY. If another row has it, the backfill fails. */
int work_put_entry(const struct work *work, const struct backfill_entry *entry,
		   struct cell_store_bytes key, struct cell_error *err);
