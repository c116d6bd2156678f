/* cell db migrations: the functions with db::migration that have run for a store. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/migrations.h>

static const struct show listing = {
	.rows = "migrations",
	.columns = { { .key = "number" },
		     { .key = "name" },
		     { .key = "done" },
		     { .key = "position" },
		     { .key = "time_us", .as = SHOW_DAY },
		     { .key = "database" } },
	.none = "no migration has run for this store",
	.is_bare = true,
};

static int rows_add(struct cell_call *call, const char *database, const char *store,
		    json_t *rows)
{
	const struct migration_row *row;
	const struct cell_table *table;
	struct cell_cursor cursor;
	int r = cell_own_table_of(call, &migrations_table, database, store, &table);

	if (r < 0)
		return r;
	cursor = cell_table_scan(call, table, &(struct cell_scan){ 0 });
	while ((row = cell_cursor_next(&cursor)))
		(void)json_array_append_new(
			rows, json_pack("{sIsssbsIsIss}", "number", (json_int_t)row->number,
					"name", row->name, "done", row->done, "position",
					(json_int_t)row->position, "time_us",
					(json_int_t)row->time, "database", database));
	r = cell_cursor_end(&cursor);
	return r == CELL_NOT_FOUND ? 0 : r;
}

int db_migrations(struct command *command, const struct options *)
{
	struct cell_call *call = command_call(command);
	json_t *rows = json_array();
	int r = 0;

	table_engine_each(engine) {
		if (r == 0 &&
		    (engine == table_engine_default() || table_engine_runs(call, engine)))
			r = rows_add(call, engine->name, command_arg(command, 0), rows);
	}
	if (r == 0 && json_array_size(rows) == 0)
		r = db_check_node(command, command_arg(command, 0), NULL);
	if (r == 0)
		return show_json(command, json_pack("{so}", "migrations", rows), &listing);
	json_decref(rows);
	return r;
}

/* The table of migrations beside TABLE in the cell DATABASE. It is created if it is missing.
 */
static int target_open(struct cell_call *call, const char *database,
		       const struct table_table *table, const struct cell_table **ret)
{
	const struct cell_bytes body =
		message_encode(cell_arena(call), &table_table_type, table);
	struct cell_own_table *own = db_take(call, 1, sizeof *own);
	struct cell_provision *record = db_take(call, 1, sizeof *record);
	const struct cell_linked **records = db_take(call, 1, sizeof(void *));
	struct cell_cursor cursor;
	int r = cell_own_table_of(call, &migrations_table, database, table->store, ret);

	if (r < 0)
		return r;
	cursor = cell_table_scan(call, *ret, &(struct cell_scan){ 0 });
	(void)cell_cursor_next(&cursor);
	r = cell_cursor_end(&cursor);
	if (r != CELL_NOT_FOUND)
		return r;
	/* libcell knows an own table by its address, and this one is for another store. */
	*own = migrations_table;
	*record =
		(struct cell_provision){ .linked = { CELL_LINKED_PROVISION, sizeof *record },
					 .cell = database,
					 .body = body.at,
					 .body_len = body.len };
	*records = &record->linked;
	return cell_own_table_in(call, records, records + 1, own,
				 &(const struct cell_table *){ NULL });
}

/* Warn of each migration that has run only in the cell TO. SOURCE has the other ones. */
static int missed_warn(struct command *command, const struct cell_table *source,
		       const char *to, const struct table_table *table)
{
	struct cell_call *call = command_call(command);
	const struct migration_row *row;
	const struct cell_table *target;
	struct cell_cursor cursor;
	int r = cell_own_table_of(call, &migrations_table, to, table->store, &target);

	if (r < 0)
		return r;
	cursor = cell_table_scan(call, target, &(struct cell_scan){ 0 });
	while ((row = cell_cursor_next(&cursor)))
		if (cell_table_get(call, source, 0, row, &(struct migration_row){ 0 }) ==
		    CELL_NOT_FOUND)
			command_note(command,
				     "warning: migration %" PRIu64
				     " (%s) has already run in %s; "
				     "if the copied rows of %s need it, give it a new number",
				     row->number, row->name, to, table->name);
	r = cell_cursor_end(&cursor);
	return r == CELL_NOT_FOUND ? 0 : r;
}

int db_migrations_copy(struct command *command, const char *from, const char *to,
		       const struct table_table *table)
{
	struct cell_call *call = command_call(command);
	const struct cell_table *source, *target = NULL;
	const struct migration_row *row;
	struct cell_cursor cursor;
	int end, r = cell_own_table_of(call, &migrations_table, from, table->store, &source);

	if (r < 0 || table->shared)
		return r;
	r = missed_warn(command, source, to, table);
	if (r < 0)
		return r;
	cursor = cell_table_scan(call, source, &(struct cell_scan){ 0 });
	while (r == 0 && (row = cell_cursor_next(&cursor))) {
		if (!target)
			r = target_open(call, to, table, &target);
		if (r == 0)
			r = cell_table_put(call, target, row);
	}
	end = cell_cursor_end(&cursor);
	return r < 0 || end == CELL_NOT_FOUND ? r : end;
}
