#include "defaults.h"

#include "../sql/types.h"
#include "describe.h"
#include "rows.h"
#include "session.h"

#include <cell/internal/driver/sql.h>

struct evaluation {
	const struct driver_view *view;
	const bool *is_wanted;
	struct value *row;
	struct value *rowid; /* in ROW, or NULL */
};

/* In a default, SQLite takes a name for text, also in double quotes. NULL without memory. */
static const char *expression_of(const char *text, struct cell_arena *arena)
{
	const size_t len = strlen(text);
	const char *inner;

	if (len < 2 || *text != '"' || strchr(text + 1, '"') != text + len - 1)
		return text;
	inner = cell_arena_strndup(arena, text + 1, len - 2);
	return inner ? sql_literal(inner, arena) : NULL;
}

/* Select the default of column I. The CASE stands for the column's affinity. */
static int default_put(struct db *db, struct evaluation *e, size_t i, struct strbuf *sql)
{
	const struct driver_column *column = &e->view->columns[i];
	const char *type = types_name(column->stored), *expression;
	struct db_result found;
	int r = db_run(db,
		       "SELECT dflt_value, " DESCRIBE_IS_ROWID
		       " FROM pragma_table_xinfo(?1) WHERE name = ?2",
		       DB_ARGS(db_text(ROWS_TABLE(e->view)), db_text(column->name)), &found);

	if (r)
		return r;
	if (found.n && found.rows[0][1].integer) {
		e->rowid = &e->row[i];
		strbuf_put(sql, ", (SELECT coalesce(max(%s), 0) + 1 FROM %s)", column->quoted,
			   e->view->relation);
		return 0;
	}
	/* Without default(database()), the column need not have one. */
	if (found.n && found.rows[0][0].kind == QUERY_VALUE_KIND_NONE &&
	    !*column->told->fallback) {
		strbuf_put(sql, ", NULL");
		return 0;
	}
	if (!found.n || found.rows[0][0].kind == QUERY_VALUE_KIND_NONE)
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "column %s of %s has no default", column->quoted,
				 e->view->relation);
	expression = expression_of(db_text_of(found.rows[0][0]), db->env.arena);
	if (!expression)
		return db_no_memory(db);
	strbuf_put(sql,
		   ", (WITH d (v) AS MATERIALIZED (SELECT %s\n) SELECT CASE WHEN "
		   "CAST(v AS %s) = v THEN CAST(v AS %s) ELSE v END FROM d)",
		   expression, type, type);
	return 0;
}

/* Some programs store numbers in a column whose default is the text CURRENT_TIMESTAMP. */
static int default_take(struct db *db, sqlite3_value *in, const struct driver_view *view,
			size_t i, struct value *ret)
{
	const struct table_column *column = view->columns[i].stored;

	if (sqlite3_value_type(in) == SQLITE_NULL && !*view->columns[i].told->fallback)
		return 0;
	if (column->type == TABLE_COLUMN_TYPE_INT64 && !column->repeated &&
	    sqlite3_value_type(in) == SQLITE_TEXT)
		return cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"the default of %s.%s is text: give the member a value, or make it a "
			"cell_time with sqlite::time and default(now())",
			view->name, view->columns[i].name);
	return rows_stored(db, in, column, ret);
}

static int evaluate(struct db *db, void *userdata)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	struct strbuf sql = strbuf_new(db->env.arena);
	struct evaluation *e = userdata;
	const size_t n = e->view->schema->n_columns;
	/* Only a statement that reads the file notices a changed schema. */
	int at = 1, r = db_exec(db, "SELECT 1 FROM sqlite_schema LIMIT 1");

	strbuf_put(&sql, "SELECT 0");
	for (size_t i = 0; !r && i < n; i++)
		if (e->is_wanted[i])
			r = default_put(db, e, i, &sql);
	if (!r)
		r = db_prepare(db, strbuf_text(&sql), &statement) ?: db_step(&statement);
	if (r != DB_ROW)
		return r;
	r = 0;
	for (size_t i = 0; !r && i < n; i++)
		if (e->is_wanted[i])
			r = default_take(db, sqlite3_column_value(statement.handle, at++),
					 e->view, i, &e->row[i]);
	return r;
}

int defaults_evaluate(struct driver_session *s, const struct driver_view *view,
		      const bool *is_wanted, struct value *row)
{
	struct evaluation e = { .view = view, .is_wanted = is_wanted, .row = row };
	struct binding *own = view->own;
	int r = session_run(s, rows_store(view), evaluate, &e);

	if (r || !e.rowid || e.rowid->kind > VALUE_UINT)
		return r;
	/* The rows of earlier numbers may not be committed yet. */
	if (e.rowid->integer <= own->last_rowid && own->last_rowid < INT64_MAX)
		e.rowid->integer = own->last_rowid + 1;
	own->last_rowid = e.rowid->integer;
	return 0;
}
