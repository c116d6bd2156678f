/* Times that are finer than their column. */
#pragma once

#include <cell/internal/table/schema.h>

/*
 * Round VALUE down to what the column I of SCHEMA keeps. CELL_OUT_OF_RANGE if that would
 * change a list, or a value that names a row.
 */
int row_time_round(const struct schema *schema, size_t i, struct value *value,
		   struct cell_error *err);
