#include "outbox_order.h"

#include "../storage/walk.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/outbox.h>
#include <string.h>

/* 0 or CELL_STORE_ABSENT. */
static int newest_find(struct draft *draft, const struct catalog_version *version,
		       struct walk_row *ret, struct cell_error *err)
{
	static const uint8_t waiting[] = { OUTBOX_COLUMN_STATE << 3, OUTBOX_WAITING };
	static const struct table_scan_request scan = { .n_from = sizeof waiting,
							.from = waiting,
							.n_to = sizeof waiting,
							.to = waiting,
							.where = "" };
	struct range range;
	struct walk walk;
	size_t n;
	int r = range_of(&range, version, &scan, draft->arena, err);

	if (r == 0)
		r = walk_open(&walk, draft->view->txn, &range, true, err);
	if (r < 0)
		return r;
	r = walk_next(&walk, draft->view, 1, ret, &n, err);
	walk_close(&walk);
	return r;
}

int outbox_order_entry(struct draft *draft, const struct catalog_version *version,
		       struct value *values, int64_t now_us, struct cell_error *err)
{
	const struct catalog_table *table = version->table;
	struct value *at = &values[OUTBOX_COLUMN_AT - 1], *newest;
	struct walk_row row;
	int64_t newest_us;
	int r;

	if (draft->ordered_outbox == table->id || strcmp(table->name, OUTBOX_TABLE) != 0 ||
	    table->schema->n_columns < OUTBOX_COLUMN_AT || at->kind != VALUE_NULL)
		return 0;
	r = newest_find(draft, version, &row, err);
	if (r)
		return r < 0 ? r : 0;
	newest = rows_values(table, draft->arena);
	if (!newest)
		return no_memory(err, "an entry");
	r = rows_decode(draft->view, table, row.key, row.row.bytes, newest, draft->arena,
			err);
	if (r < 0)
		return r;
	newest_us = newest[OUTBOX_COLUMN_AT - 1].integer;
	if (newest_us > now_us && newest_us < CELL_TIME_MAX)
		*at = (struct value){ .kind = VALUE_INT, .integer = newest_us + 1 };
	return 0;
}
