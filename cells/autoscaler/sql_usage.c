#include "sql_usage.h"

#include <stddef.h>
#include <strings.h>

#define CLAUSES "WITH SELECT FROM USING WHERE GROUP ORDER WINDOW SET VALUES RETURNING"
/* These follow a relation that has no alias. */
#define NO_ALIASES                                                                           \
	CLAUSES " JOIN INNER LEFT RIGHT FULL CROSS NATURAL ON HAVING LIMIT OFFSET FETCH "    \
		"FOR UNION EXCEPT INTERSECT DEFAULT OVERRIDING TABLESAMPLE"

static bool has_name(const struct sql_token *at, const char *name)
{
	return sql_token_is_name(at) && strcasecmp(at->text, name) == 0;
}

static bool follows(const struct sql_token *tokens, const struct sql_token *at,
		    const char *words)
{
	return at > tokens && sql_token_is(at - 1, words);
}

/* Whether the select list that begins at AT, or a later one outside parentheses, has "*". */
bool sql_returns_star(const struct sql_token *at)
{
	for (; at->kind != SQL_END && !sql_token_is(at, ")"); at = at->next)
		if (sql_token_is(at, "SELECT DISTINCT ALL RETURNING , .") &&
		    sql_token_is(at->next, "*"))
			return true;
	return false;
}

bool sql_inserts_by_order(const struct sql_token *tokens)
{
	for (const struct sql_token *at = tokens; at->kind != SQL_END; at++) {
		const struct sql_token *end = at + 1;

		if (!sql_token_is(at, "INTO"))
			continue;
		while (end->kind != SQL_END && !sql_token_is(end, "( VALUES SELECT"))
			end++;
		if (sql_token_is(end, "VALUES SELECT"))
			return true;
	}
	return false;
}

/* ---- relations ---- */

/* The keyword or the parenthesis that begins the list which AT is in. */
static const struct sql_token *clause_of(const struct sql_token *tokens,
					 const struct sql_token *at)
{
	const struct sql_token *clause = tokens, *it = tokens;

	while (it < at) {
		const bool encloses = it->next > at;

		if (encloses || sql_token_is(it, CLAUSES))
			clause = it;
		it = encloses ? it + 1 : it->next;
	}
	return clause;
}

/* Whether a table or a subquery stands at AT. */
static bool is_relation(const struct sql_token *tokens, const struct sql_token *at)
{
	if (at->kind == SQL_END || sql_token_is(at + 1, "."))
		return false;
	if (at - tokens > 1 && follows(tokens, at, "."))
		at -= 2;
	if (follows(tokens, at, "(") && follows(tokens, at - 1, "FROM JOIN"))
		return true;
	if (follows(tokens, at, ","))
		return sql_token_is(clause_of(tokens, at), "FROM USING");
	return follows(tokens, at, "FROM JOIN UPDATE INTO USING ONLY LATERAL");
}

static bool uses_table(const struct sql_token *tokens, const char *table)
{
	for (const struct sql_token *at = tokens; at->kind != SQL_END; at++)
		if (has_name(at, table) && is_relation(tokens, at))
			return true;
	return false;
}

/* RELATION is TABLE, or a subquery or a WITH query that may pass on all its columns. */
static bool has_all_columns(const struct sql_token *tokens, const struct sql_token *relation,
			    const char *table)
{
	if (sql_token_is(relation, "("))
		return sql_returns_star(relation + 1);
	for (const struct sql_token *at = tokens; at < relation; at++)
		if (has_name(at, relation->text) && sql_token_is(at + 1, "AS"))
			return sql_returns_star(sql_token_find(at, relation, "(") + 1);
	return has_name(relation, table);
}

/* The token that names the rows of RELATION: its alias, or itself. */
static const struct sql_token *row_name(const struct sql_token *relation)
{
	const struct sql_token *alias = relation->next;

	if (sql_token_is(alias, "AS"))
		return alias + 1;
	if (sql_token_is_name(alias) && !sql_token_is(alias, NO_ALIASES))
		return alias;
	return relation;
}

/* ---- values ---- */

/* Whether the name at AT begins an expression, and has no table before it. */
static bool is_value(const struct sql_token *tokens, const struct sql_token *at)
{
	const struct sql_token *clause = clause_of(tokens, at);

	if (follows(tokens, at, ". AS OF )") || sql_token_is(at + 1, "(") ||
	    sql_token_is(clause, "WITH") || is_relation(tokens, at))
		return false;
	/* An alias without AS. */
	if (at > tokens && is_relation(tokens, at - 1) && row_name(at - 1) == at)
		return false;
	if (sql_token_is(at + 1, "."))
		return sql_token_is(at + 2, "*") && sql_token_is(clause, "(");
	return !follows(tokens, at, "(") || !follows(tokens, at - 1, "EXTRACT");
}

static bool has_value(const struct sql_token *tokens, const char *name)
{
	for (const struct sql_token *at = tokens; at->kind != SQL_END; at++)
		if (has_name(at, name) && is_value(tokens, at))
			return true;
	return false;
}

/* The rows of RELATION are values, or it gets other names for its columns, by position. */
static bool is_taken_whole(const struct sql_token *tokens, const struct sql_token *relation)
{
	const struct sql_token *name = row_name(relation);

	if (name != relation && sql_token_is(name->next, "(") &&
	    !follows(tokens, relation, "INTO"))
		return true;
	return sql_token_is_name(name) && has_value(tokens, name->text);
}

bool sql_takes_whole_row(const struct sql_token *tokens, const char *table)
{
	const bool is_used = uses_table(tokens, table);

	for (const struct sql_token *at = tokens; at->kind != SQL_END; at++) {
		/* A cast to the type of its rows. */
		if (has_name(at, table) && follows(tokens, at, ":"))
			return true;
		if (!is_used)
			continue;
		if (sql_token_is(at, "NATURAL"))
			return true;
		if (sql_token_is(at, "EXCLUDED OLD NEW") && is_value(tokens, at))
			return true;
		if (is_relation(tokens, at) && has_all_columns(tokens, at, table) &&
		    is_taken_whole(tokens, at))
			return true;
	}
	return false;
}

bool sql_has_bare_name(const struct sql_token *tokens, const char *table, const char *name)
{
	return uses_table(tokens, table) && has_value(tokens, name);
}
