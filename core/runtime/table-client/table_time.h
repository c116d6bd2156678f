/* Columns that keep a time in a unit above the microsecond. The database rounds it down. */
#pragma once

#include <cell/table.h>

/* Round the member of COLUMN in the struct ROW as the database will. Other columns stay. */
void table_time_round(const struct cell_column *column, void *row);
/* The same for all members. */
void table_times_round(const struct cell_table *table, void *row);
