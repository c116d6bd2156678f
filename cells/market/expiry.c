#include "expiry.h"

#include "scan.h"

#include <cell/cell.h>
#include <cell/internal/due.h>
#include <cell/internal/due_worker.h>
#include <string.h>

struct mending {
	const struct cell_table *table;
	void *row;
	cell_time *expires;
	cell_time latest;
};

/* It reads the row again, so one that was deleted meanwhile does not come back. */
static int row_mend(struct cell_call *call, void *userdata)
{
	const struct mending *it = userdata;
	const int err = cell_table_get(call, it->table, 0, it->row, it->row);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	*it->expires = it->latest;
	return cell_table_put(call, it->table, it->row);
}

int expiries_mend(struct cell_call *call, const struct cell_table *table, void *row,
		  cell_time *expires, int64_t longest_us)
{
	struct mending it = { .table = table,
			      .row = row,
			      .expires = expires,
			      .latest = due_clock_now() + longest_us };
	struct cell_cursor cursor = cell_table_scan(call, table, &(struct cell_scan){ 0 });
	const void *stored;
	int err = 0;

	while (!err && (stored = cell_cursor_next(&cursor))) {
		memcpy(row, stored, table->row_size);
		if (due_is_too_far(*expires, due_clock_now(), longest_us))
			err = cell_atomically(call, row_mend, &it);
	}
	return scan_end(&cursor, err);
}
