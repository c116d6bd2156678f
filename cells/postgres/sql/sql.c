#include "sql.h"

#include <cell/internal/table/expression.h>

const char *sql_relation(const char *schema, const char *name, struct cell_arena *arena)
{
	const char *a = sql_name(schema, arena), *b = sql_name(name, arena);

	return a && b ? cell_arena_printf(arena, "%s.%s", a, b) : NULL;
}

static void put_prefix(struct strbuf *sql, const struct driver_column *column,
		       size_t parameter)
{
	if (column->told->type == TABLE_COLUMN_TYPE_TEXT)
		strbuf_put(sql, "starts_with(%s%s, $%zu)", column->quoted,
			   column->sorts_by_bytes ? "" : " COLLATE \"C\"", parameter);
	else
		strbuf_put(sql, "substring(%s from 1 for length($%zu)) = $%zu",
			   column->quoted, parameter, parameter);
}

const struct sql_dialect postgres_dialect = {
	.parameter = '$',
	.version = "xmin",
	.by_bytes = "\"C\"",
	.subquery = "",
	.put_prefix = put_prefix,
	.expression = expression_sql,
};

static void put_was(struct strbuf *sql, const struct driver_view *view,
		    const struct driver_view *now)
{
	strbuf_put(sql, "WITH was AS (SELECT %s AS there", now->alive);
	sql_put_columns(sql, now);
	strbuf_put(sql, " FROM %s WHERE ", view->relation);
	sql_put_row_is(sql, view);
	strbuf_put(sql, "), ");
}

static void put_returning(struct strbuf *sql, const struct driver_view *now)
{
	strbuf_put(sql, " RETURNING true AS there");
	sql_put_columns(sql, now);
	strbuf_put(sql, ")");
}

static bool has_settable(const struct driver_view *view)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (!view->columns[i].is_generated && !view->columns[i].is_identity)
			return true;
	return false;
}

/* The update of a row in which no column can be set only finds and locks it. */
static void put_unchanged(struct strbuf *sql, const struct driver_view *view,
			  const struct driver_view *now)
{
	strbuf_put(sql, "SELECT true AS there");
	sql_put_columns(sql, now);
	strbuf_put(sql, " FROM %s WHERE ", view->relation);
	sql_put_row_is(sql, view);
	strbuf_put(sql, " FOR NO KEY UPDATE)");
}

const char *sql_put_row(const struct driver_view *view, const struct driver_view *now,
			const struct value *row, struct cell_arena *arena)
{
	const struct schema_key *key = &view->schema->keys[0];
	struct strbuf sql = strbuf_new(arena);

	put_was(&sql, view, now);
	strbuf_put(&sql, "%s AS (", has_settable(view) ? "now" : "added");
	sql_put_insert(&sql, view, row);
	strbuf_put(&sql, " ON CONFLICT (");
	if (!key->n)
		strbuf_put(&sql, "(true)");
	for (size_t i = 0; i < key->n; i++)
		strbuf_put(&sql, "%s%s", i ? ", " : "",
			   view->columns[key->columns[i]].quoted);
	if (has_settable(view)) {
		strbuf_put(&sql, ") DO UPDATE");
		sql_put_set(&sql, view);
		put_returning(&sql, now);
	} else {
		/* A concurrent insert of this key aborts the serializable transaction. */
		strbuf_put(&sql, ") DO NOTHING");
		put_returning(&sql, now);
		strbuf_put(&sql, ", kept AS (");
		put_unchanged(&sql, view, now);
		strbuf_put(&sql, ", now AS (TABLE added UNION ALL TABLE kept)");
	}
	strbuf_put(&sql, " SELECT was.*, now.* FROM now LEFT JOIN was ON true");
	return strbuf_text(&sql);
}

/* As many NULLs as a row has columns, and whether it is there. */
static void put_no_row(struct strbuf *sql, const struct driver_view *now)
{
	strbuf_put(sql, "NULL::boolean");
	for (size_t i = 0; i < now->schema->n_columns; i++)
		strbuf_put(sql, ", NULL");
}

const char *sql_insert_row(const struct driver_view *view, const struct driver_view *now,
			   const struct value *row, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "WITH now AS (");
	sql_put_insert(&sql, view, row);
	put_returning(&sql, now);
	strbuf_put(&sql, " SELECT ");
	put_no_row(&sql, now);
	strbuf_put(&sql, ", now.* FROM now");
	return strbuf_text(&sql);
}

const char *sql_update_row(const struct driver_view *view, const struct driver_view *now,
			   struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	put_was(&sql, view, now);
	strbuf_put(&sql, "now AS (");
	if (has_settable(view)) {
		sql_put_update(&sql, view);
		put_returning(&sql, now);
	} else {
		put_unchanged(&sql, view, now);
	}
	strbuf_put(&sql, " SELECT was.*, now.* FROM now LEFT JOIN was ON true");
	return strbuf_text(&sql);
}

const char *sql_delete_row(const struct driver_view *view, const struct driver_view *now,
			   struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "WITH was AS (");
	sql_put_delete(&sql, view);
	strbuf_put(&sql, " RETURNING %s AS there", now->alive);
	sql_put_columns(&sql, now);
	strbuf_put(&sql, ") SELECT was.*, ");
	put_no_row(&sql, now);
	strbuf_put(&sql, " FROM was");
	return strbuf_text(&sql);
}

const char *sql_or_spared(const char *deletion, const struct driver_view *view,
			  const struct driver_view *now, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "%s UNION ALL SELECT ", deletion);
	put_no_row(&sql, now);
	strbuf_put(&sql, ", ");
	put_no_row(&sql, now);
	strbuf_put(&sql, " FROM %s WHERE ", view->relation);
	sql_put_key_is(&sql, view, &view->schema->keys[0]);
	strbuf_put(&sql, " AND NOT EXISTS (TABLE was)");
	return strbuf_text(&sql);
}

bool sql_is_fence_table(const struct table_table *declared)
{
	return declared->shared && strcmp(declared->store, "coord") == 0 &&
	       strcmp(declared->name, "cell_fence") == 0;
}
