/* The parameters and results of queries in SQLite's SQL. Pure. */
#pragma once

#include <cell/date.h>
#include <cell/internal/table/schema.h>
#include <query.cell.h>

/*
 * Enough of a schema for row_decode() and row_encode(), in ARENA. Returns 0, -ENOMEM, or
 * CELL_INVALID_ARGUMENT unless COLUMNS have the numbers 1 to N.
 */
int sql_value_schema(struct schema *ret, const char *name, const struct table_column *columns,
		     size_t n, struct cell_arena *arena, struct cell_error *err);

/*
 * IN as a value of DECLARATION; it points where IN does. Returns 0, CELL_OUT_OF_RANGE, or
 * CELL_FAILED_PRECONDITION for another type.
 */
int sql_value_take(struct value *ret, const struct query_value *in,
		   const struct table_column *declaration, struct cell_arena *arena);

/* "an integer", for messages. */
const char *sql_value_kind_name(enum query_value_kind kind);

/* Turn a decimal or a date into its text, which may be in ROOM. 0 or CELL_OUT_OF_RANGE. */
int sql_value_spell(struct value *value, const struct table_column *column,
		    char room[static CELL_DATE_TEXT_SIZE]);
