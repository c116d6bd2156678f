/*
 * Changes: cell.changes has a line for each row that was written through the cell, under the
 * number of its transaction.
 *
 * Numbers are given at the first write and not in the order of commits, so a watcher only reads
 * those below the oldest transaction that is still under way: all of them are decided, and none
 * will come in between. A transaction that stays open for long holds watchers back, and loses
 * them nothing.
 *
 * Commits say nothing to PostgreSQL (NOTIFY makes all that commit wait for each other, and may
 * not be in a prepared one): the cell sends one NOTIFY for all that it has committed since the
 * last, for the watchers of other instances.
 */
#include "watch.h"

#include "../postgres.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/grant.h>
#include <cell/memoized.h>
#include <inttypes.h>
#include <reader.cell.h>
#include <string.h>

#define BATCH_CHANGES 256
#define ITEM_CHANGES  256
#define ITEM_BYTES    (1u << 20)
/* So long a watcher waits at most before it looks: for transactions that others end. */
#define LOOK_MS	      1000
#define LISTEN_MS     500
#define AGAIN_MS      200

void watch_changed(struct postgres *postgres)
{
	postgres->has_changed = true;
	watchers_wake(&postgres->watchers);
}

/* ---- the listener ------------------------------------------------------------------------------- */

static int listen_on(struct cell_call *call, struct postgres *postgres, struct pg_session *session)
{
	int r;

	/* Then watchers have nothing but their own clock, and hear of other instances when it
	 * rings. */
	if (!pg_can_listen(session))
		return 0;
	r = pg_do(call, session, "LISTEN cell_changes", NULL, 0, NULL);

	while (!r && !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);

		r = pg_wait_notified(call, session, LISTEN_MS);
		cell_rewind(call, mark);
		if (!r)
			watchers_wake(&postgres->watchers);
		if (!r && postgres->has_changed) {
			postgres->has_changed = false;
			r = pg_do(call, session, "NOTIFY cell_changes", NULL, 0, NULL);
		}
	}
	return r;
}

void watch_listen(struct cell_call *call, struct postgres *postgres)
{
	/* Draining does not wait for this one, which never ends. */
	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct pg_session *session;

		/* Only when somebody watches is a connection spent on it. */
		if (postgres->watchers.n &&
		    pg_take(call, postgres->pg, true, &session) == 0) {
			(void)listen_on(call, postgres, session);
			pg_give(session);
		}
		if (cell_sleep_ms(call, AGAIN_MS))
			break;
	}
	cell_idle_end(call);
}

void watch_prune(struct cell_call *call, struct postgres *postgres)
{
	struct pg_session *session;

	if (!postgres->catalog.is_made || pg_take(call, postgres->pg, false, &session))
		return;
	pg_add(session, "DELETE FROM cell.commits WHERE made < now() - interval '1 hour'", NULL, 0);
	pg_add(session,
	       "WITH gone AS (DELETE FROM cell.changes WHERE made < now() - interval '1 day' RETURNING at) "
	       "INSERT INTO cell.pruned (last) SELECT max(at) FROM gone HAVING count(*) > 0 "
	       "ON CONFLICT ((true)) DO UPDATE SET last = greatest(cell.pruned.last, EXCLUDED.last)",
	       NULL, 0);
	if (pg_run(call, session, NULL))
		cell_log(CELL_LOG_WARN, "watch", "not_pruned", "reason=\"%s\"",
			 cell_error(call)->text);
	/* A dump may have been restored in its place, which no connection notices. */
	postgres->catalog.is_made = false;
	pg_give(session);
}

/* ---- one watcher -------------------------------------------------------------------------------- */

struct watching {
	struct cell_call *call;
	struct postgres *postgres;
	const struct catalog_table *table;
	struct table_changes_sink *out;
	uint64_t after;
	uint64_t looks; /* of the catalog, when that was found good */
	bool is_reader; /* a named one, or a cache: it must hear when the table changes */
	bool is_cache;  /* its program may know the table by a former name */
};

/* The newest transaction below which all are decided. */
static int horizon(struct watching *w, struct pg_session *session, uint64_t *ret)
{
	const struct pg_result *result;
	int r = pg_do(w->call, session,
		      "SELECT pg_snapshot_xmin(pg_current_snapshot())::text::bigint - 1",
		      NULL, 0, &result);

	if (!r)
		*ret = w->postgres->catalog.restored.base +
		       (uint64_t)pg_integer(result, 0, 0);
	return r;
}

/* What is kept begins behind the oldest change, of any table; a day is sure. */
static int check_kept(struct watching *w, struct pg_session *session)
{
	const uint64_t big = __builtin_bswap64(w->after);
	const struct pg_value value = { .bytes = &big, .len = 8, .oid = INT8_OID };
	const struct pg_result *result;
	int r = pg_do(w->call, session,
		      "SELECT coalesce((SELECT last FROM cell.pruned), 0) > $1", &value, 1, &result);

	if (!r && pg_integer(result, 0, 0))
		return cell_refuse(w->call, CELL_OUT_OF_RANGE,
				   "changes of '%s' after %" PRIu64 " are no longer kept",
				   w->table->name, w->after);
	return r ? r
		 : restored_check(w->call, session, &w->postgres->catalog.restored, w->after);
}

/* Whether it is still the database that the point is of. */
static int check_place(struct watching *w, struct pg_session *session)
{
	int r = catalog_make(w->call, w->postgres, session);

	if (r || w->looks == w->postgres->catalog.looks)
		return r;
	w->looks = w->postgres->catalog.looks;
	return check_kept(w, session);
}

/* Another node may have changed or renamed the table, so ask the server. */
static int check_declared(struct watching *w, struct pg_session *session)
{
	const char *name = w->is_cache ? w->table->now->schema->told->name : w->table->name;
	struct catalog_now now;
	int r = catalog_now(w->call, session, w->table->store, name, &now);

	if (r || memcmp(now.digest, w->table->now->schema->digest, 32) == 0)
		return r;
	catalog_forget(w->postgres, w->table->store, name);
	return cell_refuse(w->call, CELL_ABORTED, "the table has changed");
}

/* Replace the JSON of a trigger's line by the row. The server reads it into the columns. */
static int row_from_json(struct watching *w, struct pg_session *session,
			 const uint8_t **bytes, size_t *len)
{
	const struct pg_value json = { .bytes = *bytes, .len = *len, .oid = TEXT_OID };
	struct strbuf sql = strbuf_new(cell_arena(w->call));
	const struct view *view = w->table->now;
	const struct pg_result *result;
	struct value *values;

	if (!*len)
		return 0;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		strbuf_put(&sql, "%s %s", i ? "," : "SELECT", view->columns[i].quoted);
	strbuf_put(&sql, " FROM json_populate_record(NULL::%s, $1::json)", view->relation);
	if (!strbuf_text(&sql))
		return no_memory(cell_error_slot(w->call), "a change");
	return pg_do(w->call, session, sql.text, &json, 1, &result)
		       ?: rows_check(w->call, view, result, 0)
		       ?: rows_values(w->call, w->postgres, view, result, 0, 0, &values)
		       ?: rows_encode(w->call, view, values, bytes, len);
}

/* A line of cell.changes, copied into the call. */
struct line {
	uint64_t at;
	bool is_json;
	const char *name;
	struct table_change change;
};

static bool line_copy(struct cell_arena *arena, const struct pg_result *result, size_t row,
		      struct line *ret)
{
	struct table_change *change = &ret->change;
	const uint8_t *before = pg_cell(result, row, 1, &change->n_before);
	const uint8_t *after = pg_cell(result, row, 2, &change->n_row);

	ret->at = (uint64_t)pg_integer(result, row, 0);
	ret->name = cell_arena_strdup(arena, pg_text(result, row, 3));
	ret->is_json = pg_integer(result, row, 4);
	change->n_before = before ? change->n_before : 0;
	change->n_row = after ? change->n_row : 0;
	change->before = arena_copy(arena, before, change->n_before);
	change->row = arena_copy(arena, after, change->n_row);
	return ret->name && change->before && change->row;
}

static int side_read(struct watching *w, struct pg_session *session, const struct line *line,
		     const uint8_t **bytes, size_t *len)
{
	return line->is_json ? row_from_json(w, session, bytes, len)
			     : rows_from_log(w->call, w->postgres, w->table->now, line->name,
					     *bytes, *len, bytes, len);
}

/* The N LINES of one commit. A large one takes several items. */
static int send_commit(struct watching *w, struct pg_session *session,
		       const struct line *lines, size_t n)
{
	struct table_change changes[ITEM_CHANGES];
	struct table_changes item = { .at = lines->at, .changes = changes };
	struct cell_arena_mark mark = cell_mark(w->call);
	size_t bytes = 0;
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		struct table_change *to = &changes[item.n_changes++];

		*to = lines[i].change;
		r = side_read(w, session, &lines[i], &to->before, &to->n_before)
			    ?: side_read(w, session, &lines[i], &to->row, &to->n_row);
		bytes += to->n_before + to->n_row;
		if (r || (i + 1 < n && item.n_changes < ITEM_CHANGES && bytes < ITEM_BYTES))
			continue;
		r = table_changes_send(w->out, &item);
		item.n_changes = bytes = 0;
		cell_rewind(w->call, mark);
	}
	return r;
}

/* The commits of RESULT; the last one may go on in the next result. */
static int send_changes(struct watching *w, struct pg_session *session,
			const struct pg_result *result, bool is_last)
{
	size_t n = pg_rows(result), end;
	struct line *lines = cell_arena_calloc(cell_arena(w->call), n + 1, sizeof *lines);
	int r = 0;

	for (size_t i = 0; i < n; i++)
		if (!lines || !line_copy(cell_arena(w->call), result, i, &lines[i]))
			return no_memory(cell_error_slot(w->call), "%zu changes", n);
	for (size_t first = 0; !r && first < n; first = end) {
		for (end = first; end < n && lines[end].at == lines[first].at; end++)
			;
		if (end == n && !is_last)
			break; /* it comes again, whole */
		r = send_commit(w, session, lines + first, end - first);
		if (!r)
			w->after = lines[first].at;
	}
	return r;
}

/* All that there is now. */
static int catch_up(struct watching *w)
{
	struct cell_arena_mark mark = cell_mark(w->call);
	struct pg_session *session;
	size_t limit = BATCH_CHANGES, used, n;
	uint64_t decided = 0;
	int r = pg_take(w->call, w->postgres->pg, true, &session);

	if (r)
		return r;
	r = check_place(w, session);
	if (!r && w->is_reader)
		r = check_declared(w, session) ?: horizon(w, session, &decided);
	while (!r) {
		const struct pg_result *result;
		const uint64_t after = __builtin_bswap64(w->after), big = __builtin_bswap64(limit);
		const uint64_t base = __builtin_bswap64(w->postgres->catalog.restored.base);
		const uint64_t version = __builtin_bswap64(w->table->view->schema->version);
		const struct pg_value values[] = {
			{ .bytes = w->table->store,
			  .len = strlen(w->table->store),
			  .oid = TEXT_OID },
			{ .bytes = w->table->name,
			  .len = strlen(w->table->name),
			  .oid = TEXT_OID },
			{ .bytes = &version, .len = 8, .oid = INT8_OID },
			{ .bytes = &after, .len = 8, .oid = INT8_OID },
			{ .bytes = &big, .len = 8, .oid = INT8_OID },
			{ .bytes = &base, .len = 8, .oid = INT8_OID },
		};
		uint64_t before = w->after;

		/* The table may be renamed while it is watched. */
		r = pg_do(
			w->call, session,
			"SELECT at, before, after, name, n < 0 FROM cell.changes WHERE store = $1 "
			"AND name = (" CATALOG_NAME_NOW ") "
			"AND at > $4 AND at < pg_snapshot_xmin(pg_current_snapshot())::text::bigint + $6 "
			"ORDER BY at, n LIMIT $5",
			values, 6, &result);
		used = limit;
		n = r ? 0 : pg_rows(result);
		r = r ? r : send_changes(w, session, result, n < used);
		cell_rewind(w->call, mark);
		/* One commit has more rows than that. */
		if (w->after == before)
			limit *= 2;
		if (n < used)
			break;
	}
	/* Else the reader of a quiet table would be a day behind after a day. */
	if (!r && decided > w->after)
		w->after = decided;
	pg_give(session);
	return r;
}

static int watch_from(struct watching *w, const struct table_watch_request *in,
		      struct pg_session *session)
{
	w->looks = w->postgres->catalog.looks;
	if (in->has_after) {
		w->after = in->after;
		return check_kept(w, session);
	}
	return horizon(w, session, &w->after);
}

static int watch_on(struct watching *w, bool tells_point)
{
	struct watcher watcher = { 0 };
	struct cell_arena_mark mark;
	int r = tells_point ? table_changes_send(w->out, &(struct table_changes){ .at = w->after }) : 0;

	watchers_add(&w->postgres->watchers, &watcher);
	while (!r) {
		r = catch_up(w);
		if (r)
			break;
		mark = cell_mark(w->call);
		/* A named reader never leaves, so no drain waits for it. */
		if (w->is_reader)
			cell_idle_begin(w->call);
		r = cell_event_wait(cell_within_ms(w->call, LOOK_MS), &watcher.event);
		if (w->is_reader)
			cell_idle_end(w->call);
		if (r == CELL_DEADLINE_EXCEEDED && cell_call_left_ns(w->call) > 0)
			r = 0;
		cell_rewind(w->call, mark);
	}
	watchers_remove(&w->postgres->watchers, &watcher);
	return r;
}

int tables_watch(struct cell_call *call, void *self, const struct table_watch_request *in,
		 struct table_changes_sink *out)
{
	struct postgres *postgres = self;
	struct catalog_table table;
	struct watching w = { .call = call, .postgres = postgres, .out = out, .table = &table };
	struct pg_session *session;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	r = catalog_enter(call, postgres, session, in->table, &table);
	if (!r) {
		w.is_cache = cell_call_value(call, CELL_MEMOIZED_WATCH) != NULL;
		w.is_reader = w.is_cache ||
			      grant_of(table.now->schema->told, cell_call_peer(call)->cell);
		r = watch_from(&w, in, session);
		pg_give(session);
		session = NULL;
		r = r ? r : watch_on(&w, !in->has_after);
		catalog_leave(&table);
	}
	pg_give(session);
	return r;
}

/* ---- Readers.Look ---- */

/* A table that was dropped and made again has another oid. A migration may rewrite rows. */
static int look_at(struct watching *w, struct pg_session *session, uint64_t after,
		   struct reader_looked *out)
{
	const struct view *now = w->table->now;
	const uint64_t big = __builtin_bswap64(after);
	const struct pg_value values[] = { pg_text_value(w->table->store),
					   pg_text_value(w->table->name),
					   { .bytes = &big, .len = 8, .oid = INT8_OID },
					   pg_text_value(now->relation) };
	const struct pg_result *result;
	int r = check_declared(w, session)
			?: horizon(w, session, &w->after)
			?: pg_do(w->call, session,
				 "SELECT coalesce(to_regclass($4)::oid::bigint, 0), max(at), "
				 "count(*), coalesce((SELECT last FROM cell.pruned), 0) "
				 "FROM cell.changes WHERE store = $1 AND name = $2 AND "
				 "at = (SELECT max(at) FROM cell.changes WHERE store = $1 AND "
				 "name = $2 AND at > $3)",
				 values, 4, &result);

	if (r)
		return r;
	*out = (struct reader_looked){
		.table = message_clone(cell_arena(w->call), &table_table_type,
				       now->schema->told),
		.history = ((uint64_t)pg_integer(result, 0, 0) ^ now->schema->version) ?: 1,
		.now = w->after,
		.last = (uint64_t)pg_integer(result, 0, 1),
		.changes = (uint64_t)pg_integer(result, 0, 2),
		.is_unordered = true,
		.pruned = (uint64_t)pg_integer(result, 0, 3),
	};
	/* Somebody waits for these changes, and a trigger wakes no watcher. */
	if (out->last)
		watchers_wake(&w->postgres->watchers);
	return out->table ? 0 : no_memory(cell_error_slot(w->call), "a table");
}

static int look_once(struct cell_call *call, struct postgres *postgres,
		     const struct reader_look_request *in, struct reader_looked *out)
{
	struct catalog_table table = { 0 };
	struct watching w = { .call = call, .postgres = postgres, .table = &table };
	struct pg_session *session = NULL;
	int r = pg_take(call, postgres->pg, false, &session)
			?: catalog_enter(call, postgres, session, in->table, &table)
			?: look_at(&w, session, in->has_after ? in->after : INT64_MAX, out);

	catalog_leave(&table);
	pg_give(session);
	return r;
}

static int look(struct cell_call *call, void *self, const struct reader_look_request *in,
		struct reader_looked *out)
{
	int r = look_once(call, self, in, out);

	return r == CELL_ABORTED ? look_once(call, self, in, out) : r;
}

const struct reader_readers_handlers postgres_readers = { .look = look };
