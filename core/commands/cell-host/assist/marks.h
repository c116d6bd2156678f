/* From a message with the marks of db_marks.proto to the declaration of a table. Pure. */
#pragma once

#include "types.h"

#include <table.cell.h>

/* Both return 0, CELL_INVALID_ARGUMENT or -ENOMEM. Their results live in ARENA. */

/* One column for each field of the message TYPE, which needs no marks. */
int marks_columns(const struct table_column **ret_columns, const struct type *type,
		  struct cell_arena *arena, struct cell_error *err);

/* The encoded Table of TYPE, for the cell PROGRAM. schema_new() checks the rest. */
int marks_table(struct cell_bytes *ret_body, const struct type *type, const char *program,
		struct cell_arena *arena, struct cell_error *err);

/* The engine that MARK names, or NULL. marks_table() refuses a table without one. */
const struct facts *marks_engine(const struct db_table *mark);
