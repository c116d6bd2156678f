/* For tests. It asks the table, since another process may be the one that sends. */
#include "outbox.h"

#include <cell/cell.h>
#include <cell/test_node.h>

#define POLL_MS 5

/* 1 if an entry for CELL waits. */
static int has_entry(struct cell_call *call, const struct cell_table *table, const char *cell)
{
	static const struct outbox_row waiting = { .state = OUTBOX_WAITING };
	const struct cell_scan scan = {
		.from = &waiting, .n_from = 1, .to = &waiting, .n_to = 1
	};
	struct cell_cursor cursor = cell_table_scan(call, table, &scan);
	const struct outbox_row *row;
	bool has = false;

	while (!has && (row = cell_cursor_next(&cursor)))
		has = strcmp(row->cell, cell) == 0;
	return cell_cursor_end(&cursor) ?: has;
}

int cell_outbox_wait(struct cell_call *call, const char *cell)
{
	const struct outbox *outbox = outbox_get(call);
	int r;

	if (!outbox)
		return cell_error(call)->code;
	if (!outbox->table)
		return 0;
	while ((r = has_entry(call, outbox->table, cell)) > 0) {
		r = cell_sleep_ms(call, POLL_MS);
		if (r < 0)
			break;
	}
	if (r < 0)
		return cell_refuse(
			call, r,
			"the outbox has not sent its entries to %s (%s); see: cell outbox",
			cell, cell_status_name(r));
	return 0;
}
