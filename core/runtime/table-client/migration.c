/*
 * Migrations of data. Each step is a transaction that reads and writes the migration's row.
 * So of the instances that try a step, one commits it, and no lock is needed.
 */
#include "tables.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/extend.h>
#include <cell/internal/table/migrations.h>
#include <string.h>

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(migration_row, number, UINT64),
	CELL_OWN_COLUMN(migration_row, name, TEXT),
	CELL_OWN_COLUMN(migration_row, done, BOOL),
	CELL_OWN_COLUMN(migration_row, position, UINT64),
	CELL_OWN_TIME(migration_row, time),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("number", true, 0) };

const struct cell_own_table migrations_table = {
	CELL_OWN_TABLE(MIGRATIONS_TABLE, migration_row, columns, keys),
};

struct migrating {
	const struct cell_table *table;
	const struct cell_linked_migration *migration;
	bool has_begun, is_done;
};

static void event_log(const char *event, const struct cell_linked_migration *migration)
{
	cell_log(CELL_LOG_INFO, "migration", event, "number=%" PRIu64 " name=%s",
		 migration->number, migration->name);
}

static int step(struct cell_call *call, void *userdata)
{
	struct migrating *m = userdata;
	struct migration_row row = { .number = m->migration->number,
				     .name = m->migration->name };
	uint64_t position;
	int r = cell_table_get(call, m->table, 0, &row, &row);

	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	if (strcmp(row.name, m->migration->name) != 0)
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the function %s ran under this number; keep that name, or "
			"give a new migration a new number",
			row.name);
	m->is_done = row.done;
	if (row.done)
		return 0;
	if (!m->has_begun)
		event_log("migration_begun", m->migration);
	m->has_begun = true;
	position = row.position;
	cell_error_slot(call)->code = 0;
	r = m->migration->step(call, &row.position);
	if (r > 0)
		return call_refuse(call, CELL_INTERNAL, "it returned %d", r);
	if (r < 0 && cell_error(call)->code != r)
		return call_refuse(call, r, "it returned %s", cell_status_name(r));
	if (r < 0)
		return r;
	m->is_done = row.done = row.position == position;
	row.time = cell_time_now();
	return cell_table_put(call, m->table, &row);
}

static int step_commit(struct cell_call *call, void *userdata)
{
	return cell_atomically(call, step, userdata);
}

/* The migration with the least number above AFTER, or NULL. */
static const struct cell_linked_migration *migration_next(
	const struct cell_linked *const *at, const struct cell_linked *const *end,
	uint64_t after)
{
	const struct cell_linked_migration *next = NULL;

	for (; at != end; at++) {
		const struct cell_linked_migration *it = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_MIGRATION && it->number > after &&
		    (!next || it->number < next->number))
			next = it;
	}
	return next;
}

int cell_migrate_records(struct cell_call *call, const struct cell_linked *const *begin,
			 const struct cell_linked *const *end)
{
	for (const struct cell_linked_migration *it = migration_next(begin, end, 0); it;
	     it = migration_next(begin, end, it->number)) {
		struct migrating m = { .migration = it };
		int r = cell_own_table_in(call, begin, end, &migrations_table, &m.table);

		while (r == 0 && !m.is_done)
			r = cell_call_apart(call, step_commit, &m);
		if (r < 0)
			return cell_wrap(cell_error_slot(call), r,
					 "migration %" PRIu64 " (%s)", it->number, it->name);
		if (m.has_begun)
			event_log("migration_done", it);
	}
	return 0;
}
