#include "claim.h"

#include "../sqlite.h"

#include <cell/internal/path.h>
#include <cell/internal/table/external.h>

static bool has_external(const struct store *store, const struct driver_provision *all,
			 size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (table_is_external(all[i].after->told) &&
		    store_keeps(store, all[i].after->told->store))
			return true;
	return store->claim != STORE_UNCLAIMED;
}

static int external_check(struct driver_provision *p, const struct store *store)
{
	if (!*store->path)
		return driver_provision_refuse(
			p, "", "table",
			"store '%s' has no file with external tables; `cell sqlite adopt %s FILE` "
			"gives it one",
			store->name, store->name);
	if (store->catalog.n)
		return driver_provision_refuse(
			p, "", "table",
			"Cell keeps table %s in the file of store '%s', so that has no external "
			"tables; give them a store of their own with shared = \"…\"",
			store->catalog.records[0].name, store->name);
	if (p->after->told->shared && store->claim == STORE_PRIVATE)
		return driver_provision_refuse(
			p, "", "table", "a shared table cannot view the file of program '%s'",
			store->name);
	return 0;
}

int claim_check(struct driver_provision *p, struct driver_provision *all, size_t n)
{
	const struct table_table *table = p->after->told;
	const struct store *store = store_find(stores_of(p->session->driver), table->store);

	if (table_is_external(table))
		return external_check(p, store);
	if (!has_external(store, all, n) || store->catalog.n || !*store->path)
		return 0;
	return driver_provision_refuse(
		p, "", "table",
		"store '%s' has external tables, and Cell adds nothing to their file; keep "
		"table %s in another store with shared = \"…\", or in db::",
		store->name, table->name);
}

int claim_store(struct store *store, struct cell_call *call, bool is_shared)
{
	const char *word = is_shared ? LAYOUT_SHARED : LAYOUT_PRIVATE;
	char path[PATH_MAX];
	int r;

	if (store->claim != STORE_UNCLAIMED)
		return 0;
	store_path(path, store, LAYOUT_EXTERNAL);
	r = path_write(path, word, strlen(word), cell_error_slot(call));
	if (r)
		return r;
	store->claim = is_shared ? STORE_SHARED : STORE_PRIVATE;
	store->is_foreign = true;
	return 0;
}
