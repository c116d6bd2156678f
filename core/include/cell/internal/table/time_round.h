/* Which times a database may round down to their column's unit. Pure. */
#pragma once

#include <cell/internal/table/schema.h>

/* Whether the column I is in the primary key, a unique index or a reference. */
bool time_names_a_row(const struct schema *schema, size_t i);
