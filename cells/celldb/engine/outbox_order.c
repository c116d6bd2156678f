#include "outbox_order.h"

#include "../storage/walk.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/outbox.h>
#include <string.h>

/* The entries that wait, and are later than NOW_US. VALUES is room for a row. */
static int range_of_later(struct range *ret, const struct catalog_table *table,
			  struct value *values, int64_t now_us, struct cell_error *err)
{
	int r;

	values[OUTBOX_COLUMN_STATE - 1] =
		(struct value){ .kind = VALUE_INT, .integer = OUTBOX_WAITING };
	values[OUTBOX_COLUMN_AT - 1] =
		(struct value){ .kind = VALUE_INT, .integer = now_us + 1 };
	*ret = (struct range){ .table = table };
	layout_rows(&ret->low, table->id);
	layout_rows(&ret->high, table->id);
	r = rows_bound(table, 0, values, OUTBOX_COLUMN_AT, false, &ret->low, err);
	if (r < 0)
		return r;
	return rows_bound(table, 0, values, OUTBOX_COLUMN_STATE, false, &ret->high, err);
}

/* 0 or CELL_STORE_ABSENT. */
static int last_find(struct draft *draft, const struct range *range, struct walk_row *ret,
		     struct cell_error *err)
{
	struct walk walk;
	size_t n;
	int r = walk_open(&walk, draft->view->txn, range, true, err);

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
	struct range range;
	int64_t newest_us;
	int r;

	if (strcmp(table->name, OUTBOX_TABLE) != 0 ||
	    table->schema->n_columns < OUTBOX_COLUMN_AT || at->kind != VALUE_NULL)
		return 0;
	newest = rows_values(table, draft->arena);
	if (!newest)
		return no_memory(err, "an entry");
	r = range_of_later(&range, table, newest, now_us, err)
		    ?: last_find(draft, &range, &row, err);
	if (r)
		return r < 0 ? r : 0;
	r = rows_decode(draft->view, table, row.key, row.row.bytes, newest, draft->arena,
			err);
	if (r < 0)
		return r;
	newest_us = newest[OUTBOX_COLUMN_AT - 1].integer;
	if (newest_us < CELL_TIME_MAX)
		*at = (struct value){ .kind = VALUE_INT, .integer = newest_us + 1 };
	return 0;
}
