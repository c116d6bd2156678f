#include "places.h"

#include "../file/rows.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/column_order.h>
#include <cell/internal/driver/driver.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/write_flags.h>

/* The "(" around AT, or NULL. */
static const struct sql_token *open_find(const struct sql_token *first,
					 const struct sql_token *at)
{
	for (const struct sql_token *open = at; open > first;) {
		open--;
		if (sql_token_is(open, "(") && open->next > at)
			return open;
	}
	return NULL;
}

/* Whether the columns of the SELECT around AT count by their place. END ends the statement.
 */
static bool counts_by_place(const struct sql_token *first, const struct sql_token *end,
			    const struct sql_token *at)
{
	const struct sql_token *open = open_find(first, at);
	const struct sql_token *start = open ? open + 1 : first;

	if (open)
		end = open->next - 1;
	if (open && open > first && sql_token_is(open - 1, "EXISTS"))
		return false;
	for (at = start; at < end; at = at->next)
		if (sql_token_is(at, "UNION INTERSECT EXCEPT") ||
		    (sql_token_is(at, "BY") && at[1].kind == SQL_CONSTANT))
			return true;
	if (!open || open - first < 2)
		return false;
	/* A table of a WITH has a list of names, or none. */
	for (at = open - 1; at > first && sql_token_is(at, "AS NOT MATERIALIZED");)
		at--;
	if (at < open - 1)
		return sql_token_is(at, ")");
	return !sql_token_is(at, "FROM JOIN ,");
}

/* Whether all branches are "SELECT * FROM NAME" with one name. Then no order can differ. */
static bool has_one_source(const struct sql_token *first)
{
	const struct sql_token *source = first + 3;

	for (const struct sql_token *at = first; at->kind != SQL_END; at++) {
		if (at != first && !sql_token_is(at, "SELECT")) {
			if (sql_token_is(at, "VALUES JOIN") ||
			    (sql_token_is(at, "BY") && at[1].kind == SQL_CONSTANT))
				return false;
			continue;
		}
		if (!sql_token_is(at, "SELECT") || !sql_token_is(at + 1, "*") ||
		    !sql_token_is(at + 2, "FROM") || !sql_token_is_name(at + 3) ||
		    strcmp(at[3].text, source->text) != 0 || open_find(first, at))
			return false;
	}
	return true;
}

static bool has_star_by_place(const struct sql_token *first)
{
	const struct sql_token *end = first;

	while (end->kind != SQL_END)
		end++;
	for (const struct sql_token *at = first + 1; at < end; at++)
		if (sql_token_is(at, "*") &&
		    sql_token_is(at - 1, "SELECT DISTINCT ALL , .") &&
		    counts_by_place(first, end, at))
			return !has_one_source(first);
	return false;
}

static bool is_named(const struct sql_token *at, const char *name)
{
	for (; at->kind != SQL_END; at++)
		if (sql_token_is_name(at) && strcasecmp(at->text, name) == 0)
			return true;
	return false;
}

/* Only a program's own query is in the sandbox. */
static int order_check(struct db *db, const struct driver_view *view, const char *advice)
{
	const struct query_tables *sandbox = db->query;
	struct column_order live = { 0 };
	struct db_result found;
	int r;

	db->query = NULL;
	r = db_run(db, "SELECT name FROM pragma_table_info(?1)",
		   DB_ARGS(db_text(ROWS_TABLE(view->now))), &found);
	db->query = sandbox;
	if (r)
		return r;
	for (size_t i = 0; i < found.n; i++) {
		if (!array_push(db->env.arena, live.names, live.n))
			return db_no_memory(db);
		live.names[i] = db_text_of(found.rows[i][0]);
	}
	return column_order_check(view, live, advice, db->env.err);
}

int places_check(struct db *db, const char *text, const struct query_tables *tables)
{
	const struct sql_token *tokens = NULL;
	int r = 0;

	for (size_t i = 0; !r && i < tables->n; i++) {
		const struct driver_view *view = tables->views[i];

		if ((!view->now->is_adopted && !view->is_external) || !strchr(text, '*'))
			continue;
		if (!tokens)
			tokens = sql_tokens(text, db->env.arena);
		if (!tokens)
			return db_no_memory(db);
		if (sql_note_find(text, view->schema->told) == SQL_NOTE_ORDER)
			r = order_check(db, view, COLUMN_ORDER_INSERT);
		else if (is_named(tokens, view->schema->told->name) &&
			 has_star_by_place(tokens))
			r = order_check(db, view, COLUMN_ORDER_STAR);
	}
	return r;
}

int places_check_writes(struct db *db, const struct driver_commit *commit)
{
	const struct driver_view *checked = NULL;
	int r = 0;

	for (size_t i = 0; !r && i < commit->in->n_writes; i++) {
		const struct driver_write *write = &commit->writes[i];

		if (write->view == checked || !write->view->is_adopted ||
		    !write_has_flag(write->told, WRITE_FLAG_BY_PLACE, 0))
			continue;
		checked = write->view;
		r = order_check(db, checked, COLUMN_ORDER_INSERT);
	}
	return r;
}
