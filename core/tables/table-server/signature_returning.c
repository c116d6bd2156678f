/*
 * RETURNING is a query behind the statement's writes, in the same transaction. It finds the
 * rows by their keys. So it shows defaults and computed columns as the database makes them.
 */
#include "signature_exec.h"

#include "exec_inside.h"
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/table/specialize.h>
#include <cell/internal/text.h>

#define SELECT "SELECT "

static bool has_returning(struct signature *q)
{
	const bool is_postgres = strcmp(q->mine->ns, "postgres") == 0;
	const struct sql_token *at =
		sql_tokens_in(is_postgres ? SQL_SYNTAX_POSTGRES : SQL_SYNTAX_SQLITE,
			      q->value->text, cell_arena(cell_macro_call(q->work)));

	while (at && at->kind != SQL_END && !sql_token_is(at, "RETURNING"))
		at = at->next;
	return at && at->kind != SQL_END;
}

int signature_returning_read(struct signature *q)
{
	struct signature *back;

	if (!has_returning(q))
		return 0;
	if (!q->row || q->shape == SIGNATURE_STREAM ||
	    (q->shape == SIGNATURE_SCALAR && strcmp(q->ret, "ret_n") == 0))
		return cell_macro_refuse(
			q->work, q->mine, NULL,
			"RETURNING gives rows: '%s' must take them in 'ret', or in 'ret_n' and 'ret_rows'",
			q->function->name);
	back = cell_arena_alloc(cell_arena(cell_macro_call(q->work)), sizeof *back);
	if (!back)
		return -ENOMEM;
	*back = *q;
	back->exec = NULL;
	back->n = 0;
	q->exec->back = back;
	return table_columns_of(q->work, back->row, &back->out, &back->n_out);
}

/* ---- the query ---- */

/* Whether "IN ($1)" can take all keys at once. Else the query runs for each row. */
static bool takes_list(const struct sql_exec *sql)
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

static int list_check(struct signature *q, struct sql_phrase list)
{
	for (const struct sql_token *at = list.first; at < list.end; at++)
		if (at->kind == SQL_PARAMETER)
			return signature_exec_refuse_token(q, at,
							   "cannot stand in RETURNING");
	for (const struct sql_token *at = list.first; at < list.end; at = at->next)
		if (is_aggregate(at) || sql_token_is(at, "OVER DISTINCT"))
			if (!sql_token_is(at - 1, "IS NOT"))
				return signature_exec_refuse_token(
					q, at, "cannot stand in RETURNING");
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

	strbuf_put(&out, SELECT "%.*s FROM ", (int)(sql->returning.end[-1].end - list), list);
	sql_exec_put_target(sql, &out);
	if (takes_list(sql)) {
		key_put(sql, " WHERE ", 0, &out);
		key_put(sql, " IN ($1) ORDER BY ", 0, &out);
		return strbuf_text(&out);
	}
	for (size_t i = 0; i < n_keys; i++) {
		key_put(sql, i ? " AND " : " WHERE ", i, &out);
		strbuf_put(&out, " = $%zu", i + 1);
	}
	return strbuf_text(&out);
}

int signature_returning_check(struct signature *q, signature_check_fn *check, void *userdata)
{
	const struct sql_exec *sql = &q->exec->sql;
	const size_t n = sql->table->key ? sql->table->key->n_columns : 0;
	struct table_column *in = cell_arena_calloc(sql->arena, n + 1, sizeof *in);
	struct signature *back = q->exec->back;
	struct sql_bound bound = { .text = text_make(sql, n), .types = in, .n_types = n };
	struct cell_error err;
	int r = list_check(q, sql->returning);

	if (r < 0)
		return r;
	if (!in || !bound.text)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		in[i] = *sql_exec_column(sql, sql->table->key->columns[i]);
		in[i].number = (uint32_t)i + 1;
		in[i].repeated = takes_list(sql);
		in[i].native = "";
	}
	back->in = in;
	back->n_in = n;
	back->statement = bound.text;
	back->shift = (sql->returning.first->start - sql->text) - (ptrdiff_t)strlen(SELECT);
	if (sql_specialize_for_check(&bound, sql->syntax, sql->arena, &err) < 0)
		return cell_macro_refuse(q->work, q->mine, q->value, "%s", err.text);
	back->text = bound.text;
	/* It maps the places of errors. The rewriting has refused personal results. */
	back->personal = q->personal;
	r = check(back, userdata);
	back->personal = NULL;
	return r;
}

/* ---- the body ---- */

void signature_returning_put(struct signature *q, struct cell_piece *piece, const char *write)
{
	const struct signature *back = q->exec->back;
	const char *call = q->function->parameters[0].name;

	cell_piece_put(
		piece,
		"\textern int cell_statement_returning(struct cell_call *, int,\n"
		"\t\tconst struct cell_statement *, const struct cell_table *, _Bool, size_t *, void **);\n"
		"\tstruct cell_atomic cell_atomic = cell_atomic_begin(%s);\n"
		"\tvoid *cell_rows = (void *)0;\n\tint cell_err;\n\n\tdo {\n"
		"\t\tcell_err = cell_atomic.err ? cell_atomic.err : cell_txn_begin(%s);\n"
		"\t\tif (!cell_err)\n\t\t\tcell_err = cell_statement_returning(%s, %s,\n"
		"\t\t\t\tcell_back, &cell_%s_table, %d, %s, &cell_rows);\n"
		"\t} while (cell_atomic_again(&cell_atomic, &cell_err));\n"
		"\tif (cell_err)\n\t\treturn cell_err;\n",
		call, call, call, write, q->exec->noun, takes_list(&q->exec->sql),
		back->shape == SIGNATURE_ALL ? "&cell_n" : "0");
	if (back->shape == SIGNATURE_ALL)
		cell_piece_put(piece, "\t*%s = cell_n;\n\t*%s = (struct %s *)cell_rows;\n",
			       back->ret_n, back->ret, back->row->tag);
	else
		cell_piece_put(piece, "\t__builtin_memcpy(%s, cell_rows, sizeof *%s);\n",
			       back->ret, back->ret);
	cell_piece_put(piece, "\treturn 0;\n");
}
