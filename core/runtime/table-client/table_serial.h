/* Numbers for serial columns, and those that are taken in advance. */
#pragma once

#include "tables.h"

/* The next number of COLUMN. About N_MORE rows will follow. Waits. Errors are in the call. */
int table_serial_next(struct cell_call *call, const struct cell_table *table,
		      const struct cell_column *column, uint64_t n_more, int64_t *ret);

/* Give up the numbers that the process holds for TABLE. */
void table_serials_forget(struct cell_call *call, const struct cell_table *table);
