#include "signature_exec.h"

#include "macros.h"
#include "signature_personal.h"

#include <cell/cell.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/external.h>
#include <strings.h>

static const struct cell_macro_argument arguments[] = {
	{ .name = "text",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "An UPDATE, DELETE or INSERT; $1 is the first parameter after the call." },
	{ .name = "full_scan",
	  .kind = MACRO_VALUE_KIND_BOOL,
	  .doc = "It is meant to read a whole table: the build does not warn." },
	{ 0 },
};

struct cell_macro signature_exec_macro(const struct cell_macro *query)
{
	struct cell_macro exec = *query;

	exec.name = "exec";
	exec.arguments = arguments;
	exec.doc = "The function runs this UPDATE, DELETE or INSERT; see db-exec(7).\n"
		   "It is one commit, or a part of the call's transaction.";
	return exec;
}

int signature_exec_read(struct signature *q)
{
	const struct macro_parameter *last =
		&q->function->parameters[q->function->n_parameters - 1];
	int r;

	q->exec = cell_arena_calloc(cell_arena(cell_macro_call(q->work)), 1, sizeof *q->exec);
	if (!q->exec)
		return -ENOMEM;
	q->joins = true;
	r = signature_returning_read(q);
	if (r < 0)
		return r;
	q->row = NULL;
	q->shape = SIGNATURE_RUN;
	if (q->exec->back)
		q->ret = NULL;
	if (q->first == 1 && (!q->ret || macro_points_to_uint64(q->work, last->type)))
		return 0;
	return signature_exec_refuse(q);
}

int signature_exec_refuse(struct signature *q)
{
	return cell_macro_refuse(
		q->work, q->mine, NULL,
		"write int %s(struct cell_call *call, parameters…[, uint64_t *ret_n])",
		q->function->name);
}

static int refuse_token(struct signature *q, const struct sql_token *at, const char *why)
{
	return signature_refuse_statement(q, (size_t)(at->start - q->statement),
					  cell_macro_printf(q->work, "'%s' %s", at->text, why)
						  ?: why);
}

static int refuse_sql(struct signature *q)
{
	return signature_refuse_statement(q, q->exec->sql.error_offset,
					  q->exec->sql.error.text);
}

static int table_find(struct signature *q)
{
	struct signature_exec *exec = q->exec;
	struct signature_table *tables;
	size_t n;
	int r = signature_tables(q, &tables, &n);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		if (strcasecmp(tables[i].table.name, exec->sql.name->text) != 0)
			continue;
		if (exec->noun)
			return refuse_token(q, exec->sql.name, "is the name of two tables");
		exec->table = tables[i].table;
		exec->noun = tables[i].noun;
	}
	if (!exec->noun)
		return refuse_token(q, exec->sql.name,
				    "is no table that this file declares or includes");
	return 0;
}

static bool is_number(const struct table_column *column)
{
	return value_kind_of(column->type) > VALUE_BOOL &&
	       value_kind_of(column->type) < VALUE_TEXT;
}

static int parameter_check(struct signature *q, const struct sql_result *result)
{
	const struct table_column *in, *column = result->column;

	if (result->parameter < 1 || result->parameter > q->n_in)
		return 0;
	in = &q->in[result->parameter - 1];
	if (in->type == column->type)
		return 0;
	if (!column_is_exact(in) && !column_is_exact(column) &&
	    (value_kind_of(in->type) == value_kind_of(column->type) ||
	     (is_number(in) && is_number(column))))
		return 0;
	return cell_macro_refuse_member(q->work, in->name, "'%s' is %s, and %s.%s is %s",
					in->name, signature_type(q, in), q->exec->table.name,
					column->name, signature_type(q, column));
}

/* SQL would refuse such a NULL. But SQLite, too, takes one for a serial number. */
static void null_warn(struct signature *q, const struct sql_result *result)
{
	const struct table_column *column = result->column;
	const bool is_postgres = q->exec->sql.syntax == SQL_SYNTAX_POSTGRES;

	if (!result->has_null || column->nullable || column->repeated)
		return;
	if (strcmp(column->fallback, FALLBACK_DATABASE) == 0)
		return;
	if (*column->fallback)
		cell_macro_warn(
			q->work, q->mine,
			"%s.%s cannot be NULL, so this NULL stands for its default: %s",
			q->exec->table.name, column->name,
			is_postgres ? "write DEFAULT" : "leave the column out");
	else if (column->serial && is_postgres)
		cell_macro_warn(q->work, q->mine, "%s.%s cannot be NULL: write DEFAULT",
				q->exec->table.name, column->name);
}

/* A NULL that a column cannot take fails at run time, as in any SQL. */
static int results_take(struct signature *q, bool is_repeated)
{
	struct sql_exec *sql = &q->exec->sql;
	struct table_column *out = cell_arena_calloc(sql->arena, sql->n_results, sizeof *out);
	int r = 0;

	if (!out)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < sql->n_results; i++) {
		out[i] = *sql->results[i].column;
		out[i].nullable = true;
		out[i].encrypted = false;
		null_warn(q, &sql->results[i]);
		r = parameter_check(q, &sql->results[i]);
	}
	if (r == 0 && is_repeated && sql_exec_check_repeatable(sql) < 0)
		r = refuse_sql(q);
	q->out = out;
	q->n_out = sql->n_results;
	q->exec->row.tag = q->exec->noun;
	q->row = &q->exec->row;
	return r;
}

/* The engine checks again when the statement runs. Any other error is the table's own. */
static int order_check(struct signature *q)
{
	struct table_provider *provider = cell_macro_self(q->work);
	struct cell_call *call = cell_macro_call(q->work);
	const struct sql_exec *sql = &q->exec->sql;

	if (!table_is_external(sql->table) || sql_note_of_select(sql) == SQL_NOTE_NONE ||
	    !provider->check_order ||
	    provider->check_order(call, provider, sql->table) != CELL_FAILED_PRECONDITION)
		return 0;
	return signature_refuse_statement(q, (size_t)(sql->name->start - sql->text),
					  cell_error(call)->text);
}

int signature_exec_plan(struct signature *q, enum sql_syntax syntax)
{
	struct sql_exec *sql = &q->exec->sql;
	int r = sql_exec_read(sql, syntax, q->statement,
			      cell_arena(cell_macro_call(q->work)));

	if (r == SQL_EXEC_OTHER)
		return cell_macro_refuse(
			q->work, q->mine, q->value,
			"this is no UPDATE, DELETE or INSERT; a SELECT goes into %s::query",
			q->mine->ns);
	if (r < 0)
		return refuse_sql(q);
	r = table_find(q);
	if (r < 0)
		return r;
	if (sql_exec_plan(sql, &q->exec->table) < 0)
		return refuse_sql(q);
	r = order_check(q);
	if (r < 0)
		return r;
	r = q->personal ? signature_personal_finish(q, sql) : 0;
	if (r < 0)
		return r;
	if (sql_exec_select(sql) < 0)
		return refuse_sql(q);
	return results_take(q,
			    table_engine_of_namespace(q->mine->ns) != table_engine_default());
}

/* The text needs no more than <cell/cell.h>. */
void signature_exec_put(struct signature *q, struct cell_piece *piece, const char *in)
{
	const char *noun = q->personal ? "cell_sealed_query" : "cell_statement";
	size_t n = 0;
	const uint32_t *numbers = sql_exec_numbers(&q->exec->sql, &n);
	const char *write = cell_macro_printf(
		q->work,
		"%s_write(%s, &%s, %s, &cell_%s_table, %d,\n\t\tcell_numbers, %zu, %s)", noun,
		q->function->parameters[0].name, noun, in, q->exec->noun,
		(int)q->exec->sql.kind, n, q->ret ?: "0");

	if (!numbers || !write) {
		(void)cell_macro_refuse(q->work, q->mine, NULL,
					"no memory for the statement");
		return;
	}
	cell_piece_put(
		piece,
		"\textern const struct cell_table cell_%s_table;\n"
		"\textern int cell_statement_write(struct cell_call *, const struct cell_statement *,\n"
		"\t\tconst void *, const struct cell_table *, int, const uint32_t *, size_t, uint64_t *);\n"
		"\tstatic const uint32_t cell_numbers[] = {",
		q->exec->noun);
	for (size_t i = 0; i < n; i++)
		cell_piece_put(piece, " %u,", numbers[i]);
	cell_piece_put(piece, " };\n");
	if (q->exec->back)
		signature_returning_put(q, piece, write);
	else
		cell_piece_put(piece, "\n\treturn %s;\n", write);
}
