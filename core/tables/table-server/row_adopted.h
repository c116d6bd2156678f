/* Rows of a table that Cell did not make. Pure. */
#pragma once

#include <cell/internal/table/row.h>

/* As row_finish(), but a column that WRITE leaves to the database may stay NULL. */
int row_finish_adopted(const struct schema *schema, const struct table_write *write,
		       struct value *values, bool fresh, const struct row_moment *moment,
		       struct cell_arena *arena, struct cell_error *err);
