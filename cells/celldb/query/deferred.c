/*
 * Deferred values. SQLite sorts whole result rows, and long ones cost it most of a query's
 * time. So where a text or blob column is only shown, SQLite gets a number in place of each
 * value, and the value comes back when its row leaves.
 *
 * SQLite tells the authorizer of each use of a column, and names the column that a result
 * shows. If the two counts agree, the column is only shown. This file rules out the uses that
 * the authorizer does not hear of.
 */
#include "statement.h"

#include <cell/internal/table/token.h>

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <string.h>
#include <strings.h>

/* In one run. Further values go to SQLite as they are, and so do short ones. */
#define DEFERRED_MAX       1024
#define DEFERRED_BYTES_MIN 16

/* ---- which columns ---- */

static bool has_word(const struct sql_token *at, const char *words)
{
	for (; at->kind != SQL_END; at++)
		if (sql_token_is(at, words))
			return true;
	return false;
}

/* A result that is a subquery counts as the column that the subquery shows. */
static bool has_subquery_of_column(const struct sql_token *at, const struct sql_token *end)
{
	for (; at < end; at++) {
		if (!sql_token_is(at, "SELECT VALUES"))
			continue;
		/* It stands behind a parenthesis, which is not the first token. */
		if (sql_token_is(at - 2, "EXISTS"))
			continue;
		if (!sql_token_is(at + 1, "count") || !sql_token_is(at + 2, "("))
			return true;
	}
	return false;
}

/* The columns of a subquery, or of a join in parentheses, are used without the authorizer. */
static bool has_derived_table(const struct sql_token *at, const struct sql_token *end)
{
	for (; at < end; at = at->next)
		if (sql_token_is(at, "FROM JOIN ,") && sql_token_is(at + 1, "("))
			return true;
	return false;
}

/* As in ORDER BY 2. */
static bool has_constant(const struct sql_token *at, const struct sql_token *end)
{
	while (at < end && at->kind != SQL_CONSTANT)
		at++;
	return at < end;
}

/* The FROM of a plain SELECT; NULL for any other statement. */
static const struct sql_token *from_of(const struct sql_token *first)
{
	const struct sql_token *end = first, *from, *order;

	while (end->kind != SQL_END)
		end++;
	from = sql_token_find(first, end, "FROM");
	order = sql_token_find(from, end, "ORDER");
	if (from == end || !sql_token_is(first, "SELECT") ||
	    has_word(first, "DISTINCT UNION INTERSECT EXCEPT NATURAL GROUP OVER"))
		return NULL;
	if (has_subquery_of_column(first + 1, from) || has_derived_table(from, order) ||
	    has_constant(order, sql_token_find(order, end, "LIMIT")))
		return NULL;
	return from;
}

/* As an alias in WHERE or ORDER BY, or in USING. Tokens keep their inner quotes doubled. */
static bool may_be_named(const struct sql_token *at, const char *name)
{
	while (at->kind != SQL_END && strcasecmp(at->text, name) != 0)
		at++;
	return at->kind != SQL_END || strpbrk(name, "\"'`");
}

/* The column that RESULT shows, or NULL. */
static struct vtab_column *shown_by(struct statement *statement,
				    const struct query_result *result)
{
	if (!result->origin)
		return NULL;
	return statement_column(statement, result->table, result->origin->name);
}

/* exec_select.c calls its results TABLE.COLUMN. */
static bool is_of_exec(const struct query_result *result)
{
	const char *rest = text_after(result->name, result->table);

	return rest && *rest == '.';
}

static bool has_order(const struct sql_token *at)
{
	while (at->kind != SQL_END && !sql_token_is(at, "ORDER"))
		at = at->next;
	return at->kind != SQL_END;
}

int deferred_choose(struct statement *statement, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct sql_token *tokens = sql_tokens(statement->text, &arena), *from;
	const struct query_result *results = statement_results(statement, &arena);
	int n = sqlite3_column_count(statement->stmt);

	if (!tokens || !results)
		return no_memory(err, "a query");
	from = from_of(tokens);
	if (!from || n > 64)
		return 0;
	for (int i = 0; i < n; i++) {
		struct vtab_column *column = shown_by(statement, &results[i]);

		if (column && !may_be_named(from, results[i].name) &&
		    !may_be_named(from, results[i].origin->name))
			column->n_shown++;
	}
	for (int i = 0; i < n; i++) {
		struct vtab_column *column = shown_by(statement, &results[i]);

		if (!column || !column->n_shown || column->n_shown != column->n_used)
			continue;
		column->may_be_large = column->kind == VALUE_UINT && is_of_exec(&results[i]);
		if (column->kind < VALUE_TEXT || !has_order(from))
			continue;
		column->is_deferred = true;
		statement->deferred.results |= UINT64_C(1) << i;
	}
	if (!statement->deferred.results)
		return 0;
	statement->deferred.values =
		cell_arena_alloc(&statement->arena, DEFERRED_MAX * sizeof(struct value));
	if (!statement->deferred.values)
		return no_memory(err, "a query");
	return 0;
}

/* ---- values ---- */

bool deferred_put(struct deferred *deferred, sqlite3_context *out, const struct value *value)
{
	if (value->len < DEFERRED_BYTES_MIN || deferred->n == DEFERRED_MAX)
		return false;
	sqlite3_result_int64(out, (sqlite3_int64)deferred->n);
	deferred->values[deferred->n++] = *value;
	return true;
}

const struct value *deferred_get(const struct deferred *deferred, int result, int64_t number)
{
	if (result >= 64 || !(deferred->results >> result & 1) ||
	    (uint64_t)number >= deferred->n)
		return NULL;
	return &deferred->values[number];
}
