/* Helpers for the cell's tables. */
#pragma once

#include <cell/own.h>

#define OPTIONAL_COLUMN(row, member, kind)                                                   \
	CELL_OWN_MEMBER(row, member, kind, 0, offsetof(struct row, has_##member), UINT32_MAX)

/* The rows whose primary key begins with the same column as that of ROW. */
static inline struct cell_cursor scan_like(struct cell_call *call,
					   const struct cell_table *table, const void *row)
{
	const struct cell_scan scan = { .from = row, .n_from = 1, .to = row, .n_to = 1 };

	return cell_table_scan(call, table, &scan);
}

/* End CURSOR. Returns ERR, or else the cursor's error. */
static inline int scan_end(struct cell_cursor *cursor, int err)
{
	const int ended = cell_cursor_end(cursor);

	return err ?: ended;
}

/* Delete ROW if it is there. */
static inline int row_remove(struct cell_call *call, const struct cell_table *table,
			     const void *row)
{
	const int err = cell_table_delete(call, table, row);

	return err == CELL_NOT_FOUND ? 0 : err;
}
