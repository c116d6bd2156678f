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

static bool goes_to_timestamp(const struct driver_commit *commit, const char *result)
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
				return true;
		}
	}
	return false;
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
					goes_to_timestamp(commit, column->name);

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
