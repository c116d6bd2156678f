/* Which failures of a transaction are no answer. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

/* Such a status claims nothing about the data. Any other needs the reads checked. */
static inline bool table_status_is_transient(int status)
{
	return status == CELL_ABORTED || status == CELL_UNAVAILABLE ||
	       status == CELL_DEADLINE_EXCEEDED || status == CELL_CANCELLED;
}
