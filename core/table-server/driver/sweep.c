/* Passes over a table by ordinary commits: to delete expired rows, and to seal rows again. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/table/expiry.h>

#define RESEAL_BATCH 32

struct sweeping {
	struct cell_call *call;
	struct driver *driver;
	struct driver_scan scan;
	/* It may return AGAIN, to get the page as it is then. */
	int (*on_page)(struct sweeping *it, const struct driver_row *rows, size_t n);
	uint64_t n;
};

enum { AGAIN = 1 };

static struct table_table_ref ref_of(const struct driver_view *view)
{
	return (struct table_table_ref){ .store = view->store,
					 .name = view->name,
					 .version = view->schema->version };
}

/* The session is closed before the commit, which needs one of its own. */
static int page_read(struct sweeping *it, struct reading_page *page)
{
	DRIVER_SESSION s = { .call = it->call, .driver = it->driver };

	return driver_open(&s) ?: driver_read(&s, &page->reading);
}

static int sweep(struct sweeping *it)
{
	struct cell_arena_mark mark = cell_mark(it->call);
	const struct driver_env env = driver_env_of(it->call, it->driver);

	for (;;) {
		struct reading_page page = { .reading = { .scan = &it->scan,
							  .on_row = reading_keep } };
		struct value *last = NULL;
		int r;

		cell_arena_init(&page.arena, 0);
		r = page_read(it, &page);
		if (!r && page.n)
			r = it->on_page(it, page.rows, page.n);
		if (!r && page.n == it->scan.limit) {
			cell_rewind(it->call, mark);
			r = driver_row_copy(&env, it->scan.view, page.rows[page.n - 1].values,
					    &last);
			it->scan.after = last;
		}
		cell_arena_deinit(&page.arena);
		if (r != AGAIN && !last)
			return r;
	}
}

/* ---- expiry ---- */

static int page_delete(struct sweeping *it, const struct driver_row *rows, size_t n)
{
	const struct driver_env env = driver_env_of(it->call, it->driver);
	struct expiry_batch *batch = cell_arena_calloc(env.arena, 1, sizeof *batch);
	const struct driver_view *view = it->scan.view;
	int r = 0;

	if (!batch)
		return no_memory(env.err, "expired rows");
	batch->table = ref_of(view);
	batch->commit = driver_on_commit;
	batch->self = it->driver;
	for (size_t i = 0; i < n; i++) {
		struct value *key;

		r = driver_row_copy(&env, view, rows[i].values, &key)
			    ?: expiry_add(it->call, batch, view->schema, key);
		if (r)
			return r;
	}
	r = expiry_delete(it->call, batch);
	if (batch->n_kept && clock_ms(CLOCK_MONOTONIC) >= it->driver->warn_at_ms) {
		cell_log(CELL_LOG_WARN, "expiry", "rows_kept", "table=%s reason=\"%s\"",
			 view->name, env.err->text);
		it->driver->warn_at_ms = clock_ms(CLOCK_MONOTONIC) + EXPIRY_REST_MS;
	}
	return r;
}

/* An engine without filters gets the times up to now as a range. */
static int expired_bound(const struct driver_env *env, struct driver_scan *scan)
{
	uint16_t column = scan->key->columns[0];
	enum value_kind kind = value_kind_of(scan->view->columns[column].told->type);
	struct value *from, *to;
	int r = driver_row_new(env, scan->view, &from)
			?: driver_row_new(env, scan->view, &to);

	if (r)
		return r;
	from[column] = (struct value){ .kind = kind, .integer = 1 };
	to[column] =
		(struct value){ .kind = kind, .integer = (int64_t)clock_us(CLOCK_REALTIME) };
	scan->from = from;
	scan->to = to;
	scan->n_from = scan->n_to = 1;
	return 0;
}

static void table_expire(struct cell_call *call, struct driver *driver, const char *store,
			 const char *name)
{
	const struct driver_env env = driver_env_of(call, driver);
	const struct table_table_ref ref = { .store = cell_arena_strdup(env.arena, store),
					     .name = cell_arena_strdup(env.arena, name) };
	struct sweeping it = { .call = call, .driver = driver, .on_page = page_delete };
	struct driver_session s = { .call = call, .driver = driver };
	DRIVER_VIEW *view = NULL;

	if (ref.store && ref.name && driver_open(&s) == 0)
		(void)driver_view_find(&s, &ref, &view);
	driver_close(&s);
	if (!view || !view->schema->expires)
		return;
	it.scan = (struct driver_scan){ .view = view,
					.key = &view->schema->keys[view->schema->expires],
					.limit = EXPIRY_BATCH,
					.only_expired = true };
	if (driver->ops->has_filters || expired_bound(&env, &it.scan) == 0)
		(void)sweep(&it);
}

void driver_expire(struct cell_call *call, struct driver *driver, const char *text)
{
	const struct driver_view *view;

	/* After a start or a migration, not all tables are cached. */
	if (driver->swept != driver->n_forgets + 1) {
		driver_expire_all(call, driver);
		return;
	}
	for (size_t i = 0; (view = driver_expiring(driver, i)); i++)
		if (!text || strcasestr(text, view->name))
			table_expire(call, driver, view->store, view->name);
}

void driver_expire_all(struct cell_call *call, struct driver *driver)
{
	const struct driver_filter filter = { .word = SCHEMA_EXPIRES, .only_current = true };
	struct driver_session s = { .call = call, .driver = driver, .is_passive = true };
	uint64_t n_forgets = driver->n_forgets;
	struct driver_record *records = NULL;
	size_t n = 0;

	if (driver_open(&s) == 0)
		(void)driver_list(&s, &filter, &records, &n);
	driver_close(&s);
	for (size_t i = 0; i < n; i++)
		table_expire(call, driver, records[i].store, records[i].name);
	/* Another caller has seen only its own tables. */
	if (cell_call_peer(call) == cell_call_peer(driver->call))
		driver->swept = n_forgets + 1;
}

/* ---- a new key ---- */

/* After a migration, rows that are read through the old view would never match. */
static int page_again(struct sweeping *it)
{
	DRIVER_SESSION s = { .call = it->call, .driver = it->driver };
	int r = driver_open(&s) ?: driver_check_current(&s, it->scan.view);

	return r ?: AGAIN;
}

static int page_rewrite(struct sweeping *it, const struct driver_row *rows, size_t n)
{
	const struct driver_env env = driver_env_of(it->call, it->driver);
	const struct table_table_ref ref = ref_of(it->scan.view);
	struct table_row_read reads[RESEAL_BATCH];
	struct table_write writes[RESEAL_BATCH];
	uint8_t id[DRIVER_ID_SIZE];
	const struct table_commit_request in = { .n_id = sizeof id,
						 .id = id,
						 .n_tables = 1,
						 .tables = &ref,
						 .n_reads = n,
						 .reads = reads,
						 .n_writes = n,
						 .writes = writes };
	struct table_committed committed;
	int r;

	randombytes_buf(id, sizeof id);
	for (size_t i = 0; i < n; i++) {
		struct cell_bytes row;

		r = driver_row_encode(&env, it->scan.view, rows[i].values, &row);
		if (r)
			return r;
		reads[i] = (struct table_row_read){ .n_key = row.len,
						    .key = row.at,
						    .version = rows[i].version };
		writes[i] = (struct table_write){ .kind = TABLE_WRITE_KIND_UPDATE,
						  .n_row = row.len,
						  .row = row.at };
	}
	r = driver_on_commit(it->call, it->driver, &in, &committed);
	if (r == CELL_ABORTED)
		return cell_sleep_ms(it->call, 1) ?: page_again(it);
	it->n += n;
	return r;
}

int driver_reseal(struct cell_call *call, struct driver *driver,
		  const struct driver_view *view, uint64_t *n)
{
	struct sweeping it = {
		.call = call,
		.driver = driver,
		.scan = { .view = view,
			  .key = &view->schema->keys[0],
			  .limit = RESEAL_BATCH },
		.on_page = page_rewrite,
	};
	int r = sweep(&it);

	*n += it.n;
	return r;
}
