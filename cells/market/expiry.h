/* Rows that expire too late, because a clock was ahead when they were stored. */
#pragma once

#include <cell/table.h>
#include <cell/time.h>

/*
 * Let each row of TABLE expire within LONGEST_US.
 * ROW is room for one row, and EXPIRES is that member of it. Waits.
 */
int expiries_mend(struct cell_call *call, const struct cell_table *table, void *row,
		  cell_time *expires, int64_t longest_us);
