/* One run of SQL that writes. Only for table_exec.c and the files beside it. */
#pragma once

#include "table_conflict.h"
#include "txn_trial.h"

/* A commit has at most so many writes. */
#define EXEC_ROWS_MAX 200000

/* The write that a row of the query becomes. */
struct action {
	enum table_write_kind kind;
	uint32_t *results; /* for each column of the table: the number of its result, or 0 */
	bool *is_default;  /* for each: a NULL result stands for the keyword DEFAULT */
};

/* Rows of the query, for later. */
struct results {
	struct cell_bytes *at;
	size_t n;
};

struct exec {
	struct cell_call *call;
	struct cell_query query;
	struct cell_statement statement;
	const void *parameters;
	const struct cell_table *table;
	const struct table_write_hook *hook; /* or NULL */
	struct action action;
	struct action update; /* of DO UPDATE */
	uint32_t found;       /* the result that a row has if it gets that; or 0 */
	bool has_clause;      /* ON CONFLICT, or the RETURNING of an UPDATE */
	bool tries_rows;      /* the database says of each row whether it conflicts */
	bool skips_any;       /* DO NOTHING also means the indexes that the struct lacks */
	bool is_by_place;     /* an INSERT without a list of columns */
	bool is_counted;      /* the caller wants the number of deleted rows */
	bool *is_excluded; /* for each column: the statement uses it of `excluded`; or NULL */
	const uint32_t *returned; /* the numbers with RESULT_IS_RETURNED */
	size_t n_returned;
	struct known_traits traits;
	struct conflicts conflicts;
	uint64_t n_before; /* writes of the transaction before this run */
	uint64_t n_rows;
	uint64_t n_updated; /* of those, by DO UPDATE */
	size_t size_bytes;
	struct cell_arena scratch; /* of one row */
	struct results waiting;    /* for the check of those that conflict */
	struct results proposed;   /* they conflict, and are not checked yet */
	struct cell_arena kept;    /* has both */
};

static inline bool exec_column_has_default(const struct cell_column *column)
{
	return column->fallback ||
	       column->flags & (CELL_COLUMN_SERIAL | CELL_COLUMN_NOW | CELL_COLUMN_UUID);
}

/* The table is adopted, and in PostgreSQL: only that has holds. */
static inline bool exec_is_adopted_on_server(const struct exec *exec)
{
	return exec->traits.is_adopted && exec->traits.holds;
}

static inline bool exec_has_own_triggers(const struct exec *exec)
{
	return !exec->traits.is_adopted && traits_have_triggers(&exec->traits);
}

/* Plain SQL checks a row by the table's rules, even if it conflicts. Cell's own tables do
 * not. */
static inline bool exec_checks_proposed(const struct exec *exec)
{
	return exec->traits.is_adopted && !exec->traits.sees_inserts &&
	       exec->conflicts.n_results;
}

/* Each function with an int returns 0, or a code whose text is in the call. */

/* --- table_exec_describe.c --- */

/* NUMBERS are the columns of cell_statement_write(). */
int table_exec_describe_results(struct exec *exec, const uint32_t *numbers, size_t n);
/* Set `is_excluded`, once the traits are known. */
int table_exec_describe_excluded(struct exec *exec);

/* --- table_exec_write.c --- */

/* Whether the row RESULT of the query has the result NUMBER. It lacks a NULL. */
bool table_exec_has_result(struct cell_bytes result, uint32_t number);
/* Whether ON CONFLICT names the column I of the table. */
bool table_exec_is_arbiter(const struct exec *exec, size_t i);
/* Whether ON CONFLICT means at most one key. */
bool table_exec_has_one_key(const struct exec *exec);

/* Add the write that ACTION makes of RESULT to the transaction. */
int table_exec_write(struct exec *exec, const struct action *action,
		     struct cell_bytes result);
/* Add the insert of a RESULT that conflicts, for a trial. */
int table_exec_propose(struct exec *exec, struct cell_bytes result);
/* For struct table_updating. USERDATA is the exec. */
int table_exec_on_patch(void *userdata, struct cell_bytes patch, uint64_t version);

/* --- table_exec_conflict.c --- */

/* Whether the call has failed with R, because a key of ON CONFLICT is taken. */
bool table_exec_is_conflict(const struct exec *exec, int r);
/* Insert, update or skip the row RESULT of the query. USERDATA is the exec. */
int table_exec_on_result(void *userdata, struct cell_bytes result);
/* Try the rows that the query leaves out. */
int table_exec_try_skipped(struct exec *exec);
/* Run the query and write its rows, if exec_checks_proposed(). */
int table_exec_write_checked(struct exec *exec);
