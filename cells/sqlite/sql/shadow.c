#include "shadow.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/table/token.h>
#include <string.h>

/* The digits of 2^63. SQLite reads a larger constant as a real. */
#define LARGE_DIGITS 19

static void value_put(struct strbuf *sql, const struct driver_view *now, size_t view,
		      uint32_t number)
{
	const struct schema_key *key = &now->schema->keys[0];
	int column = schema_column_by_number(now->schema, number);

	if (column < 0) {
		strbuf_put(sql, "NULL");
	} else if (now->columns[column].told->encrypted ||
		   time_form_of(now->columns[column].told)) {
		strbuf_put(sql, SHADOW_UNSEAL "(%zu, %d, %s", view, column,
			   now->columns[column].quoted);
		for (size_t i = 0; i < key->n; i++)
			strbuf_put(sql, ", %s", now->columns[key->columns[i]].quoted);
		strbuf_put(sql, ")");
	} else {
		strbuf_put(sql, "%s", now->columns[column].quoted);
	}
}

/* Only a plain column of our own is a decimal's text with its collation. */
static void column_put(struct strbuf *sql, const struct driver_view *now, size_t view,
		       uint32_t number)
{
	const int i = schema_column_by_number(now->schema, number);
	const struct table_column *column = i < 0 ? NULL : now->columns[i].told;
	const bool needs_cast = column && column->type == TABLE_COLUMN_TYPE_DECIMAL &&
				(now->is_adopted || column->encrypted);

	if (needs_cast)
		strbuf_put(sql, "CAST(decimal(");
	value_put(sql, now, view, number);
	if (needs_cast)
		strbuf_put(sql, ") AS TEXT) COLLATE decimal");
}

bool shadow_computes(const struct sql_token *at)
{
	for (; at->kind != SQL_END; at++) {
		if (sql_token_is(at, "+ - / % & | || << >> ~ LIKE GLOB") ||
		    (at->kind == SQL_CONSTANT &&
		     strspn(at->start, "0123456789") >= LARGE_DIGITS))
			return true;
		if (sql_token_is(at + 1, "*") &&
		    !sql_token_is(at, "SELECT DISTINCT ALL , . ("))
			return true;
		if (sql_token_is(at + 1, "(") && at->kind != SQL_SIGN &&
		    !sql_token_is(
			    at, "SELECT FROM JOIN ON USING WHERE HAVING BY AS AND OR NOT IN "
				"EXISTS VALUES count min max coalesce json_each"))
			return true;
	}
	return false;
}

/* sqlite::exec selects a column that it only passes on as: t."id" AS "t.id". */
static bool is_passed_on(const struct sql_token *at)
{
	return at->kind == SQL_QUOTED_NAME && sql_token_is(at + 1, "AS") &&
	       at[2].kind == SQL_QUOTED_NAME && strchr(at[2].text, '.');
}

static bool names(const struct sql_token *at, const char *name)
{
	for (; at->kind != SQL_END; at++)
		if (at->kind != SQL_STRING && strcasecmp(at->text, name) == 0 &&
		    !is_passed_on(at))
			return true;
	return false;
}

/* As a condition, the check leaves indexes usable. Only numbers sort before ''. */
static void number_checks_put(struct strbuf *sql, const struct driver_view *view,
			      size_t index, const struct sql_token *tokens)
{
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct table_column *column = view->columns[i].told;

		if (column->type != TABLE_COLUMN_TYPE_UINT64 &&
		    value_kind_of(column->type) != VALUE_REAL)
			continue;
		if (column->repeated || !names(tokens, column->name))
			continue;
		strbuf_put(sql, " AND CASE WHEN ");
		column_put(sql, view->now, index, column->number);
		strbuf_put(sql, " >= '' THEN " SHADOW_REFUSE "('%s') ELSE 1 END",
			   column->name);
	}
}

static void table_put(struct strbuf *sql, const struct driver_view *view, size_t index,
		      const struct sql_token *tokens)
{
	const struct schema *now = view->now->schema;

	strbuf_put(sql, "\"%s\" AS NOT MATERIALIZED (SELECT ", view->schema->told->name);
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		strbuf_put(sql, "%s", i ? ", " : "");
		column_put(sql, view->now, index, view->columns[i].told->number);
		strbuf_put(sql, " AS \"%s\"", view->columns[i].told->name);
	}
	strbuf_put(sql, " FROM main.%s WHERE 1", view->now->relation);
	if (now->expires)
		strbuf_put(sql, " AND coalesce(%s, 0) NOT BETWEEN 1 AND " SHADOW_NOW,
			   view->now->columns[now->keys[now->expires].columns[0]].quoted);
	if (shadow_computes(tokens))
		number_checks_put(sql, view, index, tokens);
	strbuf_put(sql, ")");
}

/* Whether a COLLATE comes before the final ORDER BY. */
static bool compares_collated(const struct sql_token *at)
{
	const struct sql_token *end = at;

	while (end->kind != SQL_END && !sql_token_is(end, "ORDER"))
		end = end->next;
	while (at < end && !sql_token_is(at, "COLLATE"))
		at++;
	return at < end;
}

/*
 * SQLite 3.40 makes an IN of `a = x COLLATE NOCASE OR a = y`. That lacks the collation, so an
 * index misses rows. A false term between the two prevents it.
 */
static void statement_put(struct strbuf *sql, const struct sql_token *at)
{
	const bool is_collated = compares_collated(at);
	const char *rest = at->start;

	for (; is_collated && at->kind != SQL_END; at++) {
		if (!sql_token_is(at, "OR"))
			continue;
		strbuf_put(sql, " %.*s 1 = 0 OR", (int)(at->end - rest), rest);
		rest = at->end;
	}
	strbuf_put(sql, " %s", rest);
}

const char *shadow_tables(const char *text, struct driver_view *const *views, size_t n,
			  struct cell_arena *arena)
{
	const struct sql_token *at = sql_tokens(text, arena);
	struct strbuf sql = strbuf_new(arena);

	if (!at)
		return NULL;
	/* A cached statement is not authorized again, so its text must tell which tables it
	 * got. */
	strbuf_put(&sql, "/* query of %zu */ ", n);
	for (size_t i = 0; i < n; i++) {
		strbuf_put(&sql, "%s", i ? ", " : "WITH RECURSIVE ");
		table_put(&sql, views[i], i, at);
	}
	if (n && sql_token_is(at, "WITH")) {
		at += sql_token_is(at + 1, "RECURSIVE") ? 2 : 1;
		strbuf_put(&sql, ",");
	}
	statement_put(&sql, at);
	return strbuf_text(&sql);
}
