/*
 * A backfill makes the entries of a new index in slices, each in a transaction of its own.
 * Other writes pass between them.
 *
 * The index has an id of its table, but the catalog does not list it. So no reader uses it,
 * and it refuses no write. Each commit keeps its entries right, for rows before and behind
 * the slices. If two rows get the same entry of a unique index, the backfill fails. A
 * migration takes a ready backfill over in its own transaction (alter_backfill.c), so no
 * write is missed.
 *
 * A backfill of the rows works alike. It stores the values of new columns in each row, and
 * tests new checks: see extended.h. It fails on a row that does not fit. Once it is ready, an
 * index may have those columns. Its removal takes all undeclared fields out of the rows, also
 * those of dropped columns. A table has one such backfill at most.
 *
 * An earlier release reads and writes such a store, but leaves these entries alone. So each
 * transaction stamps the backfills with the database's version and generation. Backfills with
 * an old stamp are stale, and are removed.
 */
#pragma once

#include "../storage/backfills.h"
#include "engine.h"

/* A smaller table is migrated in one transaction. */
#define BACKFILL_MIN_ROWS 5000
/* One slice reads or deletes so many rows or entries, at most. */
#define BACKFILL_SLICE_ROWS 500

/* An index to fill, as in struct record_index. Without columns: the rows, with ADDITIONS. */
struct backfill_request {
	uint32_t table;
	bool is_unique;
	uint16_t n;
	uint32_t columns[SCHEMA_KEY_COLUMNS_MAX];
	struct cell_store_bytes additions;
};

/* A copy in ARENA, with all that it points to; NULL without memory. */
struct backfill_request *backfill_request_copy(const struct backfill_request *request,
					       struct cell_arena *arena);

/* Whether BACKFILL is, or was, for that index. */
bool backfill_is_for(const struct record_backfill *backfill,
		     const struct backfill_request *request);

/* ---- each in a transaction of its own, which an error leaves to be aborted ---- */

/* Begin a backfill, unless there is a live one for that index. */
int backfill_start(struct engine *engine, const struct backfill_request *request,
		   struct cell_arena *arena, struct cell_error *err);
/* One slice of a backfill that is due. *ret_is_idle: there was none. */
int backfill_step(struct engine *engine, bool *ret_is_idle, struct cell_arena *arena,
		  struct cell_error *err);

/* ---- in any transaction; later slices delete the entries ---- */

/* Give up the live backfills of TABLE, or all for 0. */
int backfill_give_up(struct engine *engine, uint32_t table, struct cell_arena *arena,
		     struct cell_error *err);
/* TABLE loses the index with this id; with 0, the fields that it does not declare. */
int backfill_remove(struct engine *engine, uint32_t table, uint16_t index,
		    struct cell_arena *arena, struct cell_error *err);
/* Delete the record of BACKFILL. Its entries stay. */
int backfill_forget(struct engine *engine, const struct record_backfill *backfill,
		    struct cell_error *err);

/* ---- for engine.c ---- */

/* Set engine->backfills, at the beginning of a transaction. It writes nothing. */
int backfill_stamp_read(struct engine *engine, struct cell_error *err);
/* At the end of a transaction that has written. */
int backfill_stamp_write(struct engine *engine, struct cell_error *err);
/* Forget the rows that slices have read, and not yet written. Later slices read them again.
 */
void backfill_run_drop(struct engine *engine);
/* Give the live backfills the changes of DRAFT. */
int backfill_follow(struct engine *engine, const struct draft *draft, struct cell_error *err);
