#include <cell/internal/table/exec_note.h>

#include "exec_inside.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <string.h>

/* Whether SOURCE has "t.*", or "* FROM" and a name that is no function's. */
static bool has_star_of_table(struct sql_phrase source)
{
	for (const struct sql_token *at = source.first + 1; at < source.end; at++) {
		const struct sql_token *from;

		if (sql_token_is(at, "TABLE"))
			return true;
		if (!sql_token_is(at, "*") ||
		    !sql_token_is(at - 1, "SELECT DISTINCT ALL , . )") ||
		    !sql_token_is(at + 1, "FROM ,"))
			continue;
		from = sql_token_find(at, source.end, "FROM");
		if (from + 1 < source.end && sql_token_is_name(from + 1) &&
		    !sql_token_is(from + 2, "("))
			return true;
	}
	return false;
}

enum sql_note_kind sql_note_of_select(const struct sql_exec *exec)
{
	if (exec->kind != TABLE_WRITE_KIND_INSERT || sql_token_is(exec->rest.first, "("))
		return SQL_NOTE_NONE;
	if (exec->syntax == SQL_SYNTAX_POSTGRES && has_star_of_table(exec->source))
		return SQL_NOTE_STAR;
	return SQL_NOTE_ORDER;
}

/* An operator calls a function, which may be the owner's. */
static bool is_operator(struct sql_phrase list, const struct sql_token *at)
{
	if (sql_token_is(at, "*"))
		return at > list.first && !sql_token_is(at - 1, ", .");
	return at->kind == SQL_SIGN && strchr("+-/<>=~!@#%^&|`?", *at->start);
}

/* It takes a subquery, a function or an operator. */
static bool may_read(struct sql_phrase list)
{
	for (const struct sql_token *at = list.first; at < list.end; at++)
		if (sql_token_is(at, "SELECT TABLE") || is_operator(list, at) ||
		    (sql_token_is_name(at) && sql_token_is(at + 1, "(") &&
		     !sql_token_is(at, "coalesce nullif greatest least CAST IN AND OR NOT")))
			return true;
	return false;
}

static bool has_subquery(struct sql_phrase list)
{
	for (const struct sql_token *at = list.first; at < list.end; at++)
		if (sql_token_is(at, "SELECT"))
			return true;
	return false;
}

enum sql_note_kind sql_note_of_returning(const struct sql_exec *exec)
{
	if (!may_read(exec->returning) ||
	    (exec->syntax != SQL_SYNTAX_POSTGRES && !has_subquery(exec->returning)))
		return SQL_NOTE_NONE;
	if (exec->kind == TABLE_WRITE_KIND_DELETE)
		return SQL_NOTE_DELETE;
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		return SQL_NOTE_UPDATE;
	if (exec->n_arbiters && exec->n_results > exec->n_inserted)
		return SQL_NOTE_UPSERT;
	return SQL_NOTE_INSERT;
}

void sql_note_put(struct strbuf *out, enum sql_note_kind kind,
		  const struct table_table *table)
{
	if (kind != SQL_NOTE_NONE)
		strbuf_put(out, SQL_NOTE_FORMAT, (int)kind, table->name);
}

enum sql_note_kind sql_note_find(const char *text, const struct table_table *table)
{
	for (const char *at = text; (at = strstr(at, SQL_NOTE_START));) {
		const char *rest;

		at += strlen(SQL_NOTE_START);
		rest = *at ? text_after(at + 1, table->name) : NULL;
		if (rest && strcmp(rest, " */") == 0)
			return (enum sql_note_kind)at[0];
	}
	return SQL_NOTE_NONE;
}

int sql_note_confirm(const char *text, const struct table_table *table,
		     enum sql_note_kind *kind, struct cell_arena *arena,
		     struct cell_error *err)
{
	const struct sql_token *first = sql_tokens_in(SQL_SYNTAX_POSTGRES, text, arena);
	struct sql_exec exec = { .text = text,
				 .syntax = SQL_SYNTAX_POSTGRES,
				 .table = table };

	if (!first)
		return no_memory(err, "a query");
	for (const struct sql_token *at = first; at->kind != SQL_END; at = at->next)
		if (at > first && sql_token_is(at, "FROM"))
			exec.returning = (struct sql_phrase){ .first = first + 1, .end = at };
	if (*kind == SQL_NOTE_DELETE)
		exec.kind = TABLE_WRITE_KIND_DELETE;
	if (sql_exec_check_system_columns(&exec) < 0) {
		*err = exec.error;
		return CELL_INVALID_ARGUMENT;
	}
	if (!may_read(exec.returning))
		*kind = SQL_NOTE_NONE;
	return 0;
}
