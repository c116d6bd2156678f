/* sqlite: typed tables in SQLite files, and the macros that make them. See cell-sqlite(8). */
#include "sqlite.h"

#include "file/origin.h"

#include <cell/internal/state.h>
#include <cell/internal/table/rules.h>
#include <database.cell.h>

/* For the caches and sorts of all connections. */
#define HEAP_SOFT_BYTES (128 << 20)
#define HEAP_HARD_BYTES (512 << 20)

static const char *trouble(struct cell_call *call, struct driver *driver)
{
	return stores_trouble(stores_of(driver), call);
}

static int status(struct cell_call *call, struct driver *, struct database_status_report *out)
{
	const struct database_fact version = { .name = "version",
					       .value = sqlite3_libversion() };

	return cell_append(call, out->n_facts, out->facts, version);
}

static const struct driver_ops ops = {
	.has_one_writer = true,
	.is_local = true,
	.list = sqlite_list,
	.bind = sqlite_bind,
	.get = sqlite_get,
	.scan = sqlite_scan,
	.count = sqlite_count,
	.commit = sqlite_commit,
	.replied = sqlite_replied,
	.next = sqlite_next,
	.raise = sqlite_raise,
	.log_bounds = sqlite_log_bounds,
	.log_read = sqlite_log_read,
	.log_look = sqlite_log_look,
	.prune = sqlite_prune,
	.expiry_start = sqlite_expiry_start,
	.trouble = trouble,
	.status = status,
	.provision = &sqlite_provision,
	.external = &sqlite_external,
	.macros = sqlite_macros,
};

static int run(struct sqlite *sqlite)
{
	struct cell_call *call = sqlite->driver.call;
	const char *folder = cell_state_folder();
	int r;

	if (!folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no state folder: CELL_STATEDIR is not set");
	/* Large sorts need a disk, and the sandbox has its /tmp in memory. */
	(void)setenv("SQLITE_TMPDIR", folder, true);
	(void)sqlite3_hard_heap_limit64(HEAP_HARD_BYTES);
	(void)sqlite3_soft_heap_limit64(HEAP_SOFT_BYTES);
	if (origin_init() != SQLITE_OK)
		return cell_refuse(call, CELL_INTERNAL, "SQLite could not be set up");
	r = stores_init(&sqlite->stores, call, folder);
	if (r)
		return r;
	/* The files may come from an earlier release. */
	if (!list_is_empty(&sqlite->stores.all))
		rules_note_tables(call);
	return sqlite_serve(sqlite) ?: driver_run(&sqlite->driver);
}

int main(void)
{
	struct sqlite sqlite = {
		.driver = { .provider = sqlite_provider,
			    .ops = &ops,
			    .call = cell_open("sqlite") },
	};
	int r = cell_exit(sqlite.driver.call, run(&sqlite));

	driver_deinit(&sqlite.driver);
	stores_deinit(&sqlite.stores);
	return r;
}
