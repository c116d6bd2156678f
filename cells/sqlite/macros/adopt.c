#include "adopt.h"

#include "../file/rows.h"
#include "../sql/types.h"

enum { NAME, TYPE, IS_GENERATED, IS_REQUIRED };

/* An INTEGER PRIMARY KEY needs no value. */
static int columns_list(struct db *db, const struct driver_view *view, struct db_result *ret)
{
	return db_run(
		db,
		"SELECT name, type, hidden, \"notnull\" AND dflt_value IS NULL AND NOT hidden "
		"AND NOT (pk AND type LIKE 'INTEGER') FROM pragma_table_xinfo(?1)",
		DB_ARGS(db_text(LAYOUT_NAME(view))), ret);
}

static const struct query_value *column_find(const struct db_result *columns,
					     const char *name)
{
	for (size_t i = 0; i < columns->n; i++)
		if (strcasecmp(db_text_of(columns->rows[i][NAME]), name) == 0)
			return columns->rows[i];
	return NULL;
}

static bool is_declared(const struct driver_view *view, const struct query_value *column)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (strcasecmp(view->columns[i].name, db_text_of(column[NAME])) == 0)
			return true;
	return false;
}

int adopt_has_column(struct db *db, const struct driver_view *view, const char *name,
		     bool *ret)
{
	struct db_result columns;
	int r = columns_list(db, view, &columns);

	*ret = !r && column_find(&columns, name);
	return r;
}

int adopt_check_no_others(struct db *db, const struct driver_view *view)
{
	struct db_result columns;
	int r = columns_list(db, view, &columns);

	for (size_t i = 0; !r && i < columns.n; i++)
		if (!is_declared(view, columns.rows[i]))
			r = cell_fail(
				db->env.err, CELL_FAILED_PRECONDITION,
				"this change copies table %s, and would lose its column '%s'; "
				"first add only that to the struct, or drop it with sqlite3",
				view->name, db_text_of(columns.rows[i][NAME]));
	return r;
}

static int check_member(struct db *db, const char *table, const struct table_column *member,
			const struct query_value *column)
{
	if (!column)
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "table %s exists already, and has no column '%s'", table,
				 member->name);
	if (column[IS_GENERATED].integer)
		return cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"SQLite generates the column '%s' of table %s; leave it out of the struct",
			member->name, table);
	if (!types_fit(member, db_text_of(column[TYPE])))
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "'%s' is %s in table %s, and the struct needs %s",
				 member->name, db_text_of(column[TYPE]), table,
				 types_name(member));
	return 0;
}

static int ignore_rows(struct driver_sink *, const struct driver_row *, size_t)
{
	return 0;
}

int adopt_check(struct db *db, struct table_work *work)
{
	struct driver_view *view = work->to;
	const struct driver_scan all = { .view = view, .key = view->schema->keys };
	struct db_result columns;
	int r = columns_list(db, view, &columns);

	for (size_t i = 0; !r && i < view->schema->n_columns; i++) {
		const struct table_column *member = view->columns[i].told;

		r = check_member(db, view->name, member, column_find(&columns, member->name));
		if (r)
			work->member = member->name;
		else if (member->serial)
			r = rows_note_serial(db, view, i);
	}
	for (size_t i = 0; !r && i < columns.n; i++)
		if (columns.rows[i][IS_REQUIRED].integer &&
		    !is_declared(view, columns.rows[i]))
			r = cell_fail(
				db->env.err, CELL_FAILED_PRECONDITION,
				"the struct lacks the column '%s' of table %s, which is NOT NULL and has no default",
				db_text_of(columns.rows[i][NAME]), view->name);
	if (r)
		return r;
	/* Any column of SQLite may hold any value, so each row is read once. */
	return rows_bind(db, work->store, view)
		       ?: rows_scan(db, &all, &(struct driver_sink){ .take = ignore_rows });
}
