/* exec: the steps of signature.h for a statement that writes. Each reports its own errors. */
#pragma once

#include <cell/internal/table/exec.h>
#include <cell/internal/table/signature.h>

struct signature_exec {
	struct sql_exec sql;
	struct table_table table; /* that it writes */
	const char *noun;         /* the prefix of that table */
	struct macro_type row;    /* only its tag, for messages */
	struct signature *back;   /* the query of RETURNING; or NULL */
};

/* The macro `exec` of a database that has the macro QUERY. */
struct cell_macro signature_exec_macro(const struct cell_macro *query);

/* The function has another shape than it must. */
int signature_exec_refuse(struct signature *q);
/* Set `exec`, and read the function's result. */
int signature_exec_read(struct signature *q);
/* Make the SELECT, and give Q its columns. */
int signature_exec_plan(struct signature *q, enum sql_syntax syntax);
/* The end of the body. IN is the text for its parameters. */
void signature_exec_put(struct signature *q, struct cell_piece *piece, const char *in);

/* ---- signature_returning.c ---- */

/* If the statement has RETURNING: set `back`, with the function's results. */
int signature_returning_read(struct signature *q);
int signature_returning_check(struct signature *q, signature_check_fn *check, void *userdata);
/* The end of the body. WRITE is the call that makes the writes; `cell_back` is the query. */
void signature_returning_put(struct signature *q, struct cell_piece *piece,
			     const char *write);
