/* The table cell.deployed, for struct rules_marks. The first mark makes it. */
#include "postgres.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/rules.h>

static int marks_exist(struct driver_session *s, bool *ret)
{
	const struct pg_result *result;
	int r = pg_do(s->call, s->connection,
		      "SELECT to_regclass('cell.deployed') IS NOT NULL", NULL, 0, &result);

	*ret = !r && pg_integer(result, 0, 0);
	return r;
}

static int marks_make(struct driver_session *s)
{
	static const char *const making[] = {
		"BEGIN",
		"SELECT pg_advisory_xact_lock(1667591276)",
		("CREATE TABLE IF NOT EXISTS cell.deployed (store text COLLATE \"C\", "
		 "name text COLLATE \"C\", node text NOT NULL, PRIMARY KEY (store, name))"),
		"COMMIT",
	};
	bool exists;
	int r = marks_exist(s, &exists);

	if (r || exists)
		return r;
	for (size_t i = 0; i < sizeof making / sizeof *making; i++)
		pg_add(s->connection, making[i], NULL, 0);
	return pg_run(s->call, s->connection, NULL);
}

static int mark_put(struct cell_call *call, void *self, const struct table_table *table,
		    const char *node)
{
	cell_cleanup(driver_close) struct driver_session s = { .call = call, .driver = self };
	const struct pg_value values[] = { pg_text_value(table->store),
					   pg_text_value(table->name), pg_text_value(node) };
	int r = driver_open(&s) ?: marks_make(&s);

	if (r)
		return r;
	return pg_do(call, s.connection,
		     "INSERT INTO cell.deployed (store, name, node) VALUES ($1, $2, $3) "
		     "ON CONFLICT (store, name) DO UPDATE SET node = excluded.node",
		     values, 3, NULL);
}

static int mark_get(struct cell_call *call, void *self, const struct table_table *table,
		    const char **ret_node)
{
	cell_cleanup(driver_close) struct driver_session s = { .call = call, .driver = self };
	const struct pg_value values[] = { pg_text_value(table->store),
					   pg_text_value(table->name) };
	const struct pg_result *result;
	bool exists = false;
	int r = driver_open(&s) ?: marks_exist(&s, &exists);

	if (r || !exists)
		return r;
	r = pg_do(call, s.connection,
		  "SELECT node FROM cell.deployed WHERE store = $1 AND name = $2", values, 2,
		  &result);
	if (r || !pg_rows(result))
		return r;
	*ret_node = cell_arena_strdup(cell_arena(call), pg_text(result, 0, 0));
	return *ret_node ? 0 : no_memory(cell_error_slot(call), "a name");
}

const struct rules_marks postgres_marks = {
	.put = mark_put,
	.get = mark_get,
	.clear_statement = "DELETE FROM cell.deployed",
};
