#include "zone.h"

#include "../postgres.h"
#include "../sql/view.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/token.h>
#include <stdio.h>
#include <stdlib.h>

#define TIMESTAMP_OID   1114
#define TIMESTAMPTZ_OID 1184
/* The server cuts a longer name. */
#define NAME_BYTES_MAX 63

static bool is_time(uint32_t oid)
{
	return oid == TIMESTAMP_OID || oid == TIMESTAMPTZ_OID;
}

/* ---- parameters ---- */

/* A test for NULL gives a parameter no type. */
static bool is_typed_use(const struct sql_token *at)
{
	return at->kind == SQL_PARAMETER && !sql_token_is(at + 1, "IS");
}

static int split_make(struct cell_call *call, const struct zoned *it, struct zoned *ret)
{
	struct cell_arena *arena = cell_arena(call);
	const size_t n = it->described.n_parameters;
	const struct sql_token *at = sql_tokens_in(SQL_SYNTAX_POSTGRES, it->text, arena);
	bool *is_used = cell_arena_calloc(arena, n, sizeof *is_used);
	struct strbuf sql = strbuf_new(arena);
	const char *rest = it->text;

	if (!at || !is_used)
		return no_memory(cell_error_slot(call), "a query");
	for (; at->kind != SQL_END; at++) {
		const size_t i = is_typed_use(at) ? strtoul(at->text + 1, NULL, 10) - 1 : n;

		if (i >= n || !is_time(it->described.parameters[i]))
			continue;
		if (!is_used[i]) {
			is_used[i] = true;
			continue;
		}
		if (!array_push(arena, ret->origins, ret->n_added))
			return no_memory(cell_error_slot(call), "a query");
		ret->origins[ret->n_added - 1] = i;
		strbuf_put(&sql, "%.*s$%zu", (int)(at->start - rest), rest, n + ret->n_added);
		rest = at->end;
	}
	strbuf_put(&sql, "%s", rest);
	ret->text = strbuf_text(&sql);
	return ret->text ? 0 : no_memory(cell_error_slot(call), "a query");
}

static bool split_matters(const struct zoned *split)
{
	const uint32_t *types = split->described.parameters;
	const size_t n = split->described.n_parameters - split->n_added;
	bool differs = false;

	for (size_t i = 0; i < split->n_added; i++) {
		if (!is_time(types[n + i]) || !is_time(types[split->origins[i]]))
			return false;
		differs |= types[n + i] != types[split->origins[i]];
	}
	return differs;
}

int zone_split_parameters(struct cell_call *call, struct pg_session *session,
			  bool is_in_transaction, struct zoned *it)
{
	struct zoned split = { 0 };
	bool has_time = false;
	int r;

	for (size_t i = 0; i < it->described.n_parameters; i++)
		has_time |= is_time(it->described.parameters[i]);
	if (!has_time || pg_zone_is_utc(session))
		return 0;
	r = split_make(call, it, &split);
	if (r || !split.n_added)
		return r;
	if (is_in_transaction)
		r = pg_do(call, session, "SAVEPOINT cell_zone", NULL, 0, NULL);
	if (!r)
		r = pg_describe(call, session, split.text, &split.described);
	if (!r && split_matters(&split))
		*it = split;
	/* Class 42: a use has no type of its own, or must equal another, as in GROUP BY. */
	if (!r || !pg_fault_is(session, "42"))
		return r;
	return pg_do(call, session, is_in_transaction ? "ROLLBACK TO cell_zone" : "SELECT",
		     NULL, 0, NULL);
}

/* ---- results ---- */

/* The type of the column of RESULT, if that has `timestamp` or a list of it; or NULL. */
static const struct type *timestamp_find(const struct driver_commit *commit,
					 const char *result)
{
	for (size_t t = 0; t < commit->in->n_tables; t++) {
		const struct driver_view *view = commit->known[t];

		for (size_t i = 0; i < view->schema->n_columns; i++) {
			char name[NAME_BYTES_MAX + 1];

			if (view_type(view, i)->oid != TIMESTAMP_OID)
				continue;
			(void)snprintf(name, sizeof name, "%s.%s", view->schema->told->name,
				       view->columns[i].told->name);
			if (strcmp(name, result) == 0)
				return view_type(view, i);
		}
	}
	return NULL;
}

int zone_cast_results(struct cell_call *call, struct pg_session *session,
		      const struct driver_commit *commit, struct zoned *it)
{
	struct strbuf sql = strbuf_new(cell_arena(call));
	const size_t n = it->described.n_columns;
	bool has_cast = false;

	if (pg_zone_is_utc(session))
		return 0;
	for (size_t i = 0; i < n; i++) {
		const struct pg_described_column *column = &it->described.columns[i];
		const bool needs_cast = column->oid == TIMESTAMPTZ_OID &&
					timestamp_find(commit, column->name);

		strbuf_put(&sql, "%sc%zu%s", i ? ", " : "SELECT ", i,
			   needs_cast ? "::timestamp" : "");
		has_cast |= needs_cast;
	}
	if (!has_cast)
		return 0;
	strbuf_put(&sql, " FROM (%s) AS cell__zoned", it->text);
	for (size_t i = 0; i < n; i++)
		strbuf_put(&sql, "%sc%zu", i ? ", " : " (", i);
	strbuf_put(&sql, ")");
	it->text = strbuf_text(&sql);
	if (!it->text)
		return no_memory(cell_error_slot(call), "a query");
	return pg_describe(call, session, it->text, &it->described);
}

/* ---- rows of VALUES ---- */

#define ROW_START " UNION ALL (SELECT "

/* Add the text from *REST on, up to the last cast of the row at OPEN. HEAD is its SELECT. */
static void row_put(struct strbuf *sql, const char **rest, const struct driver_commit *commit,
		    const struct sql_token *head, const struct sql_token *open)
{
	const struct sql_token *end = open->next - 1;

	for (const struct sql_token *at = open + 1;
	     at + 1 < end && !sql_token_is(head, "FROM");) {
		const struct sql_token *value = at + 1;
		const struct type *type;

		head = sql_token_find(head + 1, open, ", FROM");
		at = sql_token_find(value, end, ",");
		type = timestamp_find(commit, head[-1].text);
		if (!type || at == value)
			continue;
		strbuf_put(sql, "%.*sCAST(%.*s AS timestamp%s)", (int)(value->start - *rest),
			   *rest, (int)(at[-1].end - value->start), value->start,
			   type->is_array ? "[]" : "");
		*rest = at[-1].end;
	}
}

const char *zone_cast_rows(const char *text, const struct driver_commit *commit,
			   struct cell_arena *arena)
{
	const char *first_row = strstr(text, " WHERE false" ROW_START);
	struct strbuf sql = strbuf_new(arena);
	const struct sql_token *at, *head = NULL;

	if (!first_row || !strstr(first_row + strlen(" WHERE false" ROW_START), ROW_START))
		return text;
	at = sql_tokens_in(SQL_SYNTAX_POSTGRES, text, arena);
	if (!at)
		return NULL;
	while (at->kind != SQL_END && at->start < first_row) {
		if (sql_token_is(at, "SELECT"))
			head = at;
		/* Enter only the parentheses that have the rows. */
		at = at->next[-1].end > first_row ? at + 1 : at->next;
	}
	if (!head || !sql_token_is(at, "WHERE") || !sql_token_is(at[4].next, "UNION"))
		return text;
	for (at += 2; sql_token_is(at, "UNION") && sql_token_is(at + 1, "ALL") &&
		      sql_token_is(at + 2, "(") && sql_token_is(at + 3, "SELECT");
	     at = at[2].next)
		row_put(&sql, &text, commit, head, at + 2);
	strbuf_put(&sql, "%s", text);
	return strbuf_text(&sql);
}
