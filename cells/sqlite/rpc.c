/* The services that the shared driver code does not serve. */
#include "sqlite.h"

#include "file/session.h"
#include "rpc/query.h"

#include <cell/internal/checks.h>
#include <cell/internal/erase.h>
#include <cell/internal/table/rules.h>
#include <sqlite.cell.h>

static int check_owner(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner manages the files");
}

static int files(struct cell_call *call, void *self, struct sqlite_file_list *out)
{
	struct stores *stores = stores_of(self);
	int r = check_owner(call) ?: stores_scan(stores, call);

	out->folder = stores->public_folder;
	stores_each(store, stores) {
		struct sqlite_file file = { .store = store->name };

		if (r || !*store->path)
			continue;
		file.path = cell_arena_printf(cell_arena(call), "%s%s", out->folder,
					      store->path + strlen(stores->folder));
		if (!file.path)
			return no_memory(cell_error_slot(call), "a path");
		r = cell_append(call, out->n_files, out->files, file);
	}
	/* One may just have been adopted. */
	if (out->n_files)
		rules_note_tables(call);
	return r;
}

static int store_delete(struct cell_call *call, struct driver *driver, struct store *store)
{
	int r = task_lock_take(&store->lock, call);

	if (r)
		return r;
	r = store_drop(store, call);
	driver_forget(driver, NULL, NULL);
	store_unlock(store);
	return r;
}

static int drop(struct cell_call *call, void *self, const struct sqlite_drop_request *in)
{
	struct store *store = store_find(stores_of(self), in->store);
	int r = check_owner(call);

	if (r)
		return r;
	if (!store || !*store->path)
		return cell_refuse(call, CELL_NOT_FOUND, "store '%.63s' has no file",
				   in->store);
	return store_delete(call, self, store);
}

static int tables_list(struct driver_session *s, const struct store *store,
		       struct driver_record **ret, size_t *ret_n)
{
	return driver_list(s,
			   &(struct driver_filter){ .store = store->name,
						    .only_current = true },
			   ret, ret_n);
}

static int store_erase(struct driver_session *s, struct store *store, bool only_lists,
		       struct ops_erased *out)
{
	const char *reason = NULL;
	struct driver_record *tables;
	size_t n;
	int r = tables_list(s, store, &tables, &n);

	if (r)
		return r;
	for (size_t i = 0; i < n; i++)
		if (tables[i].table->shared)
			reason = "all programs share a table in it";
	if (store->claim)
		reason = "another application owns its tables";
	if (*store->heir)
		reason = "its tables are moving to another store";
	r = erased_add(s->call, out,
		       cell_arena_printf(cell_arena(s->call), "SQLite file %s%s", store->name,
					 strrchr(store->path, '/') ?: ""),
		       reason);
	if (r || reason || only_lists)
		return r;
	return store_delete(s->call, s->driver, store);
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	cell_cleanup(driver_close) struct driver_session s = { .call = call, .driver = self };
	int r = erasure_check(call) ?: driver_open(&s);

	stores_each(store, stores_of(self))
		if (!r && *store->path && erasure_has(in, store->name))
			r = store_erase(&s, store, in->only_lists, out);
	return r;
}

/* The file is asked, as no program may have declared the tables of an adopted one yet. */
static int store_report(struct driver_session *s, struct store *store, struct checks *checks)
{
	/* Fencing tokens only guard the other tables. */
	static const char list[] =
		"SELECT replace(name, '\"', '\"\"') FROM sqlite_schema WHERE type = 'table' "
		"AND rootpage AND name NOT GLOB '_cell_*' AND name NOT GLOB 'sqlite_*' "
		"AND name != 'cell_fence' ORDER BY name GLOB 'cell_*', name";
	struct db_result tables, any = { 0 };
	const char *name = NULL, *store_name = checks_text(checks, "%s", store->name);
	int r = session_select(s, store, list, DB_NO_ARGS, &tables);

	for (size_t i = 0; !r && !any.n && i < tables.n; i++) {
		name = checks_text(checks, "%.*s", (int)tables.rows[i]->n_bytes,
				   (const char *)tables.rows[i]->bytes);
		r = session_select(s, store,
				   checks_text(checks, "SELECT 1 FROM \"%s\" LIMIT 1", name),
				   DB_NO_ARGS, &any);
	}
	if (r || !any.n)
		return r;
	checks_fail(
		checks, "copies",
		checks_text(checks, "the SQLite table %s/%s has rows that no other node has",
			    store_name, name),
		"declare the program's tables as db::table(replicate = \"raft\"), and follow \"Changing the engine\" in db-engines(7)");
	/* `cell deploy` finds the file by this. */
	return cell_append(s->call, checks->out->n_resources, checks->out->resources,
			   ((struct ops_resource){
				   .check = "copies", .name = store_name, .is_here = true }));
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	cell_cleanup(driver_close) struct driver_session s = { .call = call, .driver = self };
	struct checks checks;
	int r = checks_begin(&checks, call, out) ?: driver_open(&s);

	stores_each(store, stores_of(self))
		if (!r && *store->path)
			r = store_report(&s, store, &checks);
	return r ?: checks.err;
}

int sqlite_serve(struct sqlite *sqlite)
{
	static const struct sqlite_handlers own = { .files = files, .drop = drop };
	static const struct ops_eraser_handlers eraser = { .erase = erase };
	static const struct ops_checks_handlers checks = { .report = report };
	struct cell_call *call = sqlite->driver.call;
	int r = cell_serve(call, &sqlite_service, &own, sqlite);

	if (r)
		return r;
	return cell_serve(call, &query_queries_service, &sqlite_queries, sqlite)
		?: cell_serve(call, &ops_eraser_service, &eraser, sqlite)
		?: cell_serve(call, &ops_checks_service, &checks, sqlite);
}
