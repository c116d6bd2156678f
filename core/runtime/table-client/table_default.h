/* default(database()) */
#pragma once

#include <cell/cell.h>
#include <cell/internal/table/database_default.h>

/*
 * Give the database's default to each such column that ROW lacks, or to ONLY that one. One
 * call fetches all, so that their times are equal. Texts live in CALL. Waits.
 */
int table_defaults_fetch(struct cell_call *call, const struct cell_table *table,
			 const struct cell_column *only, void *row);
