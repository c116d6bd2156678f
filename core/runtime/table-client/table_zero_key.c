#include "table_zero_key.h"

#include "txn_trial.h"

#include <cell/cell.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/zero_key.h>
#include <errno.h>

/* The column of the key that an insert of ROW would generate, or NULL. */
static const struct cell_column *unset_find(const struct cell_table *table, const void *row)
{
	const struct cell_table_key *key = &table->keys[0];

	for (size_t i = 0; i < key->n; i++) {
		const struct cell_column *column = &table->columns[key->columns[i]];

		/* In a part of a key, a default is mostly a constant, and 0 a usual value. */
		if (key->n > 1 && column_has_database_default(column))
			continue;
		if (column->flags & CELL_COLUMN_SERIAL &&
		    table_column_is_lacking(column, row))
			return column;
	}
	return NULL;
}

/* 0 or CELL_NOT_FOUND. Outside a transaction, it must not hide an earlier read of the row. */
static int row_find(struct cell_call *call, const struct cell_table *table, const void *row)
{
	struct table_fetched fetched;
	int r;

	if (call_has_txn(call)) {
		void *found = cell_arena_alloc(cell_arena(call), table->row_size);

		if (!found)
			return call_refuse(call, -ENOMEM, "a row of %s", table->name);
		return table_txn_get(call, table, 0, row, found);
	}
	r = table_fetch(call, table, 0, row, &fetched);
	if (r < 0)
		return r;
	return fetched.found ? 0 : CELL_NOT_FOUND;
}

int table_zero_key_check(struct cell_call *call, const struct cell_table *table,
			 const void *row)
{
	const struct cell_column *column = unset_find(table, row);
	struct known_traits traits;
	int r;

	if (!column)
		return 0;
	r = table_traits(call, table, &traits);
	if (r < 0 || !traits.is_adopted)
		return r;
	r = row_find(call, table, row);
	if (r != CELL_NOT_FOUND)
		return r;
	return call_refuse(call, CELL_INVALID_ARGUMENT, ZERO_KEY_FORMAT, table->name,
			   column->name);
}
