/* Declarations come from memory, and rows from a worker. */
#include "../sqlite.h"

#include "../file/rows.h"
#include "../file/session.h"

#include <cell/internal/array.h>

static int load_once(struct store *store, struct cell_call *call)
{
	int r;

	if (store->inode || !*store->path || store->is_new)
		return 0;
	r = task_lock_take(&store->lock, call);
	if (r)
		return r;
	r = store_load(store, call);
	store_unlock(store);
	return r;
}

int sqlite_load(struct driver_session *s, struct store *store)
{
	int r = 0;

	while (!r && (r = load_once(store, s->call)) == -EBUSY)
		r = store_pause(store, s->call);
	return r;
}

static bool matches(const struct driver_record *record, const struct driver_filter *filter)
{
	return (record->is_current || !filter->only_current) &&
	       (!filter->name || strcmp(record->name, filter->name) == 0);
}

static int records_add(struct driver_session *s, const struct store *store,
		       const struct driver_filter *filter, struct driver_record **all,
		       size_t *n)
{
	const struct catalog *catalog =
		store->provisioner == s ? &store->staged : &store->catalog;
	struct cell_arena *arena = cell_arena(s->call);

	for (size_t i = 0; i < catalog->n; i++) {
		struct driver_record copy = catalog->records[i];

		if (!matches(&copy, filter))
			continue;
		copy.store = cell_arena_strdup(arena, copy.store);
		copy.name = cell_arena_strdup(arena, copy.name);
		copy.body.at = arena_copy(arena, copy.body.at, copy.body.len);
		if (!copy.store || !copy.name || !copy.body.at ||
		    !array_push(arena, *all, *n))
			return no_memory(cell_error_slot(s->call), "a list of tables");
		(*all)[*n - 1] = copy;
	}
	return 0;
}

int sqlite_list(struct driver_session *s, const struct driver_filter *filter,
		struct driver_record **ret, size_t *ret_n)
{
	*ret = NULL;
	*ret_n = 0;
	stores_each(store, stores_of(s->driver)) {
		int r;

		if (filter->store && !store_keeps(store, filter->store))
			continue;
		r = filter->store ? sqlite_load(s, store) : load_once(store, s->call);
		/* One bad file must not stop other stores. Health reports it. */
		if (r && !filter->store && !cell_call_is_cancelled(s->call))
			continue;
		if (!r)
			r = records_add(s, store, filter, ret, ret_n);
		if (r)
			return r;
	}
	return 0;
}

struct binder {
	struct store *store;
	struct driver_view *view;
};

static int view_bind(struct db *db, void *userdata)
{
	struct binder *binder = userdata;

	return rows_name(binder->view, db->env.err)
		       ?: rows_bind(db, binder->store, binder->view);
}

int sqlite_bind(struct driver_session *s, struct driver_view *view)
{
	struct binder binder = { .view = view };
	int r = store_add(stores_of(s->driver), s->call, view->store, &binder.store);

	if (!r && view->is_external)
		r = sqlite_load(s, binder.store);
	if (r)
		return r;
	if (view->is_external && !binder.store->is_foreign)
		return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
				   "store '%s' has no file with external tables",
				   view->store);
	return session_run(s, binder.store, view_bind, &binder);
}

struct getter {
	const struct driver_view *view;
	const struct schema_key *key;
	const struct value *values;
	struct driver_row *row;
};

static int get(struct db *db, void *userdata)
{
	struct getter *getter = userdata;

	return rows_get(db, getter->view, getter->key, getter->values, getter->row);
}

int sqlite_get(struct driver_session *s, const struct driver_view *view,
	       const struct schema_key *key, const struct value *values,
	       struct driver_row *ret)
{
	struct getter getter = { .view = view, .key = key, .values = values, .row = ret };

	return session_run(s, rows_store(view), get, &getter);
}

static int fetch(struct db *db, void *cursor)
{
	return rows_fetch(db, cursor);
}

static int batch_give(const struct rows_cursor *cursor, struct driver_sink *sink)
{
	size_t at = 0;
	int r;

	do {
		const size_t left = cursor->n - at;
		const size_t n = left < DRIVER_SCAN_SHORT ? left : DRIVER_SCAN_SHORT;

		r = sink->take(sink, n ? cursor->rows + at : NULL, n);
		at += n;
	} while (!r && at < cursor->n);
	return r;
}

/* The open statement keeps its snapshot. A slow client holds a connection, but no thread. */
int sqlite_scan(struct driver_session *s, const struct driver_scan *scan,
		struct driver_sink *sink)
{
	cell_cleanup(lease_give) struct lease lease = { 0 };
	/* Another application's file may lack a write-ahead log. Then it holds up writers. */
	struct rows_cursor cursor = { .scan = scan,
				      .reads_ahead = s->is_long && scan->view->is_external };
	int r = lease_take(&lease, s, rows_store(scan->view));

	while (!r && !cursor.is_done)
		r = lease_run(&lease, fetch, &cursor) ?: batch_give(&cursor, sink);
	rows_close(&cursor);
	return r;
}

struct counter {
	const struct driver_scan *scan;
	uint64_t *n;
};

static int count(struct db *db, void *userdata)
{
	struct counter *counter = userdata;

	return rows_count(db, counter->scan, counter->n);
}

int sqlite_count(struct driver_session *s, const struct driver_scan *scan, uint64_t *ret)
{
	return session_run(s, rows_store(scan->view), count,
			   &(struct counter){ .scan = scan, .n = ret });
}
