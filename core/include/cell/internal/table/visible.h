/* For tools whose work is wrong unless their scans give every row of a table. */
#pragma once

#include <database.cell.h>

/*
 * CALL is addressed to the engine. Waits. Returns 0, CELL_FAILED_PRECONDITION if row security
 * may hide rows of TABLE, or the error of the call.
 */
static inline int table_check_visible(struct cell_call *call,
				      const struct table_table_ref *table)
{
	struct database_visible visible;
	const int r = database_check_visible(call, table, &visible);

	/* celldb lacks the method, and so does an older engine. */
	return r == CELL_UNIMPLEMENTED ? 0 : r;
}
