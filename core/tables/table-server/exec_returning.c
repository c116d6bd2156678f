/*
 * RETURNING is a query behind the statement's writes, in the same transaction. It finds the
 * rows by their keys. So it shows defaults and computed columns as the database makes them.
 */
#include "exec_inside.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/write_flags.h>
#include <cell/internal/text.h>
#include <strings.h>

/* Whether "IN ($1)" can take all keys at once. Else the query runs for each row. */
bool sql_exec_takes_list(const struct sql_exec *sql)
{
	const struct table_column *column;

	if (!sql->table->key || sql->table->key->n_columns != 1)
		return false;
	column = sql_exec_column(sql, sql->table->key->columns[0]);
	if (column->type == TABLE_COLUMN_TYPE_TEXT)
		return !*column->native || starts_with(column->native, "varchar");
	return !*column->native && (column->type == TABLE_COLUMN_TYPE_INT32 ||
				    column->type == TABLE_COLUMN_TYPE_UINT32 ||
				    column->type == TABLE_COLUMN_TYPE_INT64 ||
				    column->type == TABLE_COLUMN_TYPE_UINT64);
}

static bool is_aggregate(const struct sql_token *at)
{
	return sql_token_is(at, "count sum avg total min max group_concat") &&
	       sql_token_is(at + 1, "(") &&
	       sql_token_find(at + 2, at[1].next, ",") == at[1].next;
}

static bool is_column(const struct sql_exec *sql, const struct sql_token *at)
{
	for (size_t i = 0; i < sql->table->n_columns; i++)
		if (strcasecmp(sql->table->columns[i].name, at->text) == 0)
			return true;
	return false;
}

/* The commit makes the write anew, and PostgreSQL then gives these other values. */
static bool is_system_column(const struct sql_exec *sql, const struct sql_token *at)
{
	if (sql->syntax != SQL_SYNTAX_POSTGRES || sql_token_is(at - 1, "AS") ||
	    !sql_token_is(at, "xmax cmin cmax xmin ctid") || is_column(sql, at))
		return false;
	return sql->kind != TABLE_WRITE_KIND_DELETE || !sql_token_is(at, "xmin ctid");
}

int sql_exec_check_system_columns(struct sql_exec *sql)
{
	const struct sql_phrase list = sql->returning;

	for (const struct sql_token *at = list.first; at < list.end; at++)
		if (is_system_column(sql, at))
			return refuse(
				sql, at,
				"'%s' is a system column, which the RETURNING of an exec "
				"cannot give: run it with postgres::query, outside of a "
				"transaction",
				at->text);
	return 0;
}

/* ---- the columns that the list names ---- */

static bool is_star(struct sql_phrase list, const struct sql_token *at)
{
	return sql_token_is(at, "*") && (at == list.first || sql_token_is(at - 1, ", ."));
}

/* Whether AT is a name that may stand for a value. */
static bool is_operand(const struct sql_token *at)
{
	return sql_token_is_name(at) && !sql_token_is(at + 1, "( .") &&
	       !sql_token_is(at - 1, "AS : :: COLLATE") &&
	       !sql_token_is(at,
			     "AS CASE WHEN THEN ELSE END IS NOT NULL AND OR TRUE FALSE IN "
			     "LIKE ILIKE BETWEEN DISTINCT FROM AT TIME ZONE COLLATE");
}

/* Whether the list may have COLUMN. NULL stands for those that the struct lacks. */
static bool list_has(const struct sql_exec *sql, const struct table_column *column)
{
	const struct sql_phrase list = sql->returning;

	for (const struct sql_token *at = list.first; at < list.end; at++) {
		if (is_star(list, at))
			return true;
		if (column && sql_token_is_name(at) && !sql_token_is(at - 1, "AS") &&
		    strcasecmp(at->text, column->name) == 0)
			return true;
		if (!is_operand(at) || is_column(sql, at))
			continue;
		/* In PostgreSQL, the table's name stands for its whole row. */
		if (!column || strcasecmp(at->text, sql->alias->text) == 0)
			return true;
	}
	return false;
}

size_t sql_exec_put_returned(const struct sql_exec *sql, uint32_t *numbers)
{
	size_t n = 0;

	if (sql_phrase_is_empty(sql->returning) || sql->kind == TABLE_WRITE_KIND_DELETE)
		return 0;
	if (sql->kind == TABLE_WRITE_KIND_INCREMENT)
		numbers[n++] = 0;
	for (size_t i = 0; i < sql->table->n_columns; i++)
		if (list_has(sql, &sql->table->columns[i]))
			numbers[n++] = RESULT_IS_RETURNED | sql->table->columns[i].number;
	if (sql->syntax == SQL_SYNTAX_POSTGRES && list_has(sql, NULL))
		numbers[n++] = RESULT_IS_RETURNED;
	return n;
}

/* ---- the query ---- */

static int list_check(struct sql_exec *sql)
{
	const struct sql_phrase list = sql->returning;

	for (const struct sql_token *at = list.first; at < list.end; at++)
		if (at->kind == SQL_PARAMETER)
			return refuse(sql, at, "'%s' cannot stand in RETURNING", at->text);
	if (sql_exec_check_system_columns(sql) < 0)
		return CELL_INVALID_ARGUMENT;
	for (const struct sql_token *at = list.first; at < list.end; at = at->next)
		if (is_aggregate(at) || sql_token_is(at, "OVER DISTINCT"))
			if (!sql_token_is(at - 1, "IS NOT"))
				return refuse(sql, at, "'%s' cannot stand in RETURNING",
					      at->text);
	return 0;
}

static void key_put(const struct sql_exec *sql, const char *before, size_t i,
		    struct strbuf *out)
{
	strbuf_put(out, "%s%.*s.\"%s\"", before, (int)(sql->alias->end - sql->alias->start),
		   sql->alias->start,
		   sql_exec_column(sql, sql->table->key->columns[i])->name);
}

static const char *text_make(const struct sql_exec *sql, size_t n_keys)
{
	const char *list = sql->returning.first->start;
	struct strbuf out = strbuf_new(sql->arena);

	strbuf_put(&out, SQL_RETURNING_HEAD "%.*s FROM ",
		   (int)(sql->returning.end[-1].end - list), list);
	sql_exec_put_target(sql, &out);
	if (sql_exec_takes_list(sql)) {
		key_put(sql, " WHERE ", 0, &out);
		key_put(sql, " IN ($1) ORDER BY ", 0, &out);
	} else {
		for (size_t i = 0; i < n_keys; i++) {
			key_put(sql, i ? " AND " : " WHERE ", i, &out);
			strbuf_put(&out, " = $%zu", i + 1);
		}
	}
	sql_note_put(&out, sql_note_of_returning(sql), sql->table);
	return strbuf_text(&out);
}

int sql_exec_returning(struct sql_exec *sql, const char **ret_text)
{
	const char *text;
	int r = list_check(sql);

	if (r < 0)
		return r;
	text = text_make(sql, sql->table->key ? sql->table->key->n_columns : 0);
	if (!text)
		return no_memory(&sql->error, "a statement");
	*ret_text = text;
	return 0;
}
