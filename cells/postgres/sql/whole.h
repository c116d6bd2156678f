/*
 * One statement for the rows of an exec. Pure. Its parameters are arrays with an item for
 * each row, one for each column. Its result has a row's number from 1, and then the columns
 * of a statement of sql.h.
 */
#pragma once

#include "sql.h"

/* Rows that follow each other, and would each have the same statement. */
struct whole_run {
	enum table_write_kind kind;
	const struct driver_view *view; /* with the columns that it sets */
	const struct value *values;     /* of its first row */
	size_t first, end;
};

/* CASTS has the type of each column that is sent as text, or NULL. NULL without memory. */
const char *sql_whole(const struct whole_run *runs, size_t n_runs, const char *const *casts,
		      struct cell_arena *arena);
