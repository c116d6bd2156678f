/* The function of a statement with RETURNING. exec_returning.c makes its query. */
#include "signature_exec.h"

#include "exec_inside.h"
#include "macros.h"
#include "signature_personal.h"

#include <cell/cell.h>
#include <cell/internal/table/specialize.h>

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

int signature_returning_check(struct signature *q, signature_check_fn *check, void *userdata)
{
	struct sql_exec *sql = &q->exec->sql;
	const size_t n = sql->table->key ? sql->table->key->n_columns : 0;
	struct table_column *in = cell_arena_calloc(sql->arena, n + 1, sizeof *in);
	struct signature *back = q->exec->back;
	struct sql_bound bound = { .types = in, .n_types = n };
	struct cell_error err;
	int r = sql_exec_returning(sql, &bound.text);

	if (r < 0)
		return signature_refuse_statement(q, sql->error_offset, sql->error.text);
	if (!in)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		in[i] = *sql_exec_column(sql, sql->table->key->columns[i]);
		in[i].number = (uint32_t)i + 1;
		in[i].repeated = sql_exec_takes_list(sql);
		in[i].native = "";
	}
	back->returning_of = sql;
	back->in = in;
	back->n_in = n;
	back->statement = bound.text;
	back->shift = (sql->returning.first->start - sql->text) -
		      (ptrdiff_t)strlen(SQL_RETURNING_HEAD);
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
		call, call, call, write, q->exec->noun, sql_exec_takes_list(&q->exec->sql),
		back->shape == SIGNATURE_ALL ? "&cell_n" : "0");
	if (back->shape == SIGNATURE_ALL)
		cell_piece_put(piece, "\t*%s = cell_n;\n\t*%s = (struct %s *)cell_rows;\n",
			       back->ret_n, back->ret, back->row->tag);
	else
		cell_piece_put(piece, "\t__builtin_memcpy(%s, cell_rows, sizeof *%s);\n",
			       back->ret, back->ret);
	cell_piece_put(piece, "\treturn 0;\n");
}
