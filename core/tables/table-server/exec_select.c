/*
 * The SELECT of a statement that writes. PostgreSQL takes the type of a parameter or a string
 * from what stands beside it. So there each value gets its column as a neighbour, in a branch
 * that never runs. An encrypted column has another type on the server, and is left out.
 */
#include "exec_inside.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/text.h>

struct sql_copy {
	size_t from, to, len;
};

static void tokens_put(struct sql_exec *exec, const char *before, struct sql_phrase phrase,
		       const char *after)
{
	struct sql_copy *copy;

	if (sql_phrase_is_empty(phrase))
		return;
	copy = array_push(exec->arena, exec->copies, exec->n_copies);
	if (!copy) {
		exec->select.failed = true;
		return;
	}
	strbuf_put(&exec->select, "%s", before);
	*copy = (struct sql_copy){ .from = (size_t)(phrase.first->start - exec->text),
				   .to = exec->select.len,
				   .len = (size_t)(phrase.end[-1].end -
						   phrase.first->start) };
	strbuf_put(&exec->select, "%.*s%s", (int)copy->len, phrase.first->start, after);
}

/* Errors show the name of a result. With its dot it hides no column from an ORDER BY. */
static void name_put(struct sql_exec *exec, const char *before,
		     const struct table_column *column)
{
	strbuf_put(&exec->select, "%s\"%s.%s\"", before, exec->table->name, column->name);
}

/* Put the "excluded.NAME" at AT, which is a part of an expression. */
static void operand_put(struct sql_exec *exec, const struct sql_token *at)
{
	const char *text = sql_exec_excluded_text(exec, sql_exec_excluded(exec, at));
	struct sql_copy *copy = array_push(exec->arena, exec->copies, exec->n_copies);

	if (!text || !copy) {
		exec->select.failed = true;
		return;
	}
	*copy = (struct sql_copy){ .from = (size_t)(at->start - exec->text),
				   .to = exec->select.len };
	strbuf_put(&exec->select, "%s", text);
}

/* The columns of `excluded` have the names of results. So a bare name means the stored row.
 */
static void phrase_put(struct sql_exec *exec, const char *before, struct sql_phrase phrase,
		       const char *after)
{
	for (const struct sql_token *at = phrase.first; at != phrase.end; at++) {
		const struct table_column *column = sql_exec_excluded(exec, at);

		if (at >= exec->rest.first && sql_exec_is_default(exec, at)) {
			if (at == phrase.first)
				strbuf_put(&exec->select, "%s", before);
			tokens_put(exec, before, (struct sql_phrase){ phrase.first, at }, "");
			strbuf_put(&exec->select, " NULL%s",
				   at + 1 == phrase.end ? after : "");
			phrase.first = at + 1;
			before = " ";
		}
		if (!column || at + 3 > phrase.end)
			continue;
		if (at == phrase.first)
			strbuf_put(&exec->select, "%s", before);
		tokens_put(exec, before, (struct sql_phrase){ phrase.first, at }, " ");
		operand_put(exec, at);
		phrase.first = at + 3;
		before = " ";
		if (sql_phrase_is_empty(phrase))
			strbuf_put(&exec->select, "%s", after);
	}
	tokens_put(exec, before, phrase, after);
}

static void column_put(struct sql_exec *exec, const char *before,
		       const struct table_column *column)
{
	phrase_put(exec, before, (struct sql_phrase){ exec->alias, exec->alias + 1 }, ".");
	strbuf_put(&exec->select, "\"%s\"", column->name);
}

/* A personal column has another name on the server, so a NULL of its type stands for it. */
static void neighbour_put(struct sql_exec *exec, const char *before,
			  const struct table_column *column)
{
	const char *type = column->type == TABLE_COLUMN_TYPE_TEXT ? "text" : "bytea";

	if (!personal_is_member(exec->table, column->name))
		column_put(exec, before, column);
	else if (*column->native)
		strbuf_put(&exec->select, "%sNULL::%s", before, column->native);
	else
		strbuf_put(&exec->select, "%sNULL::%s%s", before, type,
			   column->repeated ? "[]" : "");
}

static void quoted_put(struct strbuf *out, const char *before, const char *name)
{
	strbuf_put(out, "%s\"", before);
	for (const char *at = name; *at; at++)
		strbuf_put(out, "%c%s", *at, *at == '"' ? "\"" : "");
	strbuf_put(out, "\"");
}

/* The cell sqlite shows each statement the names of the struct by itself. */
static bool needs_renaming(const struct sql_exec *exec)
{
	return exec->syntax == SQL_SYNTAX_POSTGRES && external_has_other_names(exec->table);
}

/* A subquery gives an external table the names of its struct. */
static void renamed_put(const struct sql_exec *exec, struct strbuf *out)
{
	const struct table_table *table = exec->table;

	strbuf_put(out, "(SELECT ");
	for (size_t i = 0; i < table->n_columns; i++) {
		const char *member = table->columns[i].name;

		quoted_put(out, i ? ", cell__table." : "cell__table.",
			   external_column_name(table, member));
		quoted_put(out, " AS ", member);
	}
	quoted_put(out, " FROM ", exec->schema);
	quoted_put(out, ".", external_table_name(table));
	strbuf_put(out, " AS cell__table) AS %.*s",
		   (int)(exec->alias->end - exec->alias->start), exec->alias->start);
}

void sql_exec_put_target(const struct sql_exec *exec, struct strbuf *out)
{
	const char *target = exec->target.first->start;

	if (needs_renaming(exec)) {
		renamed_put(exec, out);
		return;
	}
	if (exec->syntax != SQL_SYNTAX_SQLITE && exec->target.first == exec->name)
		strbuf_put(out, "\"%s\".", exec->schema);
	strbuf_put(out, "%.*s", (int)(exec->target.end[-1].end - target), target);
}

/* The search path may lead to another table of that name. */
static void target_put(struct sql_exec *exec)
{
	if (needs_renaming(exec)) {
		renamed_put(exec, &exec->select);
		return;
	}
	if (exec->syntax != SQL_SYNTAX_SQLITE && exec->target.first == exec->name)
		strbuf_put(&exec->select, "\"%s\".", exec->schema);
	phrase_put(exec, "", exec->target, "");
}

/* Text with postgres::type. The server would send that type in its own binary format. */
static bool needs_text_cast(const struct sql_exec *exec, const struct table_column *column)
{
	if (exec->syntax == SQL_SYNTAX_SQLITE || column->type != TABLE_COLUMN_TYPE_TEXT ||
	    column->repeated || column->encrypted || !*column->native)
		return false;
	return strchr(column->native, '[') || !(starts_with(column->native, "varchar") ||
						starts_with(column->native, "char") ||
						starts_with(column->native, "numeric") ||
						starts_with(column->native, "json"));
}

/* The SELECT of the first N results, up to the table that is written. */
static void head_put(struct sql_exec *exec, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct sql_result *result = &exec->results[i];
		const bool has_value = !sql_phrase_is_empty(result->value);

		strbuf_put(&exec->select, i ? ", " : "SELECT ");
		if (has_value &&
		    (exec->syntax == SQL_SYNTAX_SQLITE || result->column->encrypted)) {
			phrase_put(exec, "(", result->value, ")");
		} else if (has_value) {
			phrase_put(exec, "CASE WHEN true THEN (", result->value, ")");
			neighbour_put(exec, " ELSE ", result->column);
			strbuf_put(&exec->select, " END");
		} else if (result->column->encrypted) {
			strbuf_put(&exec->select, "NULL");
		} else {
			neighbour_put(exec, "", result->column);
		}
		if (!exec->n_arbiters && needs_text_cast(exec, result->column))
			strbuf_put(&exec->select, "::text");
		name_put(exec, " AS ", result->column);
	}
	strbuf_put(&exec->select, " FROM ");
	/* In SQLite, a join among them would take in any table before them. */
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		phrase_put(exec, "", exec->source, ", ");
	target_put(exec);
}

/*
 * A condition that always holds, and has RESULT's value in it. SQLite takes max(x) as a
 * result, but refuses it there. celldb also checks there how an enum or a time is written.
 */
static void guard_put(struct sql_exec *exec, const struct sql_result *result)
{
	const struct sql_phrase value = result->value;
	const struct table_column *column = result->column;

	if (sql_phrase_is_empty(value) || result->parameter)
		return;
	if (column->type == TABLE_COLUMN_TYPE_ENUM ||
	    column->type == TABLE_COLUMN_TYPE_TIME || column_is_exact(column)) {
		column_put(exec, " AND (1 = 1 OR ", column);
		phrase_put(exec, " = (", value, "))");
	} else if (sql_token_find(value.first, value.end, "(") != value.end) {
		phrase_put(exec, " AND (1 = 1 OR (", value, "))");
	}
}

static void change_put(struct sql_exec *exec)
{
	phrase_put(exec, "", exec->with, " ");
	head_put(exec, exec->n_results);
	phrase_put(exec, " WHERE (", exec->condition, ")");
	if (sql_phrase_is_empty(exec->condition))
		strbuf_put(&exec->select, " WHERE 1 = 1");
	for (size_t i = 0; exec->syntax == SQL_SYNTAX_SQLITE && i < exec->n_results; i++)
		guard_put(exec, &exec->results[i]);
	phrase_put(exec, " ", exec->order, "");
}

static void sqlite_rows_put(struct sql_exec *exec, size_t n)
{
	phrase_put(exec, "", exec->with, ", ");
	if (sql_phrase_is_empty(exec->with))
		strbuf_put(&exec->select, "WITH ");
	for (size_t i = 0; i < n; i++)
		name_put(exec, i ? ", " : "\"of new rows\"(", exec->results[i].column);
	phrase_put(exec, ") AS (", exec->source, ") ");
}

/* VALUES would fix its types by itself, so each of its rows becomes a SELECT. */
static void postgres_rows_put(struct sql_exec *exec, size_t n)
{
	const struct sql_token *at = exec->source.first;

	head_put(exec, n);
	strbuf_put(&exec->select, " WHERE false");
	for (;
	     sql_token_is(at, "VALUES ,") && sql_token_is(at + 1, "(") && at + 2 < at[1].next;
	     at = at[1].next)
		phrase_put(exec, " UNION ALL (SELECT ",
			   (struct sql_phrase){ at + 2, at[1].next }, "");
	phrase_put(exec, " UNION ALL (", (struct sql_phrase){ at, exec->source.end }, ")");
}

static void insert_put(struct sql_exec *exec)
{
	if (exec->syntax == SQL_SYNTAX_SQLITE) {
		sqlite_rows_put(exec, exec->n_results);
		strbuf_put(&exec->select, "SELECT * FROM \"of new rows\"");
		return;
	}
	phrase_put(exec, "", exec->with, " ");
	postgres_rows_put(exec, exec->n_results);
}

/* ---- ON CONFLICT ---- */

static void match_put(struct sql_exec *exec, const char *before,
		      const struct table_index *key)
{
	for (size_t i = 0; i < key->n_columns; i++) {
		const struct table_column *column = sql_exec_column(exec, key->columns[i]);

		column_put(exec, i ? " AND " : before, column);
		name_put(exec, " = excluded.", column);
	}
}

/* Whether RESULT is "x = excluded.x". The write then gives the value its column's type. */
static bool is_copy(const struct sql_exec *exec, const struct sql_result *result)
{
	return result->value.end - result->value.first == 3 &&
	       sql_exec_excluded(exec, result->value.first) == result->column;
}

/* A result of DO UPDATE. The first is of the key, and so NULL for a new row. */
static void update_put(struct sql_exec *exec, const struct sql_result *result)
{
	if (sql_phrase_is_empty(result->value)) {
		column_put(exec, ", ", result->column);
		return;
	}
	column_put(exec, ", CASE WHEN ", exec->results[exec->n_inserted].column);
	if (is_copy(exec, result)) {
		tokens_put(exec, " IS NOT NULL THEN (",
			   (struct sql_phrase){ result->value.first,
						result->value.first + 2 },
			   "");
		name_put(exec, "", result->column);
		strbuf_put(&exec->select, ")");
	} else {
		phrase_put(exec, " IS NOT NULL THEN (", result->value, ")");
	}
	if (exec->syntax != SQL_SYNTAX_SQLITE && !result->column->encrypted)
		column_put(exec, " ELSE ", result->column);
	strbuf_put(&exec->select, " END");
}

/* The SELECT up to the new rows. */
static void excluded_put(struct sql_exec *exec)
{
	if (exec->syntax == SQL_SYNTAX_SQLITE)
		sqlite_rows_put(exec, exec->n_inserted);
	else
		phrase_put(exec, "", exec->with, " ");
	for (size_t i = 0; i < exec->n_results; i++) {
		if (i < exec->n_inserted)
			name_put(exec, i ? ", excluded." : "SELECT excluded.",
				 exec->results[i].column);
		else
			update_put(exec, &exec->results[i]);
		if (needs_text_cast(exec, exec->results[i].column))
			strbuf_put(&exec->select, "::text");
		name_put(exec, " AS ", exec->results[i].column);
	}
	if (exec->syntax == SQL_SYNTAX_SQLITE) {
		strbuf_put(&exec->select, " FROM \"of new rows\" AS excluded");
		return;
	}
	strbuf_put(&exec->select, " FROM (");
	postgres_rows_put(exec, exec->n_inserted);
	strbuf_put(&exec->select, ") AS excluded");
}

static void do_nothing_put(struct sql_exec *exec)
{
	excluded_put(exec);
	for (size_t i = 0; i < exec->n_arbiters; i++) {
		strbuf_put(&exec->select, " %s NOT EXISTS (SELECT 1 FROM ",
			   i ? "AND" : "WHERE");
		target_put(exec);
		match_put(exec, " WHERE ", &exec->arbiters[i]);
		strbuf_put(&exec->select, ")");
	}
}

static void do_update_put(struct sql_exec *exec)
{
	excluded_put(exec);
	strbuf_put(&exec->select, " LEFT JOIN ");
	target_put(exec);
	match_put(exec, " ON ", exec->arbiters);
	strbuf_put(&exec->select, " WHERE 1 = 1");
	if (!sql_phrase_is_empty(exec->condition))
		column_put(exec, " AND (", exec->results[exec->n_inserted].column);
	phrase_put(exec, " IS NULL OR (", exec->condition, "))");
	for (size_t i = exec->n_inserted;
	     exec->syntax == SQL_SYNTAX_SQLITE && i < exec->n_results; i++)
		guard_put(exec, &exec->results[i]);
}

/* ---- the whole ---- */

int sql_exec_select(struct sql_exec *exec)
{
	exec->select = strbuf_new(exec->arena);
	exec->n_copies = 0;
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		change_put(exec);
	else if (!exec->n_arbiters)
		insert_put(exec);
	else if (exec->n_results == exec->n_inserted)
		do_nothing_put(exec);
	else
		do_update_put(exec);
	sql_note_put(&exec->select, sql_note_of_select(exec), exec->table);
	return exec->select.failed ? no_memory(&exec->error, "a statement") : 0;
}

size_t sql_exec_offset(const struct sql_exec *exec, size_t offset)
{
	size_t found = 0;

	/* The parenthesis before a copy counts as its start. */
	for (size_t i = 0; i < exec->n_copies && exec->copies[i].to <= offset + 1; i++) {
		const struct sql_copy *copy = &exec->copies[i];
		const size_t within = offset < copy->to ? 0 : offset - copy->to;

		found = copy->from + (within < copy->len ? within : copy->len);
	}
	return found;
}
