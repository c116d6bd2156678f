/*
 * The SELECT of a statement that writes. PostgreSQL takes the type of a parameter or a string
 * from what stands beside it. So there each value gets its column as a neighbour, in a branch
 * that never runs. An encrypted column has another type on the server, and is left out.
 */
#include <cell/internal/table/exec.h>

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/text.h>

struct sql_copy {
	size_t from, to, len;
};

static void phrase_put(struct sql_exec *exec, const char *before, struct sql_phrase phrase,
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

/* Errors show the name of a result. With its dot it hides no column from an ORDER BY. */
static void name_put(struct sql_exec *exec, const char *before,
		     const struct table_column *column)
{
	strbuf_put(&exec->select, "%s\"%s.%s\"", before, exec->table->name, column->name);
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

/* The SELECT up to the table that is written. */
static void head_put(struct sql_exec *exec)
{
	phrase_put(exec, "", exec->with, " ");
	for (size_t i = 0; i < exec->n_results; i++) {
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
		if (needs_text_cast(exec, result->column))
			strbuf_put(&exec->select, "::text");
		name_put(exec, " AS ", result->column);
	}
	strbuf_put(&exec->select, " FROM ");
	/* In SQLite, a join among them would take in any table before them. */
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		phrase_put(exec, "", exec->source, ", ");
	/* The search path may lead to another table of that name. */
	if (exec->syntax != SQL_SYNTAX_SQLITE && exec->target.first == exec->name)
		strbuf_put(&exec->select, "\"%s\".", exec->schema);
	phrase_put(exec, "", exec->target, "");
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
	head_put(exec);
	phrase_put(exec, " WHERE (", exec->condition, ")");
	if (sql_phrase_is_empty(exec->condition))
		strbuf_put(&exec->select, " WHERE 1 = 1");
	for (size_t i = 0; exec->syntax == SQL_SYNTAX_SQLITE && i < exec->n_results; i++)
		guard_put(exec, &exec->results[i]);
	phrase_put(exec, " ", exec->order, "");
}

static void sqlite_insert_put(struct sql_exec *exec)
{
	phrase_put(exec, "", exec->with, ", ");
	if (sql_phrase_is_empty(exec->with))
		strbuf_put(&exec->select, "WITH ");
	for (size_t i = 0; i < exec->n_results; i++)
		name_put(exec, i ? ", " : "\"of new rows\"(", exec->results[i].column);
	phrase_put(exec, ") AS (", exec->source, ") SELECT * FROM \"of new rows\"");
}

/* VALUES would fix its types by itself, so each of its rows becomes a SELECT. */
static void postgres_insert_put(struct sql_exec *exec)
{
	const struct sql_token *at = exec->source.first;

	head_put(exec);
	strbuf_put(&exec->select, " WHERE false");
	for (;
	     sql_token_is(at, "VALUES ,") && sql_token_is(at + 1, "(") && at + 2 < at[1].next;
	     at = at[1].next)
		phrase_put(exec, " UNION ALL (SELECT ",
			   (struct sql_phrase){ at + 2, at[1].next }, "");
	phrase_put(exec, " UNION ALL (", (struct sql_phrase){ at, exec->source.end }, ")");
}

int sql_exec_select(struct sql_exec *exec)
{
	exec->select = strbuf_new(exec->arena);
	exec->n_copies = 0;
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		change_put(exec);
	else if (exec->syntax == SQL_SYNTAX_SQLITE)
		sqlite_insert_put(exec);
	else
		postgres_insert_put(exec);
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
