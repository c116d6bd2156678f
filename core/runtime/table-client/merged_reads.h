/* Which versions of the rows of custom tables a call has read. Errors are kept in the call.
 */
#pragma once

#include "tables.h"

#include <cell/internal/table/versions.h>

/* CALL has read the versions SEEN of the row with ROW's key, into the struct at TARGET. */
int merged_reads_note(struct cell_call *call, const struct cell_table *table, const void *row,
		      const struct versions *seen, const void *target);

/*
 * The hidden column for a write of ROW, in CALL's arena. It is empty if CALL has not read the
 * row. CELL_ABORTED: it has read several states, and ROW may come from any of them.
 */
int merged_reads_use(struct cell_call *call, const struct cell_table *table, const void *row,
		     struct cell_bytes *ret);

/* CALL has tried to write the row with ROW's key. So its next read stands alone. */
void merged_reads_close(struct cell_call *call, const struct cell_table *table,
			const void *row);
