/* Puts whose generated key is not set. See cell/internal/table/zero_key.h. */
#pragma once

#include <cell/table.h>

/* CELL_INVALID_ARGUMENT if a put of ROW would make such a row in an owner's table. Waits. */
int table_zero_key_check(struct cell_call *call, const struct cell_table *table,
			 const void *row);
