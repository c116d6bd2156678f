/* The values of columns, as SQLite stores them: see sqlite-macros(7). Pure. */
#pragma once

#include <cell/internal/table/sql_value.h>

/* "INTEGER", "REAL", "TEXT" or "BLOB". */
const char *types_name(const struct table_column *column);
/* Whether a column that SQL has DECLARED with this type keeps the values of COLUMN. */
bool types_fit(const struct table_column *column, const char *declared);

/* *RET points into VALUE or ARENA. Returns 0 or -ENOMEM. */
int types_write(struct query_value *ret, const struct table_column *column,
		const struct value *value, struct cell_arena *arena);
/* *RET points into IN or ARENA. Returns as sql_value_take(), or -ENOMEM. */
int types_read(struct value *ret, const struct table_column *column,
	       const struct query_value *in, struct cell_arena *arena);
