#include "move.h"

#include "../file/session.h"
#include "../layout.h"

#include <cell/internal/table/moving.h>
#include <cell/internal/table/rules.h>

static bool is_taken(const struct driver_provision *all, size_t n,
		     const struct table_table *table, const struct table_table *to)
{
	for (size_t i = 0; i < n; i++)
		if (rename_is_taken(all[i].declared, table, to, cell_arena(all->call)))
			return true;
	return false;
}

/* Sets *RET_IS_DUE if the store FROM has a table that ALL take to the store of TO. */
static int tables_check(struct driver_provision *all, size_t n, const char *from,
			const struct table_table *to, bool *ret_is_due)
{
	const struct driver_filter filter = { .store = from, .only_current = true };
	const char *staying = NULL;
	struct driver_record *records;
	size_t n_records;
	int r = driver_list(all->session, &filter, &records, &n_records);

	*ret_is_due = false;
	for (size_t i = 0; i < n_records; i++)
		if (is_taken(all, n, records[i].table, to))
			*ret_is_due = true;
		else
			staying = records[i].name;
	if (r || !*ret_is_due || !staying)
		return r;
	return cell_refuse(all->call, CELL_FAILED_PRECONDITION,
			   "SQLite moves only a whole file, and table %s/%s would stay", from,
			   staying);
}

/* A build or a start may have made a file for STORE, which has no table now. */
static int empty_file_drop(struct driver_session *s, struct store *store)
{
	struct db_result tables;
	int r;

	if (!*store->path)
		return 0;
	r = task_lock_take(&store->lock, s->call);
	if (r)
		return r;
	r = session_select(s, store,
			   "SELECT name FROM sqlite_schema WHERE type = 'table' "
			   "AND name NOT GLOB '_cell_*' AND name NOT GLOB 'sqlite_*'",
			   DB_NO_ARGS, &tables);
	if (!r && tables.n)
		r = cell_refuse(
			s->call, CELL_FAILED_PRECONDITION,
			"store %s has a file already, with the table %s; to give that file up: cell sqlite drop --force %s",
			store->name, db_text_of(tables.rows[0][0]), store->name);
	if (!r)
		r = store_drop(store, s->call);
	store_unlock(store);
	return r;
}

static int file_take(struct driver_provision *all, size_t n, const struct table_table *to)
{
	struct stores *stores = stores_of(all->session->driver);
	const char *name, *from = rename_split(former_path(to), cell_arena(all->call), &name);
	struct store *source, *target = store_find(stores, to->store);
	bool is_due;
	int r;

	if (!from)
		return no_memory(cell_error_slot(all->call), "a name");
	r = tables_check(all, n, from, to, &is_due);
	source = store_find(stores, from);
	if (r || !is_due || source == target)
		return r;
	return empty_file_drop(all->session, target)
		       ?: store_set_heir(source, all->call, to->store);
}

int move_begin(struct driver_provision *all, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct table_table *table = all[i].after->told;
		int r;

		if (!*former_path(table))
			continue;
		if (!table_is_moving(table) || !rules_are_restored_by(all->call))
			return driver_provision_refuse(
				&all[i], "", "renamed",
				"a table cannot move to the file of another store; "
				"`cell sqlite adopt` copies a whole file");
		r = file_take(all, n, table);
		if (r)
			return r;
	}
	return 0;
}
