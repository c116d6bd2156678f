/*
 * Feeding an index. Rows collect in the batch of a copy. That is written when it is full, and
 * before each search. So a quiet index needs no timer, and a crash loses only what the
 * reader gets again.
 */
#include "index.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/table/engine.h>

/* A search may have to write the batch first, so that is small unless a copy is built. */
#define BATCH_ROWS       128
#define BUILD_ROWS       4096
#define BATCH_BYTES      (4u << 20)
#define PAUSE_FIRST_MS   50
#define PAUSE_LONGEST_MS 5000

static struct copy *other_copy(struct index *index, const struct copy *copy)
{
	return &index->copies[copy == &index->copies[0]];
}

static int locked(struct copy *copy, struct cell_call *call,
		  int (*fn)(struct copy *, struct cell_call *))
{
	int r = task_lock_take(&copy->lock, call);

	if (r < 0)
		return r;
	r = fn(copy, call);
	task_lock_release(&copy->lock);
	return r;
}

static void serve_from(struct index *index, struct copy *copy)
{
	index->serving = copy;
	condition_wake(&index->changed);
}

/* ---- the reader ---- */

static void turn_end(struct index *index)
{
	if (index->has_turn)
		task_lock_release(&index->indexes->building);
	index->has_turn = false;
}

static int on_reset(struct table_reader *reader, struct cell_call *call)
{
	struct index *index = cell_container_of(reader, struct index, reader);
	struct copy *copy = other_copy(index, index->serving);
	int r = 0;

	/* A snapshot holds a connection of its engine. Many would leave none for writes. */
	if (strcmp(index->cell, table_engine_default()->name) != 0 && !index->has_turn) {
		r = task_lock_take(&index->indexes->building, call);
		index->has_turn = r == 0;
	}
	r = r ?: task_lock_take(&copy->lock, call);
	if (r < 0)
		return r;
	cell_log(CELL_LOG_INFO, "index", "building", "table=%s/%s", index->store,
		 index->table);
	index->n_builds++;
	index->filling = copy;
	r = copy_create(copy, call, index->wanted->bytes);
	task_lock_release(&copy->lock);
	return r;
}

static int rows_add(struct index *index, struct cell_call *call,
		    const struct table_reader_row *rows, size_t n)
{
	const struct table_reader_position *position = &index->reader.position;
	struct copy *copy = index->filling;
	size_t full = copy == index->serving ? BATCH_ROWS : BUILD_ROWS;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (copy->batch.n >= full || copy->batch.arena.held_bytes >= BATCH_BYTES)
			r = copy_flush(copy, call);
		r = r
			    ?: batch_add(&copy->batch, copy->layout, index->reader.schema,
					 &rows[i], copy->engine->max_terms,
					 cell_error_slot(call));
	}
	if (r < 0)
		return r;
	copy->has_moved |= copy->position.after != position->after ||
			   copy->position.history != position->history;
	copy->position = *position;
	return position->history && copy != index->serving ? copy_flush(copy, call) : 0;
}

static int on_rows(struct table_reader *reader, struct cell_call *call,
		   const struct table_reader_row *rows, size_t n)
{
	struct index *index = cell_container_of(reader, struct index, reader);
	struct copy *copy = index->filling;
	int r = task_lock_take(&copy->lock, call);

	if (r < 0)
		return r;
	r = rows_add(index, call, rows, n);
	task_lock_release(&copy->lock);
	/* Searches that wait for the lock get their turn. */
	r = r ?: cell_sleep_ms(call, 0);
	if (r < 0 || !reader->position.history || copy == index->serving)
		return r;
	cell_log(CELL_LOG_INFO, "index", "built", "table=%s/%s rows=%" PRIu64, index->store,
		 index->table, copy->n_rows);
	turn_end(index);
	index->wants_build = index->is_cold = false;
	index->n_failures = 0;
	serve_from(index, copy);
	return locked(other_copy(index, copy), call, copy_drop);
}

/* ---- the task ---- */

static int flush_and_load(struct copy *copy, struct cell_call *call)
{
	(void)copy_flush(copy, call);
	return copy_load(copy, call);
}

/* Go on with a whole copy of the declaration. One of an older declaration only answers. */
static int load(struct index *index, struct cell_call *call)
{
	struct copy *best = NULL;
	bool is_current = false;
	int r = 0;

	serve_from(index, NULL);
	for (struct copy *copy = index->copies; r == 0 && copy < index->copies + 2; copy++) {
		r = locked(copy, call, flush_and_load);
		if (r == 0 && copy->position.history && !is_current) {
			best = copy;
			is_current = !copy->has_other_tokens &&
				     layout_equal(copy->layout, index->wanted);
		}
	}
	if (r == 0 && best)
		r = locked(other_copy(index, best), call, copy_drop);
	index->filling = is_current && !index->wants_build ? best : NULL;
	index->reader.position =
		index->filling ? best->position : (struct table_reader_position){ 0 };
	index->is_cold = index->filling != NULL;
	serve_from(index, best);
	return r;
}

static int index_drop(struct index *index, struct cell_call *call)
{
	cell_log(CELL_LOG_INFO, "index", "dropping", "table=%s/%s reason=\"%s\"",
		 index->store, index->table, cell_error(call)->text);
	index->filling = NULL;
	serve_from(index, NULL);
	return locked(&index->copies[0], call, copy_drop)
		       ?: locked(&index->copies[1], call, copy_drop);
}

static void failure_note(struct index *index, struct cell_call *call, int r)
{
	if (r != index->trouble.code || !index->n_failures)
		cell_log(CELL_LOG_WARN, "index", "stalled", "table=%s/%s reason=\"%s\"",
			 index->store, index->table, cell_error(call)->text);
	index->trouble = *cell_error(call);
	index->trouble.code = r;
	index->n_failures++;
	index->wants_build |= r == CELL_DATA_LOSS;
}

bool index_feed(struct index *index, struct cell_call *call)
{
	static const struct table_reader_ops ops = { on_reset, on_rows };
	struct cell_arena_mark mark = cell_mark(call);
	uint64_t pause_ms = 0;

	index->reader.ops = &ops;
	for (;; cell_rewind(call, mark)) {
		uint64_t began_ms = cell_now_ns() / 1000000, now_ms;
		const uint64_t n_begun = index->n_builds + index->reader.n_runs;
		int r = load(index, call) ?: table_reader_run(&index->reader, call);

		turn_end(index);
		now_ms = cell_now_ns() / 1000000;
		if (now_ms - began_ms > PAUSE_LONGEST_MS && index->filling == index->serving)
			pause_ms = index->n_failures = 0;
		if (cell_call_is_cancelled(call))
			return false;
		/* The table was there. If it is gone now, nobody waits for it. */
		if (n_begun != index->n_builds + index->reader.n_runs)
			index->expected_until_ms = 0;
		if (r == TABLE_READER_GONE && now_ms >= index->expected_until_ms) {
			r = index_drop(index, call);
			if (r == 0)
				return true;
		}
		if (r < 0)
			failure_note(index, call, r);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_LONGEST_MS);
		if (cell_sleep_ms(call, pause_ms) < 0)
			return false;
	}
}
