/* A change of each row of a table. */
#pragma once

#include <cell/table.h>

/*
 * Run FN for each row of TABLE, each time in a transaction. FN gets the row's key, which must
 * be a text and its first member. CELL_NOT_FOUND from FN is no error. Waits.
 */
int table_walk(struct cell_call *call, const struct cell_table *table,
	       int (*fn)(struct cell_call *, void *));
