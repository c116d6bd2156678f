/* Drops a table, and what the catalog has of it. */
#include "provision.h"

#include "../sql/sql.h"

#include <cell/cell.h>

static int empty_check(struct driver_session *s, const char *relation)
{
	const char *text =
		cell_arena_printf(cell_arena(s->call), "SELECT 1 FROM %s LIMIT 1", relation);
	const struct pg_result *result;
	int r;

	if (!text)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	r = pg_do(s->call, s->connection, text, NULL, 0, &result);
	if (r || !pg_rows(result))
		return r;
	return cell_refuse(s->call, CELL_FAILED_PRECONDITION, "table %s has rows", relation);
}

/* The user may have dropped it already. */
static int relation_drop(struct driver_session *s, const struct table_table *table,
			 bool only_empty)
{
	struct cell_arena *arena = cell_arena(s->call);
	const char *relation = sql_relation(sql_schema_of(table), table->name, arena);
	struct fact *facts;
	size_t n = 0;
	int r = catalog_facts(s->call, s->connection, sql_schema_of(table), table->name,
			      &facts, &n);

	if (r || !n)
		return r;
	if (!relation)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	r = session_do(s, cell_arena_printf(arena, "LOCK TABLE %s", relation));
	if (!r && only_empty)
		r = empty_check(s, relation);
	return r ?: session_do(s, cell_arena_printf(arena, "DROP TABLE %s", relation));
}

static int catalog_forget(struct driver_session *s, const struct driver_record *record)
{
	const struct pg_value values[] = { pg_text_value(record->store),
					   pg_text_value(record->name) };

	pg_add(s->connection, "DELETE FROM cell.tables WHERE store = $1 AND name = $2",
	       values, 2);
	pg_add(s->connection, "DELETE FROM cell.versions WHERE store = $1 AND name = $2",
	       values, 2);
	pg_add(s->connection, "DELETE FROM cell.changes WHERE store = $1 AND name = $2",
	       values, 2);
	return pg_run(s->call, s->connection, NULL);
}

int provision_drop(struct driver_session *s, const struct driver_record *record,
		   bool only_empty)
{
	const struct table_table *table = record->table;
	int r = provision_lock(s) ?: driver_drop_check(s, record);

	if (!r)
		r = provision_check_alone(s, table, "dropped");
	if (!r)
		r = relation_drop(s, table, only_empty) ?: catalog_forget(s, record);
	return r ?: provision_end(s, true);
}
