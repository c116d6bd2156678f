/* Migrations in which the column is or becomes a decimal or a date. Pure. */
#pragma once

#include <cell/internal/table/schema.h>

/* As convert_may_fit() and migration_convert(), for single values that are not NULL. */
bool exact_may_fit(const struct table_column *before, const struct table_column *after);
bool exact_convert(const struct table_column *before, const struct table_column *after,
		   const struct value *value, struct value *ret, struct cell_arena *arena);
