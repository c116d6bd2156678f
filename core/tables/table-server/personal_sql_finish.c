/* The assignments and the parameters of a statement with personal data. */
#include <cell/internal/table/personal_sql.h>

#include "sql_outline.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/personal.h>

#define refuse(sql, ...) cell_fail(&(sql)->error, CELL_INVALID_ARGUMENT, __VA_ARGS__)

const struct sql_use *sql_personal_use(const struct sql_personal *sql, enum sql_use_kind kind,
				       uint32_t number)
{
	for (size_t i = 0; i < sql->n_uses; i++)
		if (sql->uses[i].kind == kind && sql->uses[i].number == number)
			return &sql->uses[i];
	return NULL;
}

/* Whether each row gets the same from RESULT: a parameter, or NULL. */
static bool is_simple(const struct sql_exec *exec, const struct sql_result *result)
{
	const struct sql_phrase source = exec->source, value = result->value;

	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		return result->parameter ||
		       (value.first + 1 == value.end && sql_token_is(value.first, "NULL"));
	if (sql_token_is(source.first, "VALUES"))
		return result->parameter && source.first[1].next == source.end;
	return result->parameter && sql_token_find(source.first, source.end,
						   "UNION INTERSECT EXCEPT") == source.end;
}

static int assignment_read(struct sql_personal *sql, const struct sql_exec *exec,
			   const struct sql_result *result)
{
	const struct table_table *table = exec->table;
	const int column = (int)(result->column - table->columns);
	const char *name = result->column->name;
	struct sql_use *use;

	if (personal_is_hidden(table, (size_t)column))
		return refuse(sql, "'%s' belongs to personal data, and cannot be set", name);
	if (column == personal_subject_of(table) && !sql_phrase_is_empty(result->value))
		return refuse(sql,
			      "'%s' names the subject whose key seals the row: to change it, "
			      "write the whole row",
			      name);
	if (!personal_is_member(table, name))
		return 0;
	if (!is_simple(exec, result))
		return refuse(
			sql,
			"'%s' is personal data, which the database must not see: give it "
			"one parameter for all rows",
			name);
	use = array_push(sql->arena, sql->uses, sql->n_uses);
	if (!use)
		return no_memory(&sql->error, "a statement");
	*use = (struct sql_use){ .kind = SQL_USE_ASSIGNED,
				 .table = table,
				 .column = result->column,
				 .number = result->parameter };
	return 0;
}

static int assignments_read(struct sql_personal *sql, struct sql_exec *exec)
{
	const int subject = personal_subject_of(exec->table);
	const size_t n_uses = sql->n_uses;
	bool has_subject = exec->kind == TABLE_WRITE_KIND_INSERT || subject < 0;

	for (size_t i = 0; i < exec->n_results; i++) {
		int r = assignment_read(sql, exec, &exec->results[i]);

		if (r < 0)
			return r;
		has_subject |= exec->results[i].column - exec->table->columns == subject;
	}
	if (sql->n_uses > n_uses && !has_subject)
		exec->results[exec->n_results++].column = &exec->table->columns[subject];
	return 0;
}

/* The database gets a hash or NULL for the parameter of USE. No other place can take that. */
static int parameter_check(struct sql_personal *sql, const struct sql_token *at,
			   const struct sql_use *use)
{
	size_t n = 0;

	for (size_t i = 0; i < sql->n_uses; i++)
		n += sql->uses[i].kind == use->kind && sql->uses[i].number == use->number &&
		     sql->uses[i].table == use->table;
	for (; at->kind != SQL_END; at++) {
		if (at->kind != SQL_PARAMETER ||
		    strtoul(at->text + 1, NULL, 10) != use->number)
			continue;
		if (use->kind == SQL_USE_COMPARED && sql_null_test_end(at))
			continue;
		sql->error_offset = (size_t)(at->start - sql->text);
		if (n-- == 0)
			return refuse(
				sql,
				"%s is personal data for '%s', and can have no other use: "
				"add another parameter",
				at->text, use->column->name);
	}
	return 0;
}

int sql_personal_finish(struct sql_personal *sql, struct sql_exec *exec)
{
	const struct sql_token *tokens = sql_tokens_in(sql->syntax, sql->text, sql->arena);
	int r = 0;

	if (!tokens)
		return no_memory(&sql->error, "a statement");
	if (exec && personal_stamp_column(exec->table) >= 0)
		r = assignments_read(sql, exec);
	for (size_t i = 0; r == 0 && i < sql->n_uses; i++)
		if (sql->uses[i].kind != SQL_USE_RESULT)
			r = parameter_check(sql, tokens, &sql->uses[i]);
	return r;
}
