/* The operations of request.h that a move needs of one database. */
#include "../engine/alter.h"
#include "../storage/entries.h"
#include "../storage/mark.h"
#include "sequence_cache.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <move.cell.h>

static int marks_read(struct cell_store_txn *txn, struct cell_arena *arena,
		      struct move_marks *ret, struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = txn, .begin = &begin };
	struct move_mark *marks = NULL;
	int r = 0;

	layout_moves(&begin);
	while (entries_step(&all, &r, err)) {
		struct move_mark *mark = array_push(arena, marks, ret->n_marks);

		if (mark)
			r = move_mark_type.decode(mark, all.value.at, all.value.len, 0, arena,
						  err);
		else
			r = no_memory(err, "the marks of tables");
	}
	ret->marks = marks;
	return r;
}

int serve_marks(struct database *db, struct cell_call *call, const struct request *request)
{
	struct cell_error *err = cell_error_slot(call);
	struct move_marks *out = request->out;
	struct record_meta meta;
	const struct view *view;
	int r = reader_view(db->reader, &view, err);

	if (r == 0)
		r = serve_head(view, &meta, err);
	if (r < 0)
		return r;
	out->version = meta.version;
	return marks_read(view->txn, cell_arena(call), out, err);
}

/* ---- on the writing thread ---- */

static const struct catalog_table *table_named(const struct engine *engine, const char *store,
					       const char *name)
{
	return catalog_next_named(engine->view.catalog, store, name, NULL);
}

/* A source must have no undecided writes, and a target no rows either. */
static int table_check(struct engine *engine, const struct catalog_table *table,
		       const struct move_mark *mark, struct cell_error *err)
{
	uint64_t rows = 0;
	int r = alter_may(engine, table, err);

	if (r || mark->state != MOVE_MARK_STATE_ARRIVING)
		return r;
	r = apply_count(&engine->view, table, &rows, err);
	if (r || !rows)
		return r;
	return cell_fail(err, CELL_ALREADY_EXISTS, "%s has rows of '%s' already", mark->to,
			 mark->name);
}

/* Whether MARK replaces OLD. A request may come twice, or after a later one. */
static bool is_due(const struct move_mark *old, const struct move_mark *mark, bool clears)
{
	bool is_ours = old && old->id == mark->id;

	if (clears)
		return is_ours;
	switch (mark->state) {
	case MOVE_MARK_STATE_LEAVING:
	case MOVE_MARK_STATE_ARRIVING: return !is_ours;
	case MOVE_MARK_STATE_GONE: return is_ours;
	case MOVE_MARK_STATE_RESTORING: return !old;
	default: return is_ours && old->state == MOVE_MARK_STATE_ARRIVING;
	}
}

static int mark_write(struct engine *engine, const struct move_mark *mark, bool clears,
		      struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_table *table = table_named(engine, mark->store, mark->name);
	struct cell_bytes bytes = message_encode(arena, &move_mark_type, mark);
	const struct move_mark *old = NULL;
	struct layout_key key;
	int r;

	if (!bytes.at)
		return no_memory(err, "a mark");
	r = mark_get(&engine->txn, mark->store, mark->name, arena, &old, err);
	if (r < 0 || !is_due(old, mark, clears))
		return r;
	if (old && old->id != mark->id && old->state != MOVE_MARK_STATE_GONE)
		return mark_check(old, &REQUEST_OWNER, err);
	if (table && (!old || old->id != mark->id)) {
		r = table_check(engine, table, mark, err);
		if (r < 0)
			return r;
	}
	engine->is_dirty = true;
	if (table)
		engine_alter(engine, table->id);
	/* The log has the rows of the move as inserts. A rewind would delete them all. */
	if (table && !clears && mark->state == MOVE_MARK_STATE_ARRIVED) {
		r = engine_forget_log(engine, table, arena, err);
		if (r < 0)
			return r;
	}
	layout_move(&key, mark->store, mark->name);
	if (clears)
		return cell_store_delete(&engine->txn, layout_bytes(&key), err);
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ bytes.at, bytes.len }, err);
}

static int counter_raise(struct engine *engine, const struct move_counter *counter,
			 struct cell_error *err)
{
	const struct catalog_table *table =
		table_named(engine, counter->store, counter->name);
	struct cell_store_bytes stored;
	struct layout_key key;
	uint8_t next[8];
	int r;

	if (!table)
		return cell_fail(err, CELL_NOT_FOUND, "no table '%s'", counter->name);
	layout_sequence(&key, table->id, counter->column);
	r = cell_store_get(&engine->txn, layout_bytes(&key), &stored, err);
	if (r < 0 || (r == 0 && stored.len == sizeof next &&
		      (int64_t)cell_load_u64(stored.at) >= counter->next))
		return r;
	cell_store_u64(next, (uint64_t)counter->next);
	engine->is_dirty = true;
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ next, sizeof next }, err);
}

static int run_mark(struct engine *engine, struct job *job)
{
	const struct move_marking *in = job->in;
	int r = 0;

	for (size_t i = 0; r >= 0 && i < in->n_marks; i++)
		r = mark_write(engine, &in->marks[i], in->clear, &job->arena, &job->err);
	for (size_t i = 0; r >= 0 && i < in->n_counters; i++)
		r = counter_raise(engine, &in->counters[i], &job->err);
	for (size_t i = 0; r >= 0 && in->n_marks && i < in->n_past; i++)
		r = alter_add_past(engine,
				   table_named(engine, in->marks->store, in->marks->name),
				   &in->past[i], &job->arena, &job->err);
	if (r >= 0 && in->version > engine->meta.version) {
		engine->meta.version = in->version;
		engine->is_dirty = true;
	}
	if (r < 0)
		return r;
	return marks_read(&engine->txn, &job->arena, job->out, &job->err);
}

int serve_marking(struct database *db, struct cell_call *call, const struct request *request)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, run_mark, request, sizeof(struct move_marks));

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	/* Numbers that were taken ahead may lie below a new counter. */
	sequences_clear(db->sequences);
	if (r < 0)
		return r;
	return message_copy(cell_arena(call), &move_marks_type, job->out, request->out,
			    cell_error_slot(call));
}
