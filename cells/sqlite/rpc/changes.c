/* Reads and prunes the change log, which commit.c writes. */
#include "../sqlite.h"

#include "../file/replies.h"
#include "../file/rows.h"
#include "../file/writer.h"

#include <cell/internal/clock.h>
#include <reader.cell.h>

/* Rows that one job deletes, so that commits need not wait long. */
#define PRUNE_ROWS 2000
#define PRUNE_MS   10000

static struct query_value point(uint64_t at)
{
	return db_int(at > INT64_MAX ? INT64_MAX : (int64_t)at);
}

int sqlite_log_bounds(struct driver_session *s, const struct driver_view *view,
		      uint64_t *ret_now, uint64_t *ret_pruned)
{
	struct db_result state;
	int r = session_select(s, rows_store(view),
			       "SELECT max(last), max(pruned) FROM _cell_state", DB_NO_ARGS,
			       &state);

	if (r)
		return r;
	*ret_now = (uint64_t)state.rows[0][0].integer;
	*ret_pruned = (uint64_t)state.rows[0][1].integer;
	return 0;
}

/* The table may be renamed while it is watched. */
static int log_select(struct driver_session *s, const struct driver_view *view,
		      uint64_t after, size_t limit, struct db_result *ret)
{
	if (view->is_external)
		return replies_select(
			rows_store(view), s->call,
			"SELECT at, NULL, new, '' FROM written WHERE version = ?1 AND at > ?2 ORDER BY at, n LIMIT ?3",
			DB_ARGS(db_int((int64_t)view->schema->version), point(after),
				point(limit)),
			ret);
	return session_select(
		s, rows_store(view),
		"SELECT at, old, new, replace(coalesce(former_name, name), '" OUTBOX_OUTSIDE
		"', '') FROM _cell_changes "
		"WHERE name = (SELECT name FROM _cell_tables WHERE version = ?1 ORDER BY name <> ?2) "
		"AND at > ?3 ORDER BY at, id LIMIT ?4",
		DB_ARGS(db_int((int64_t)view->schema->version), db_text(LAYOUT_NAME(view)),
			point(after), point(limit)),
		ret);
}

int sqlite_log_read(struct driver_session *s, const struct driver_view *view, uint64_t after,
		    size_t limit, struct driver_logged **ret, size_t *ret_n)
{
	struct db_result log;
	int r = log_select(s, view, after, limit, &log);

	if (r)
		return r;
	*ret = cell_arena_calloc(cell_arena(s->call), log.n + 1, sizeof **ret);
	if (!*ret)
		return no_memory(cell_error_slot(s->call), "%zu changes", log.n);
	for (size_t i = 0; i < log.n; i++) {
		struct driver_logged *it = &(*ret)[i];

		*it = (struct driver_logged){
			.at = (uint64_t)log.rows[i][0].integer,
			.before = db_bytes_of(log.rows[i][1]),
			.after = db_bytes_of(log.rows[i][2]),
			.store = view->store,
			.name = db_text_of(log.rows[i][3]),
		};
		if (strchr(it->name, '/'))
			it->store = rename_split(it->name, cell_arena(s->call), &it->name);
		if (!it->store)
			return no_memory(cell_error_slot(s->call), "a name");
	}
	*ret_n = log.n;
	return 0;
}

/* A table that was dropped and made again has another id in _cell_tables. */
int sqlite_log_look(struct driver_session *s, const struct driver_view *view, uint64_t after,
		    struct reader_looked *out)
{
	struct db_result found;
	int r = session_select(
		s, rows_store(view),
		"SELECT max(at), count(*), (SELECT identity FROM _cell_state), "
		"(SELECT id FROM _cell_tables WHERE name = ?1 AND is_current) "
		"FROM _cell_changes WHERE name = ?1 AND "
		"at = (SELECT max(at) FROM _cell_changes WHERE name = ?1 AND at > ?2)",
		DB_ARGS(db_text(LAYOUT_NAME(view)), point(after)), &found);

	if (r)
		return r;
	out->last = (uint64_t)found.rows[0][0].integer;
	out->changes = (uint64_t)found.rows[0][1].integer;
	out->history = (uint64_t)(found.rows[0][2].integer ^ found.rows[0][3].integer) ?: 1;
	return 0;
}

/* Only the oldest rows of each table are looked at. */
#define OLD_REPLIES                                                                          \
	"(SELECT at, made FROM _cell_replies ORDER BY at LIMIT ?1) WHERE made < ?2"
#define OLD_CHANGES                                                                          \
	"(SELECT id, at, made FROM _cell_changes ORDER BY id LIMIT ?1) WHERE made < ?3"

static int prune_some(struct db *db, void *userdata)
{
	const struct db_args *args = userdata;

	return db_run(db, "DELETE FROM _cell_replies WHERE at IN (SELECT at FROM " OLD_REPLIES ")", *args, NULL)
		?: db_run(db, "UPDATE _cell_state SET pruned = max(pruned, "
			  "(SELECT coalesce(max(at), 0) FROM " OLD_CHANGES "))", *args, NULL)
		?: db_run(db, "DELETE FROM _cell_changes WHERE id IN (SELECT id FROM " OLD_CHANGES ")", *args, NULL);
}

static int store_prune(struct driver_session *s, struct store *store)
{
	const int64_t now_s = (int64_t)clock_ms(CLOCK_REALTIME) / 1000;
	struct db_args args =
		DB_ARGS(db_int(PRUNE_ROWS), db_int(now_s - DRIVER_REPLIES_KEPT_S),
			db_int(now_s - DRIVER_CHANGES_KEPT_S));

	for (;;) {
		struct db_result old;
		int r = session_select(s, store,
				       "SELECT 1 FROM " OLD_REPLIES
				       " UNION SELECT 1 FROM " OLD_CHANGES,
				       args, &old);

		if (r || !old.n)
			return r;
		r = writer_run(s, store, prune_some, &args);
		if (r)
			return r;
	}
}

int sqlite_prune(struct driver_session *s)
{
	int r = 0;

	stores_each(store, stores_of(s->driver)) {
		struct driver_session one = { .call = cell_within_ms(s->call, PRUNE_MS),
					      .driver = s->driver };

		if (store->catalog.n)
			r = store_prune(&one, store) ?: r;
	}
	return r;
}
