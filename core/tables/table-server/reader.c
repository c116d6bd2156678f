/*
 * The point is taken before the snapshot, so the first changes may be older than its rows.
 * They are followed by the newer ones, and the reader ends up right.
 */
#include <cell/internal/table/reader.h>

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/row.h>
#include <reader.cell.h>

/* Rows that are read again at the same time. */
#define GETS_MAX 16

struct batch {
	struct table_reader_row *rows;
	size_t n;
};

/* Without a version: the reader follows the name, whatever its columns become. */
static struct table_table_ref ref_of(const struct table_reader *reader)
{
	return (struct table_table_ref){ .store = reader->store, .name = reader->name };
}

static int look(const struct table_reader *reader, struct cell_call *call, bool has_after,
		struct reader_looked *ret)
{
	const struct table_table_ref ref = ref_of(reader);

	return reader_readers_look(cell_to(call, reader->cell, 0),
				   &(struct reader_look_request){ .table = &ref,
								  .has_after = has_after,
								  .after = reader->looked },
				   ret);
}

/* ---- rows ---- */

static int key_of(const struct schema *schema, struct cell_call *call, struct cell_bytes row,
		  struct cell_bytes *ret)
{
	struct cell_arena *arena = cell_arena(call);
	struct value *values = cell_arena_alloc(arena, schema->n_columns * sizeof *values);
	uint8_t *key;
	int r = values ? row_decode(schema, row.at, row.len, values, arena,
				    cell_error_slot(call))
		       : no_memory(cell_error_slot(call), "a row");

	if (r < 0)
		return r;
	for (size_t i = 0; i < schema->n_columns; i++)
		if (!schema->columns[i].is_key)
			values[i].kind = VALUE_NULL;
	key = cell_arena_alloc(arena, row_bound(schema, values) + 1);
	if (!key)
		return no_memory(cell_error_slot(call), "a key");
	*ret = (struct cell_bytes){ .at = key,
				    .len = (size_t)(row_encode(schema, values, key) - key) };
	return 0;
}

/* A row that comes twice in a row, as in an update, is only added once. */
static int batch_add(struct batch *batch, const struct schema *schema, struct cell_call *call,
		     struct cell_bytes row, bool is_gone)
{
	struct table_reader_row *to = batch->n ? &batch->rows[batch->n - 1] : NULL;
	struct cell_bytes key = { 0 };
	int r = row.len ? key_of(schema, call, row, &key) : 0;

	if (r < 0 || !key.at)
		return r;
	if (!to || to->key.len != key.len || memcmp(to->key.at, key.at, key.len) != 0)
		to = array_push(cell_arena(call), batch->rows, batch->n);
	if (!to)
		return no_memory(cell_error_slot(call), "%zu rows", batch->n);
	*to = (struct table_reader_row){ key, is_gone ? (struct cell_bytes){ 0 } : row };
	return 0;
}

static int rows_get(const struct table_reader *reader, struct cell_call *call,
		    struct table_reader_row *rows, size_t n)
{
	const struct table_table_ref ref = ref_of(reader);
	struct cell_call *to = cell_to(call, reader->cell, 0);
	struct table_get_request requests[GETS_MAX];
	struct table_tables_get_future gets[GETS_MAX];
	int r = 0;

	for (size_t i = 0; i < n; i++) {
		requests[i] = (struct table_get_request){ .table = &ref,
							  .key = rows[i].key.at,
							  .n_key = rows[i].key.len };
		gets[i] = table_tables_get_start(to, &requests[i]);
	}
	for (size_t i = 0; i < n; i++) {
		struct table_get_reply reply = { 0 };

		r = table_tables_get_wait(&gets[i], &reply) ?: r;
		rows[i].row = (struct cell_bytes){ .at = reply.row, .len = reply.n_row };
	}
	return r;
}

/* ---- the snapshot ---- */

static int rows_take(struct table_reader *reader, struct cell_call *call,
		     const struct table_rows *item)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct batch batch = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < item->n_rows; i++)
		r = batch_add(&batch, reader->schema, call, item->rows[i], false);
	r = r ?: reader->ops->on_rows(reader, call, batch.rows, batch.n);
	cell_rewind(call, mark);
	return r;
}

/* Ends STREAM. An error R of our own wins, and keeps its text. */
static int stream_end(struct cell_stream *stream, struct cell_call *call, int r)
{
	const struct cell_error own = *cell_error(call);
	int ended = cell_stream_end(stream, NULL);

	if (r)
		*cell_error_slot(call) = own;
	return r ?: ended;
}

static int snapshot(struct table_reader *reader, struct cell_call *call,
		    const struct reader_looked *looked)
{
	const struct table_table_ref ref = ref_of(reader);
	const struct table_scan_request in = { .table = &ref };
	int r;

	reader->position = (struct table_reader_position){ 0 };
	r = reader->ops->on_reset(reader, call);
	if (r == 0) {
		struct cell_stream *stream =
			table_tables_scan(cell_to(call, reader->cell, 0), &in).stream;
		const struct table_rows *item;

		while (r == 0 && (item = cell_stream_recv(stream)))
			r = rows_take(reader, call, item);
		r = stream_end(stream, call, r);
	}
	if (r < 0)
		return r;
	reader->position = (struct table_reader_position){ looked->history, looked->now };
	return reader->ops->on_rows(reader, call, NULL, 0);
}

/* ---- changes ---- */

static int changes_take(struct table_reader *reader, struct cell_call *call,
			const struct table_changes *item)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct batch batch = { 0 };
	int r = 0;

	/* A commit may take several items. It is known to be whole when the next begins. */
	if (item->at != reader->last) {
		reader->position.after = reader->last;
		reader->last = item->at;
		reader->n_changes = 0;
	}
	for (const struct table_change *c = item->changes;
	     r == 0 && c < item->changes + item->n_changes; c++)
		r = batch_add(&batch, reader->schema, call,
			      (struct cell_bytes){ .at = c->before, .len = c->n_before },
			      true)
			    ?: batch_add(&batch, reader->schema, call,
					 (struct cell_bytes){ .at = c->row, .len = c->n_row },
					 false);
	for (size_t i = 0; r == 0 && reader->is_unordered && i < batch.n; i += GETS_MAX)
		r = rows_get(reader, call, batch.rows + i,
			     batch.n - i < GETS_MAX ? batch.n - i : GETS_MAX);
	r = r ?: reader->ops->on_rows(reader, call, batch.rows, batch.n);
	reader->n_changes += r == 0 ? item->n_changes : 0;
	condition_wake(&reader->progress);
	cell_rewind(call, mark);
	return r;
}

static int follow(struct table_reader *reader, struct cell_call *call)
{
	const struct table_table_ref ref = ref_of(reader);
	const struct table_watch_request in = { &ref, true, reader->position.after };
	struct cell_stream *stream =
		table_tables_watch(cell_to(call, reader->cell, 0), &in).stream;
	const struct table_changes *item;
	int r = 0;

	reader->last = reader->looked = in.after;
	reader->n_changes = 0;
	reader->n_runs++;
	reader->is_following = true;
	condition_wake(&reader->progress);
	while (r == 0 && (item = cell_stream_recv(stream)))
		r = changes_take(reader, call, item);
	reader->is_following = false;
	condition_wake(&reader->progress);
	return stream_end(stream, call, r)
		       ?: cell_refuse(call, CELL_UNAVAILABLE, "the watch has ended");
}

static int run_once(struct table_reader *reader, struct cell_call *call)
{
	struct reader_looked looked;
	struct cell_bytes body;
	int r = look(reader, call, false, &looked);

	if (r == CELL_NOT_FOUND || r == CELL_PERMISSION_DENIED)
		return TABLE_READER_GONE;
	if (r < 0)
		return r;
	if (!looked.table || !grant_of(looked.table, cell_own_name(call))) {
		(void)cell_refuse(call, CELL_PERMISSION_DENIED,
				  "table '%s' does not name this cell as a reader",
				  reader->name);
		return TABLE_READER_GONE;
	}
	body = message_encode(cell_arena(call), &table_table_type, looked.table);
	r = body.at ? schema_new(&reader->schema, body.at, body.len, cell_error_slot(call))
		    : no_memory(cell_error_slot(call), "table '%s'", reader->name);
	reader->is_unordered = looked.is_unordered;
	/* The watch's refusal could come too late: table_reader_sync() sees no lost change. */
	if (r == 0 && (reader->position.history != looked.history ||
		       reader->position.after < looked.pruned))
		r = snapshot(reader, call, &looked);
	r = r ?: follow(reader, call);
	schema_free(cell_steal(&reader->schema));
	return r;
}

int table_reader_run(struct table_reader *reader, struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	int r = run_once(reader, call);

	cell_rewind(call, mark);
	/* It is too far behind, or the table has a new declaration. Neither needs a pause. */
	if (r == CELL_OUT_OF_RANGE)
		reader->position = (struct table_reader_position){ 0 };
	if (r == CELL_OUT_OF_RANGE || r == CELL_ABORTED || r == CELL_NOT_FOUND)
		r = run_once(reader, call);
	cell_rewind(call, mark);
	return r;
}

/* ---- waiting for it ---- */

static bool has_seen(const struct table_reader *reader, const struct reader_looked *looked)
{
	return !looked->last || reader->last > looked->last ||
	       (reader->last == looked->last && reader->n_changes >= looked->changes);
}

int table_reader_sync(struct table_reader *reader, struct cell_call *call)
{
	for (;;) {
		struct reader_looked looked;
		uint64_t run;
		int r = 0;

		while (r == 0 && !reader->is_following)
			r = condition_wait(&reader->progress, call);
		run = reader->n_runs;
		r = r ?: look(reader, call, true, &looked);
		if (r == 0 && reader->is_following &&
		    looked.history != reader->position.history)
			return cell_refuse(call, CELL_ABORTED,
					   "table '%s' was restored or changed",
					   reader->name);
		while (r == 0 && reader->is_following && run == reader->n_runs &&
		       !has_seen(reader, &looked))
			r = condition_wait(&reader->progress, call);
		if (r < 0)
			return r;
		if (!reader->is_following || run != reader->n_runs)
			continue;
		/* So the next look is short, also for a quiet table in a busy database. */
		if (looked.now > reader->looked)
			reader->looked = looked.now;
		return 0;
	}
}
