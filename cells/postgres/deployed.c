/* The table cell.deployed, for struct driver_marks. The first mark makes it. */
#include "postgres.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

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
		("CREATE TABLE IF NOT EXISTS cell.deployed "
		 "(store text COLLATE \"C\" PRIMARY KEY, mesh text NOT NULL)"),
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

static int mark_put(struct driver_session *s, const char *store, const char *mesh)
{
	const struct pg_value values[] = { pg_text_value(store), pg_text_value(mesh) };
	int r = marks_make(s);

	if (r)
		return r;
	return pg_do(s->call, s->connection,
		     "INSERT INTO cell.deployed (store, mesh) VALUES ($1, $2) "
		     "ON CONFLICT (store) DO UPDATE SET mesh = excluded.mesh",
		     values, 2, NULL);
}

static int mark_get(struct driver_session *s, const char *store, const char **ret_mesh)
{
	const struct pg_value value = pg_text_value(store);
	const struct pg_result *result;
	bool exists;
	int r = marks_exist(s, &exists);

	if (r || !exists)
		return r;
	r = pg_do(s->call, s->connection, "SELECT mesh FROM cell.deployed WHERE store = $1",
		  &value, 1, &result);
	if (r || !pg_rows(result))
		return r;
	*ret_mesh = cell_arena_strdup(cell_arena(s->call), pg_text(result, 0, 0));
	return *ret_mesh ? 0 : no_memory(cell_error_slot(s->call), "a name");
}

const struct driver_marks postgres_marks = {
	.put = mark_put,
	.get = mark_get,
};
