/* ON CONFLICT [(columns)] DO NOTHING, or DO UPDATE SET … [WHERE …]. */
#include "exec_inside.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/write_flags.h>
#include <strings.h>

const struct table_column *sql_exec_column(const struct sql_exec *exec, uint32_t number)
{
	const struct table_column *column = exec->table->columns;

	while (column->number != number)
		column++;
	return column;
}

static const struct table_column *inserted_find(const struct sql_exec *exec, const char *name)
{
	for (size_t i = 0; i < exec->n_inserted; i++)
		if (strcasecmp(exec->results[i].column->name, name) == 0 &&
		    !exec->results[i].is_default)
			return exec->results[i].column;
	return NULL;
}

static bool is_excluded(const struct sql_token *at)
{
	return sql_token_is_name(at) && strcasecmp(at->text, "excluded") == 0 &&
	       sql_token_is(at + 1, ".");
}

const struct table_column *sql_exec_excluded(const struct sql_exec *exec,
					     const struct sql_token *at)
{
	if (at < exec->conflict.first || at >= exec->conflict.end || !is_excluded(at))
		return NULL;
	return inserted_find(exec, at[2].text);
}

static bool is_personal(const struct sql_exec *exec, const struct table_column *column)
{
	return personal_is_member(exec->table, column->name) ||
	       personal_is_hidden(exec->table, (size_t)(column - exec->table->columns));
}

/* ---- the keys that may conflict ---- */

/* Whether the columns behind the "(" at OPEN are those of INDEX, in any order. */
static bool is_named(const struct sql_exec *exec, const struct sql_token *open,
		     const struct table_index *index)
{
	if ((size_t)(open->next - open) != 2 * index->n_columns + 1)
		return false;
	for (size_t i = 0; i < index->n_columns; i++) {
		const char *name = sql_exec_column(exec, index->columns[i])->name;
		const struct sql_token *at = open + 1;

		while (at < open->next && strcasecmp(at->text, name) != 0)
			at += 2;
		if (at >= open->next)
			return false;
	}
	return true;
}

/* Left out of an INSERT, it gets NULL or a value that no row has. */
static bool is_always_new(const struct table_column *column)
{
	return column->serial || strcmp(column->fallback, "uuid()") == 0 ||
	       (column->nullable && !*column->fallback && !*column->computed);
}

static int arbiter_add(struct sql_exec *exec, const struct table_index *index,
		       bool is_required)
{
	const struct sql_token *at = exec->conflict.first;

	for (size_t i = 0; i < index->n_columns; i++) {
		const struct table_column *column = sql_exec_column(exec, index->columns[i]);

		if (is_personal(exec, column) || *column->computed)
			return refuse(
				exec, at,
				"ON CONFLICT cannot compare '%s', which is computed or personal: "
				"name another key, or get the row first",
				personal_name_of(exec->table,
						 (size_t)(column - exec->table->columns)));
		if (inserted_find(exec, column->name))
			continue;
		if (!is_required && is_always_new(column))
			return 0;
		return refuse(exec, at,
			      "ON CONFLICT compares '%s', so the INSERT must give it",
			      column->name);
	}
	if (!array_push(exec->arena, exec->arbiters, exec->n_arbiters))
		return no_memory(&exec->error, "a statement");
	exec->arbiters[exec->n_arbiters - 1] = *index;
	return 0;
}

/* OPEN is the "(" of the columns that the clause names; or NULL. */
static int arbiters_find(struct sql_exec *exec, const struct sql_token *open)
{
	const struct table_table *table = exec->table;
	int r = 0;

	if (!table->key || !table->key->n_columns)
		return refuse(exec, exec->conflict.first, "%s has no key: use its put",
			      table->name);
	for (size_t i = 0; r == 0 && i <= table->n_indexes; i++) {
		const struct table_index *index = i ? &table->indexes[i - 1] : table->key;

		if (i && !index->unique)
			continue;
		if (!open)
			r = arbiter_add(exec, index, false);
		else if (is_named(exec, open, index))
			return arbiter_add(exec, index, true);
	}
	if (r < 0 || !open)
		return r;
	return refuse(exec, open, "%s has no key or unique index of these columns",
		      table->name);
}

/* ---- DO UPDATE ---- */

static int excluded_check(struct sql_exec *exec)
{
	for (const struct sql_token *at = exec->conflict.first; at < exec->conflict.end;
	     at++) {
		const struct table_column *column = sql_exec_excluded(exec, at);

		if (is_excluded(at) && !column)
			return refuse(exec, at + 2,
				      "the INSERT gives no column '%.63s': give it there%s",
				      at[2].text,
				      exec->syntax == SQL_SYNTAX_POSTGRES
					      ? ", or SET the column = DEFAULT"
					      : "");
		if (column && is_personal(exec, column))
			return refuse(exec, at + 2,
				      "'%s' is personal data, which the database cannot read",
				      column->name);
	}
	return 0;
}

/* It is planned as an UPDATE, whose results follow those of the INSERT. */
static int update_plan(struct sql_exec *exec, const struct sql_token *set)
{
	struct sql_exec update = *exec;
	const int subject = personal_subject_of(exec->table);

	if (exec->n_arbiters != 1)
		return refuse(exec, exec->conflict.first,
			      "name the key: ON CONFLICT (columns)");
	update.kind = TABLE_WRITE_KIND_INCREMENT;
	update.rest = (struct sql_phrase){ set, exec->conflict.end };
	update.source = (struct sql_phrase){ 0 };
	update.n_results = 0;
	if (sql_exec_plan(&update, exec->table) < 0) {
		exec->error = update.error;
		exec->error_offset = update.error_offset;
		return exec->error.code;
	}
	if (!sql_phrase_is_empty(update.source) || !sql_phrase_is_empty(update.order))
		return refuse(exec, set, "DO UPDATE takes only SET and WHERE");
	for (size_t i = 0; i < update.n_results; i++) {
		const struct sql_result *result = &update.results[i];

		if (!sql_phrase_is_empty(result->value) &&
		    (is_personal(exec, result->column) ||
		     result->column - exec->table->columns == subject))
			return refuse(
				exec, result->value.first,
				"DO UPDATE cannot set '%s', which belongs to personal data",
				result->column->name);
		exec->results[exec->n_results++] = *result;
	}
	exec->condition = update.condition;
	return excluded_check(exec);
}

int sql_exec_plan_conflict(struct sql_exec *exec)
{
	const struct sql_token *at = exec->conflict.first + 2, *open = NULL;

	exec->n_inserted = exec->n_results;
	if (sql_token_is(at, "(")) {
		open = at;
		at = at->next;
	}
	if (!sql_token_is(at, "DO"))
		return sql_exec_expected(exec, at, "DO");
	if (arbiters_find(exec, open) < 0)
		return exec->error.code;
	if (sql_token_is(at + 1, "UPDATE"))
		return update_plan(exec, at + 2);
	if (!sql_token_is(at + 1, "NOTHING"))
		return sql_exec_expected(exec, at + 1, "NOTHING or UPDATE");
	return at + 2 == exec->conflict.end ? 0
					    : sql_exec_expected(exec, at + 2, "RETURNING");
}

uint32_t *sql_exec_numbers(const struct sql_exec *exec, size_t *ret_n)
{
	uint32_t *numbers = cell_arena_calloc(exec->arena,
					      1 + exec->n_results +
						      (exec->n_arbiters + 1) *
							      (1 + exec->table->n_columns),
					      sizeof *numbers);
	size_t n = 0;

	if (!numbers)
		return NULL;
	for (size_t i = 0; i < exec->n_results; i++) {
		numbers[n] = exec->results[i].column->number;
		numbers[n++] |= exec->results[i].is_default ? RESULT_IS_DEFAULT : 0;
		n += exec->n_arbiters && i + 1 == exec->n_inserted;
	}
	for (size_t i = 0; i < exec->n_arbiters; i++) {
		numbers[n++] = 0;
		for (size_t k = 0; k < exec->arbiters[i].n_columns; k++)
			numbers[n++] = exec->arbiters[i].columns[k];
	}
	if (table_is_external(exec->table) && !sql_phrase_is_empty(exec->conflict) &&
	    sql_token_is(exec->conflict.first + 2, "DO") &&
	    exec->n_results == exec->n_inserted)
		numbers[0] |= RESULT_SKIPS_ANY_CONFLICT;
	*ret_n = n + sql_exec_put_returned(exec, numbers + n);
	return numbers;
}
