/* cell db migrations: the functions with db::migration that have run for a store. */
#include "cmd.h"

#include <cell/cell.h>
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
	if (r == 0)
		return show_json(command, json_pack("{so}", "migrations", rows), &listing);
	json_decref(rows);
	return r;
}
