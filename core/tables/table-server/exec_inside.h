/* Shared by the files behind table/exec.h. */
#pragma once

#include <cell/internal/table/exec.h>

#define refuse(exec, token, ...)                                                             \
	((exec)->error_offset = (size_t)((token)->start - (exec)->text),                     \
	 cell_fail(&(exec)->error, CELL_INVALID_ARGUMENT, __VA_ARGS__))

/* Refuse a RETURNING that has a system column of PostgreSQL. */
int sql_exec_check_system_columns(struct sql_exec *exec);

/* Put the numbers that tell cell_statement_write() of a RETURNING. Returns how many. */
size_t sql_exec_put_returned(const struct sql_exec *exec, uint32_t *numbers);

/* Refuse AT, where WHAT must stand. */
int sql_exec_expected(struct sql_exec *exec, const struct sql_token *at, const char *what);

/* Whether AT is the keyword DEFAULT in place of a value. Only PostgreSQL has that. */
bool sql_exec_is_default(const struct sql_exec *exec, const struct sql_token *at);

/* Plan `conflict`, behind the rest of an INSERT. */
int sql_exec_plan_conflict(struct sql_exec *exec);
/* The column with NUMBER. */
const struct table_column *sql_exec_column(const struct sql_exec *exec, uint32_t number);
/* If AT begins "excluded.NAME": the inserted column of that name; else NULL. */
const struct table_column *sql_exec_excluded(const struct sql_exec *exec,
					     const struct sql_token *at);
/* What the SELECT has for "excluded.COLUMN" in an expression. NULL without memory. */
const char *sql_exec_excluded_text(const struct sql_exec *exec,
				   const struct table_column *column);
