/*
 * Deleting the rows that have expired. These are commits like any other: the leader makes
 * them, and references and watches follow.
 */
#include "../engine/unit.h"
#include "../storage/walk.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/expiry.h>

/* Each row that cannot be deleted costs a failed commit, so many make sweeps rarer. */
#define KEPT_REST_MS 20u

static int commit(struct cell_call *call, void *db, const struct table_commit_request *in,
		  struct table_committed *out)
{
	return database_serve(db, call,
			      &(struct request){ .op = OP_COMMIT,
						 .peer = REQUEST_OWNER,
						 .in = in,
						 .out = out });
}

/* Add the rows of TIMES to BATCH from the index entry FROM on, and move FROM behind them. */
static int batch_add(struct cell_call *call, const struct view *view,
		      const struct catalog_table *table, struct time_range times, struct layout_key *from,
		      struct expiry_batch *batch)
{
	struct cell_arena *arena = cell_arena(call);
	struct cell_error *err = cell_error_slot(call);
	struct value *values = rows_values(table, arena);
	struct walk_row row;
	struct range range;
	struct walk walk;
	size_t n;
	int r;

	if (!values)
		return no_memory(err, "expired rows");
	r = range_of_expired(&range, table, times.first, times.last, arena, err);
	if (r == 0)
		r = walk_open(&walk, view->txn, &range, false, err);
	if (r < 0)
		return r;
	/* Another table may have taken this one's place in the list. */
	if (from->len && memcmp(from->bytes, range.low.bytes, LAYOUT_INDEX_SIZE) == 0 &&
	    !range_is_past(&range, true, layout_bytes(from)))
		range.low = *from;
	while (r == 0 && batch->n < EXPIRY_BATCH) {
		r = walk_next(&walk, view, 1, &row, &n, err);
		if (r == 0)
			r = row_decode(table->stored, row.row.bytes.at, row.row.bytes.len,
				       values, arena, err);
		if (r == 0)
			r = rows_index_key(table, range.index, values, row.key, from, err);
		if (r == 0)
			r = expiry_add(call, batch, table->stored, values);
	}
	walk_close(&walk);
	return r < 0 ? r : 0;
}

/* The same for all expired rows. Those in another unit lie between the two ranges. */
static int batch_fill(struct cell_call *call, const struct view *view,
		      const struct catalog_table *table, struct layout_key *from,
		      struct expiry_batch *batch)
{
	const struct database *db = batch->self;
	const struct time_range tiny = { .first = 1, .last = UNIT_COARSE.first - 1 };
	const struct time_range past = { .first = UNIT_COARSE.last + 1,
					 .last = mesh_clock_earliest(db->reader->clock) };
	struct cell_arena *arena = cell_arena(call);
	int r;

	batch->table =
		(struct table_table_ref){ .store = cell_arena_strdup(arena, table->store),
					  .name = cell_arena_strdup(arena, table->name),
					  .version = table->schema->version };
	if (!batch->table.store || !batch->table.name)
		return no_memory(cell_error_slot(call), "expired rows");
	r = batch_add(call, view, table, tiny, from, batch);
	if (r == 0)
		r = batch_add(call, view, table, past, from, batch);
	(void)layout_append(from, "", 1);
	return r;
}

/* The first table from *AT on whose rows expire, or NULL. One that moves has to wait. */
static const struct catalog_table *table_next(struct database *db, size_t *at,
					      const struct view **ret_view)
{
	const struct catalog_table *const *tables = NULL;
	struct cell_error err;
	size_t n = 0;

	if (reader_view(db->reader, ret_view, &err) == 0)
		tables = catalog_tables((*ret_view)->catalog, &n);
	while (*at < n && (!tables[*at]->schema->expires || tables[*at]->mark))
		++*at;
	return *at < n ? tables[*at] : NULL;
}

/* A pass has ended with FAILURE, whose code may be 0. */
static void failure_note(struct database *db, const struct cell_error *failure)
{
	if (!failure->code) {
		db->expiry.n_failed_passes = 0;
		health_clear(&db->context->health, &db->expiry.failure);
	} else if (++db->expiry.n_failed_passes >= EXPIRY_FAILED_PASSES_MAX) {
		health_set(&db->context->health, &db->expiry.failure, "%s", failure->text);
	}
}

static void sweep_task(struct cell_call *call, void *userdata)
{
	static uint64_t warn_at_ms;
	struct database *db = userdata;
	struct expiry_batch *batch = cell_arena_alloc(cell_arena(call), sizeof *batch);
	struct cell_arena_mark mark = cell_mark(call);
	struct layout_key from = { .len = 0 };
	const struct catalog_table *table;
	const struct view *view;
	struct cell_error failure = { .code = 0 };
	uint64_t rest_ms = 0;

	for (size_t at = 0; batch && !cell_call_is_cancelled(call) &&
			    (table = table_next(db, &at, &view));) {
		bool has_failed;
		int r;

		*batch = (struct expiry_batch){ .commit = commit, .self = db };
		r = batch_fill(call, view, table, &from, batch);
		if (r == 0)
			r = expiry_delete(call, batch);
		has_failed = r < 0 && r != CELL_UNAVAILABLE;
		rest_ms += has_failed ? EXPIRY_REST_MS : batch->n_kept * KEPT_REST_MS;
		if (has_failed)
			(void)cell_fail(&batch->failure, r, "%s", cell_error(call)->text);
		if (batch->failure.code)
			(void)cell_fail(&failure, batch->failure.code, EXPIRY_FAILURE_TEXT,
					batch->table.store ?: "", batch->table.name ?: "",
					batch->failure.text);
		if ((has_failed || batch->n_kept) &&
		    clock_ms(CLOCK_MONOTONIC) >= warn_at_ms) {
			cell_log(CELL_LOG_WARN, "expiry", "rows_kept",
				 "table=%s reason=\"%s\"", batch->table.name ?: "",
				 cell_error(call)->text);
			warn_at_ms = clock_ms(CLOCK_MONOTONIC) + EXPIRY_REST_MS;
		}
		at += r < 0 || batch->n < EXPIRY_BATCH;
		cell_rewind(call, mark);
	}
	failure_note(db, &failure);
	if (rest_ms > EXPIRY_REST_MS)
		rest_ms = EXPIRY_REST_MS;
	db->expiry.sweep_at_ms = rest_ms ? clock_ms(CLOCK_MONOTONIC) + rest_ms : 0;
	database_unref(db);
}

void expiry_sweep(struct database *db)
{
	const struct mesh_clock *clock = db->reader->clock;
	const struct view *view;

	db->expiry.is_led = true;
	if (clock && !clock->is_known)
		return;
	if (db->expiry.sweep_at_ms > clock_ms(CLOCK_MONOTONIC) ||
	    !table_next(db, &(size_t){ 0 }, &view) ||
	    cell_spawn_task(db->context->call, sweep_task, db) < 0)
		return;
	database_ref(db)->expiry.sweep_at_ms = UINT64_MAX;
}

/* Find a table with a row that expires in TIMES. 0, CELL_STORE_ABSENT or an error. */
static int table_find(struct database *db, struct time_range times,
		      const struct catalog_table **ret)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct catalog_table *table;
	const struct view *view;
	struct cell_error err;
	struct range range;
	struct walk walk;

	for (size_t at = 0; (table = table_next(db, &at, &view)); at++) {
		int r = range_of_expired(&range, table, times.first, times.last, &arena, &err);

		if (r == 0)
			r = walk_open(&walk, view->txn, &range, false, &err);
		if (r < 0)
			return r;
		r = walk_next(&walk, view, 1, NULL, &(size_t){ 0 }, &err);
		walk_close(&walk);
		if (r == 0)
			*ret = table;
		if (r != CELL_STORE_ABSENT)
			return r;
	}
	return CELL_STORE_ABSENT;
}

static int units_check(struct database *db, struct cell_error *err)
{
	const struct catalog_table *table;

	if (table_find(db, UNIT_COARSE, &table) == 0)
		return unit_fail(err, table);
	if (table_find(db, UNIT_FINE, &table) != 0)
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION, UNIT_TEXT,
			 table->schema->columns[expiry_column(table->schema)].told->name,
			 table->store, table->name, UNIT_FINE.unit);
}

void expiry_report(struct database *db)
{
	const struct view *view;
	struct cell_error err;

	/* No further pass would clear the failure. */
	if (!db->expiry.is_led || !table_next(db, &(size_t){ 0 }, &view))
		failure_note(db, &(struct cell_error){ .code = 0 });
	db->expiry.is_led = false;
	if (!db->is_retired && units_check(db, &err) < 0)
		health_set(&db->context->health, &db->expiry.unit, "%s", err.text);
	else
		health_clear(&db->context->health, &db->expiry.unit);
	/* The alarm must return after a restart of the node. */
	if ((*db->expiry.unit.text || *db->expiry.failure.text) && !deployed_mark_exists())
		(void)deployed_mark_put(NULL);
}

bool expiry_comes_by(struct database *db, int64_t at_us)
{
	const struct time_range times = { .first = 1, .last = at_us };
	const struct catalog_table *table;

	return db->expiry.n_failed_passes || table_find(db, times, &table) != CELL_STORE_ABSENT;
}
