/* Passes over a table by ordinary commits: to delete expired rows, and to seal rows again. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/table/expiry.h>
#include <cell/internal/table/token.h>

#define RESEAL_BATCH 32

struct sweeping {
	struct cell_call *call;
	struct driver *driver;
	struct driver_scan scan;
	/* It may return AGAIN, to get the page as it is then. COARSE ends the pass. */
	int (*on_page)(struct sweeping *it, const struct driver_row *rows, size_t n);
	uint64_t n;
	struct cell_error failure; /* of a row that the pass has skipped */
};

enum { AGAIN = 1, COARSE };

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
	for (size_t i = 0; i < n && !unit_is_coarse(view, rows[i].values); i++) {
		struct value *key;

		r = driver_row_copy(&env, view, rows[i].values, &key)
			    ?: expiry_add(it->call, batch, view->schema, key);
		if (r)
			return r;
	}
	r = expiry_delete(it->call, batch);
	if (!r)
		it->n += batch->n - batch->n_kept;
	if (batch->failure.code)
		it->failure = batch->failure;
	if (batch->n_kept && clock_ms(CLOCK_MONOTONIC) >= it->driver->warn_at_ms) {
		cell_log(CELL_LOG_WARN, "expiry", "rows_kept", "table=%s reason=\"%s\"",
			 view->name, env.err->text);
		it->driver->warn_at_ms = clock_ms(CLOCK_MONOTONIC) + EXPIRY_REST_MS;
	}
	if (!r && batch->n < n)
		return COARSE;
	return r;
}

/* Delete expired rows from the time FIRST on. COARSE: it has stopped at UNIT_COARSE. */
static int rows_expire(struct cell_call *call, struct driver *driver,
		       const struct driver_view *view, int64_t first)
{
	const struct driver_env env = driver_env_of(call, driver);
	const struct time_range range = { .first = first,
					  .last = (int64_t)clock_us(CLOCK_REALTIME) };
	struct sweeping it = {
		.call = call,
		.driver = driver,
		.scan = { .view = view,
			  .key = &view->schema->keys[view->schema->expires],
			  .limit = EXPIRY_BATCH,
			  .only_expired = true },
		.on_page = page_delete,
	};
	int r = driver_scan_times(&env, &it.scan, range);

	/* Such an engine goes by its own clock. */
	if (driver->ops->has_filters)
		it.scan.n_to = 0;
	if (!r)
		r = sweep(&it);
	if (!r && it.failure.code)
		return cell_refuse(call, it.failure.code, "%s", it.failure.text);
	/* Many rows take several passes. */
	if (r == CELL_DEADLINE_EXCEEDED && it.n)
		return 0;
	return r;
}

/* The newest view of a table. Its expiry starts if IS_USED, or if a program has used it. */
static int view_take(struct cell_call *call, struct driver *driver,
		     const struct table_table_ref *ref, bool is_used,
		     struct driver_view **ret)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *known = NULL;
	struct driver_view *view;
	int r = driver_open(&s) ?: driver_view_find(&s, ref, &known);

	if (r)
		return r;
	view = known->now;
	if (view->expiry_waits && (is_used || view->has_program)) {
		r = driver->ops->expiry_start(&s, view);
		if (r)
			return r;
		view->expiry_waits = false;
	}
	*ret = driver_view_ref(view);
	return 0;
}

int driver_expiry_start(struct cell_call *call, struct driver *driver,
			const struct macro_declared *declared)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	DRIVER_VIEW *view = NULL;
	struct table_table_ref ref;
	int r = schema_new(&schema, declared->body, declared->n_body, cell_error_slot(call));

	if (r || !schema->expires)
		return r;
	ref = (struct table_table_ref){ .store = schema->told->store,
					.name = schema->told->name,
					.version = schema->version };
	/* After a failure, the program's first use of the table starts it. */
	(void)view_take(call, driver, &ref, true, &view);
	return 0;
}

static bool has_nanoseconds(struct cell_call *call, struct driver *driver,
			    const struct driver_view *view)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	bool has = false;

	if (driver_open(&s) == 0)
		(void)driver_has_times(&s, view, UNIT_FINE, &has);
	return has;
}

/* A pass does not find the rows that the engine hides. */
static int visible_check(struct cell_call *call, struct driver *driver,
			 const struct driver_view *view)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };

	if (!driver->ops->check_visible)
		return 0;
	return driver_open(&s) ?: driver_check_visible(&s, view);
}

/* Whether a row may expire before the second look of a quiet cell. */
static bool expires_soon(struct cell_call *call, struct driver *driver,
			 const struct driver_view *view)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	const int64_t now_us = (int64_t)clock_us(CLOCK_REALTIME);
	const struct time_range soon = {
		.first = now_us, .last = now_us + 2 * DRIVER_SLOW_MS * INT64_C(1000)
	};
	bool has = false;

	return driver_open(&s) || driver_has_times(&s, view, soon, &has) || has;
}

/* What a pass over all tables has found. */
struct findings {
	struct cell_error unit; /* rows have times in another unit */
	struct cell_error failure;
};

static void failure_note(struct cell_call *call, const struct table_table_ref *ref, int r,
			 struct findings *found)
{
	/* A table may be dropped during the pass. */
	if (r < 0 && r != CELL_NOT_FOUND && found && !found->failure.code)
		(void)cell_fail(&found->failure, r, EXPIRY_FAILURE_TEXT, ref->store,
				ref->name, cell_error(call)->text);
}

/* FOUND may be NULL. */
static void table_expire(struct cell_call *call, struct driver *driver, const char *store,
			 const char *name, bool is_used, struct findings *found)
{
	struct cell_arena *arena = cell_arena(call);
	const struct table_table_ref ref = { .store = cell_arena_strdup(arena, store),
					     .name = cell_arena_strdup(arena, name) };
	DRIVER_VIEW *view = NULL;
	int r;

	if (!ref.store || !ref.name)
		return;
	r = view_take(call, driver, &ref, is_used, &view);
	failure_note(call, &ref, r, found);
	if (r || !view->schema->expires || view->expiry_waits)
		return;
	if (found && driver->n_quiet_looks && expires_soon(call, driver, view))
		driver_hurry(driver);
	r = rows_expire(call, driver, view, 1);
	failure_note(call, &ref, r, found);
	if (found && r == COARSE)
		(void)unit_fail(&found->unit, view, UNIT_COARSE);
	/* Seconds with a fraction cannot even be read. Neither kind holds up the other rows.
	 */
	if (r == COARSE || r == CELL_DATA_LOSS || r == CELL_FAILED_PRECONDITION) {
		r = rows_expire(call, driver, view, UNIT_COARSE.last + 1);
		failure_note(call, &ref, r, found);
	} else if (found && has_nanoseconds(call, driver, view)) {
		(void)unit_fail(&found->unit, view, UNIT_FINE);
	}
	if (found)
		failure_note(call, &ref, visible_check(call, driver, view), found);
}

static bool query_names(struct cell_call *call, const char *text, const char *name)
{
	const struct sql_token *at =
		sql_tokens_in(SQL_SYNTAX_POSTGRES, text, cell_arena(call));

	for (; at && at->kind != SQL_END; at++)
		if (sql_token_is_name(at) && strcasecmp(at->text, name) == 0)
			return true;
	return false;
}

void driver_expire(struct cell_call *call, struct driver *driver, const char *text)
{
	const struct driver_view *view;

	/* After a start or a migration, not all tables are cached. */
	if (driver->swept != driver->n_forgets + 1)
		driver_expire_all(call, driver);
	for (size_t i = 0; (view = driver_expiring(driver, i)); i++)
		if (!text || strcasestr(text, view->name))
			table_expire(call, driver, view->store, view->name,
				     text && view->expiry_waits &&
					     query_names(call, text, view->name),
				     NULL);
}

/* Another node may have changed a table, or started its expiry. */
static void stale_forget(struct driver *driver, const struct driver_record *expiring,
			 size_t n)
{
	const struct driver_view *view;

	for (size_t i = 0; (view = driver_expiring(driver, i)); i++) {
		bool is_current = false;

		for (size_t k = 0; k < n; k++)
			is_current |= expiring[k].version == view->schema->version &&
				      expiring[k].expiry_waits == view->expiry_waits;
		if (!is_current)
			driver_forget(driver, NULL, NULL);
	}
}

void driver_expire_all(struct cell_call *call, struct driver *driver)
{
	const struct driver_filter filter = { .word = SCHEMA_EXPIRES, .only_current = true };
	struct driver_session s = { .call = call, .driver = driver, .is_passive = true };
	uint64_t n_forgets = driver->n_forgets;
	struct findings found = { 0 };
	struct driver_record *records = NULL;
	size_t n = 0;

	if (driver_open(&s) == 0 && driver_list(&s, &filter, &records, &n) == 0)
		stale_forget(driver, records, n);
	driver_close(&s);
	for (size_t i = 0; i < n && !cell_call_is_cancelled(call); i++)
		table_expire(call, driver, records[i].store, records[i].name, false, &found);
	/* Another caller has seen only its own tables. */
	if (cell_call_peer(call) != cell_call_peer(driver->call))
		return;
	driver->swept = n_forgets + 1;
	driver->n_failed_passes = found.failure.code ? driver->n_failed_passes + 1 : 0;
	driver->expiry_trouble = found.unit;
	if (driver->n_failed_passes >= EXPIRY_FAILED_PASSES_MAX)
		driver->expiry_trouble = found.failure;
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
