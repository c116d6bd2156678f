/*
 * Changes: cell.changes has a line for each row that was written through the cell, under the
 * number of its transaction.
 *
 * Numbers are given at the first write and not in the order of commits, so a watcher only
 * reads those below the oldest transaction that is still under way: all of them are decided,
 * and none will come in between. A transaction that stays open for long holds watchers back,
 * and loses them nothing. One in another database of the server does not count: it cannot
 * write here.
 *
 * Commits say nothing to PostgreSQL (NOTIFY makes all that commit wait for each other, and
 * may not be in a prepared one): the cell sends one NOTIFY for all that it has committed
 * since the last, for the watchers of other instances.
 */
#include "watch.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/driver/sql.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/table/personal.h>
#include <reader.cell.h>

#define LISTEN_MS     500
#define AGAIN_MS      200

void watch_changed(struct postgres *postgres)
{
	postgres->has_changed = true;
	watchers_wake(&postgres->driver.watchers);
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
			watchers_wake(&postgres->driver.watchers);
		if (!r && postgres->has_changed) {
			postgres->has_changed = false;
			r = pg_do(call, session, "NOTIFY cell_changes", NULL, 0, NULL);
		}
	}
	return r;
}

void watch_listen(struct cell_call *call, void *self)
{
	struct postgres *postgres = self;

	/* Draining does not wait for this one, which never ends. */
	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct pg_session *session;

		/* Only when somebody watches is a connection spent on it. */
		if (!postgres->driver.watchers.n &&
		    cell_event_wait(call, &postgres->driver.watched))
			break;
		if (postgres->driver.watchers.n &&
		    pg_take(call, postgres->pg, true, &session) == 0) {
			(void)listen_on(call, postgres, session);
			pg_give(session);
		}
		if (cell_sleep_ms(call, AGAIN_MS))
			break;
	}
	cell_idle_end(call);
}

/* ---- the log ---- */

int postgres_prune(struct driver_session *s)
{
	struct catalog *catalog = &postgres_of(s)->catalog;

	if (!catalog->is_made)
		return 0;
	/* A dump may have been restored in its place, which no connection notices. */
	catalog->is_made = false;
	pg_add(s->connection,
	       "DELETE FROM cell.commits WHERE made < now() - interval '1 hour'", NULL, 0);
	pg_add(s->connection,
	       "WITH gone AS (DELETE FROM cell.changes WHERE made < now() - interval '1 day' RETURNING at) "
	       "INSERT INTO cell.pruned (last) SELECT max(at) FROM gone HAVING count(*) > 0 "
	       "ON CONFLICT ((true)) DO UPDATE SET last = greatest(cell.pruned.last, EXCLUDED.last)",
	       NULL, 0);
	return pg_run(s->call, s->connection, NULL);
}

#define BOUNDS(oldest)                                                                       \
	"SELECT " oldest "::text::bigint - 1, (SELECT last FROM cell.pruned) "               \
	"FROM pg_current_snapshot() AS now"
#define OLDEST_OF_ALL "pg_snapshot_xmin(now)"
/* The snapshots of a standby list no transactions. */
#define OLDEST_HERE                                                                          \
	"CASE WHEN pg_is_in_recovery() THEN " OLDEST_OF_ALL " ELSE coalesce(("               \
	"SELECT id FROM pg_snapshot_xip(now) AS id WHERE id::xid NOT IN ("                   \
	"SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL "            \
	"AND datname <> current_database() UNION ALL "                                       \
	"SELECT transaction FROM pg_prepared_xacts WHERE database <> current_database()) "   \
	"ORDER BY id LIMIT 1), pg_snapshot_xmax(now)) END"

/*
 * "Now" is the newest transaction up to which all of this database are decided. A later look
 * may find less, if another database's transaction ends during it. So the session keeps it.
 */
int postgres_log_bounds(struct driver_session *s, const struct driver_view *,
			uint64_t *ret_now, uint64_t *ret_pruned)
{
	const struct pg_result *result;
	int r = pg_do(s->call, s->connection, BOUNDS(OLDEST_HERE), NULL, 0, &result);

	if (r == CELL_PERMISSION_DENIED)
		r = pg_do(s->call, s->connection, BOUNDS(OLDEST_OF_ALL), NULL, 0, &result);
	if (r)
		return r;
	*ret_now = postgres_of(s)->catalog.restored.base + (uint64_t)pg_integer(result, 0, 0);
	*ret_pruned = (uint64_t)pg_integer(result, 0, 1);
	if (*ret_now > s->log_now)
		s->log_now = *ret_now;
	return 0;
}

int postgres_log_check(struct driver_session *s, uint64_t after, uint64_t *memo)
{
	const struct catalog *catalog = &postgres_of(s)->catalog;

	if (*memo == catalog->looks)
		return 0;
	*memo = catalog->looks;
	return restored_check(s->call, s->connection, &catalog->restored, after);
}

/* The JSON in $1, with the present names of columns that were renamed or marked since. */
static void renamed_put(struct strbuf *sql, const struct driver_view *view)
{
	strbuf_put(sql, "SELECT json_object_agg(CASE WHEN false THEN key");
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct table_column *column = view->schema->columns[i].told;

		if (*column->renamed_from || personal_is_member(view->schema->told, column->name))
			strbuf_put(sql,
				   " WHEN key IN ('%s', '%s') OR "
				   "starts_with(key, 'cell__clear_%u_') THEN '%s'",
				   column->name, column->renamed_from, column->number,
				   view->columns[i].name);
	}
	strbuf_put(sql, " ELSE key END, value) AS cell__json FROM json_each($1::json)");
}

/* The line has a column that the table lacks, and lacks one: it may have got another name. */
#define LOGGED_KEYS  "SELECT json_object_keys(cell__json)"
#define PRESENT_KEYS "SELECT json_object_keys(to_json(cell__row))"
#define IS_AMBIGUOUS \
	"EXISTS (" LOGGED_KEYS " EXCEPT " PRESENT_KEYS ") AND " \
	"EXISTS (" PRESENT_KEYS " EXCEPT " LOGGED_KEYS ")"

/* Replace the JSON of a trigger's line by the row. The server reads it into the columns. */
static int row_from_json(struct driver_session *s, const struct driver_view *view,
			 struct cell_bytes *row)
{
	const struct pg_value json = { .bytes = row->at, .len = row->len, .oid = TEXT_OID };
	const struct driver_env env = driver_env_of(s->call, s->driver);
	struct strbuf sql = strbuf_new(env.arena);
	const struct pg_result *result;
	struct value *values;
	int r;

	if (!row->len)
		return 0;
	strbuf_put(&sql, "SELECT " IS_AMBIGUOUS);
	sql_put_columns(&sql, view);
	strbuf_put(&sql, " FROM (");
	renamed_put(&sql, view);
	strbuf_put(&sql, ") cell__line, json_populate_record(NULL::%s, cell__json) cell__row",
		   view->relation);
	if (!strbuf_text(&sql))
		return no_memory(env.err, "a change");
	r = pg_do(s->call, s->connection, sql.text, &json, 1, &result);
	if (r)
		return r;
	if (pg_integer(result, 0, 0))
		return cell_refuse(s->call, CELL_OUT_OF_RANGE,
				   "older changes of '%s' have other columns: "
				   "read the table again, and watch from there",
				   view->name);
	r = rows_check(s->call, view, result, 1)
		    ?: rows_values(s->call, view, result, 0, 1, &values);
	if (r)
		return r;
	return driver_row_encode_exact(&env, view, values, row);
}

int postgres_log_decode(struct driver_session *s, const struct driver_view *view,
			struct driver_logged *change)
{
	return row_from_json(s, view, &change->before)
		       ?: row_from_json(s, view, &change->after);
}

static struct cell_bytes side_copy(struct cell_arena *arena, const struct pg_result *result,
				   size_t row, size_t column)
{
	size_t len = 0;
	const uint8_t *bytes = pg_cell(result, row, column, &len);

	if (!bytes)
		len = 0;
	return (struct cell_bytes){ .at = arena_copy(arena, bytes, len), .len = len };
}

/* The table may be renamed or moved while it is watched, so its version gives its name. */
static const char changes_text[] =
	"SELECT at, before, after, name, n < 0, store FROM cell.changes "
	"WHERE (store, name) = (SELECT store, name FROM cell.versions WHERE version = $3 "
	"ORDER BY store = $1 DESC, name = $2 DESC LIMIT 1) "
	"AND at > $4 AND at <= $6 ORDER BY at, n LIMIT $5";

int postgres_log_read(struct driver_session *s, const struct driver_view *view,
		      uint64_t after, size_t limit, struct driver_logged **ret, size_t *ret_n)
{
	const uint64_t from = __builtin_bswap64(after), most = __builtin_bswap64(limit);
	const uint64_t now = __builtin_bswap64(s->log_now);
	const uint64_t version = __builtin_bswap64(view->schema->version);
	const struct pg_value values[] = {
		pg_text_value(view->store),
		pg_text_value(view->name),
		{ .bytes = &version, .len = 8, .oid = INT8_OID },
		{ .bytes = &from, .len = 8, .oid = INT8_OID },
		{ .bytes = &most, .len = 8, .oid = INT8_OID },
		{ .bytes = &now, .len = 8, .oid = INT8_OID },
	};
	struct cell_arena *arena = cell_arena(s->call);
	const struct pg_result *result;
	struct driver_logged *all;
	int r = pg_do(s->call, s->connection, changes_text, values, 6, &result);

	if (r)
		return r;
	all = cell_arena_calloc(arena, pg_rows(result) + 1, sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(s->call), "%zu changes", pg_rows(result));
	for (size_t i = 0; i < pg_rows(result); i++) {
		all[i] = (struct driver_logged){
			.at = (uint64_t)pg_integer(result, i, 0),
			.before = side_copy(arena, result, i, 1),
			.after = side_copy(arena, result, i, 2),
			.store = cell_arena_strdup(arena, pg_text(result, i, 5)),
			.name = cell_arena_strdup(arena, pg_text(result, i, 3)),
			.is_native = pg_integer(result, i, 4),
		};
		if (!all[i].before.at || !all[i].after.at || !all[i].store || !all[i].name)
			return no_memory(cell_error_slot(s->call), "%zu changes", i);
	}
	*ret = all;
	*ret_n = pg_rows(result);
	return 0;
}

/* A table that was dropped and made again has another oid. A migration may rewrite rows. */
int postgres_log_look(struct driver_session *s, const struct driver_view *view,
		      uint64_t after, struct reader_looked *out)
{
	const uint64_t big = __builtin_bswap64(after);
	const struct pg_value values[] = { pg_text_value(view->store),
					   pg_text_value(view->name),
					   { .bytes = &big, .len = 8, .oid = INT8_OID },
					   pg_text_value(view->relation) };
	const struct pg_result *result;
	int r = pg_do(s->call, s->connection,
		      "SELECT coalesce(to_regclass($4)::oid::bigint, 0), max(at), count(*) "
		      "FROM cell.changes WHERE store = $1 AND name = $2 AND "
		      "at = (SELECT max(at) FROM cell.changes WHERE store = $1 AND "
		      "name = $2 AND at > $3)",
		      values, 4, &result);

	if (r)
		return r;
	out->history = ((uint64_t)pg_integer(result, 0, 0) ^ view->schema->version) ?: 1;
	out->last = (uint64_t)pg_integer(result, 0, 1);
	out->changes = (uint64_t)pg_integer(result, 0, 2);
	out->is_unordered = true;
	return 0;
}
