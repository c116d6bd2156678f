/* The values of columns, as SQLite stores them: see sqlite-macros(7). Pure. */
#pragma once

#include <cell/internal/table/sql_value.h>

/* "INTEGER", "REAL", "TEXT" or "BLOB". */
const char *types_name(const struct table_column *column);
/* Whether a column of this type, which may be NULL, turns text into numbers. */
bool types_is_numeric(const char *declared);
/* Whether a column that SQL has DECLARED with this type keeps the values of COLUMN. */
bool types_fit(const struct table_column *column, const char *declared);

/* *RET points into VALUE or ARENA. Returns 0 or -ENOMEM. */
int types_write(struct query_value *ret, const struct table_column *column,
		const struct value *value, struct cell_arena *arena);
/* *RET points into IN or ARENA. Returns as sql_value_take(), or -ENOMEM. */
int types_read(struct value *ret, const struct table_column *column,
	       const struct query_value *in, struct cell_arena *arena);
/* An adopted DECIMAL column stores reals. A query's result may not be one: it has lost
 * digits. */
int types_read_real_decimal(struct value *ret, double real, struct cell_arena *arena);
