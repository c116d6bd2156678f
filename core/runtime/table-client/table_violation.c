/* Which key, unique index or reference a write has broken. */
#include "table_violation.h"

#include "table_column.h"
#include "tables.h"

#include <cell/cell.h>
#include <errno.h>

static int taken(struct cell_call *call, const struct cell_table *table, unsigned number,
		 const void *row)
{
	const struct cell_table_key *key = &table->keys[number];
	const char **names = cell_arena_calloc(cell_arena(call), key->n, sizeof *names);
	const struct table_violation broken = { .kind = TABLE_VIOLATION_KIND_UNIQUE,
						.table = table->name,
						.n_columns = key->n,
						.columns = names };
	char text[CELL_ERROR_TEXT_MAX];

	for (size_t i = 0; names && i < key->n; i++)
		names[i] = table_column_name(table, &table->columns[key->columns[i]]);
	(void)call_refuse(call, CELL_ALREADY_EXISTS, "%s with %s exists already", table->name,
			  table_key_print(table, number, row, text, sizeof text));
	if (names)
		(void)cell_error_add_detail(call, &table_violation_type, &broken);
	return CELL_ALREADY_EXISTS;
}

int table_key_taken(struct cell_call *call, const struct cell_table *table, const void *row)
{
	return taken(call, table, 0, row);
}

/* NULL and a fresh number clash with nothing. Only the database knows a computed value. */
static bool may_clash(const struct cell_table *table, const struct cell_table_key *key,
		      const void *row, uint64_t fresh)
{
	for (size_t i = 0; i < key->n; i++) {
		unsigned at = key->columns[i];

		if (column_is_null(&table->columns[at], row) ||
		    (at < 64 && fresh >> at & 1) ||
		    table->columns[at].flags & CELL_COLUMN_COMPUTED)
			return false;
	}
	return true;
}

int table_check_free(struct cell_call *call, const struct cell_table *table, const void *row,
		     uint64_t fresh)
{
	for (unsigned i = 0; i < table->n_keys; i++) {
		struct cell_arena_mark mark = cell_mark(call);
		void *other;
		int r;

		if ((i && !table->keys[i].is_unique) ||
		    !may_clash(table, &table->keys[i], row, fresh))
			continue;
		other = cell_arena_alloc(cell_arena(call), table->row_size);
		r = other ? table_txn_get(call, table, i, row, other)
			  : call_refuse(call, -ENOMEM, "a row of %s", table->name);
		if (r != CELL_NOT_FOUND)
			return r < 0 ? r : taken(call, table, i, row);
		cell_rewind(call, mark);
	}
	return 0;
}

bool cell_error_violates(struct cell_call *call, const char *table, const char *columns)
{
	struct table_violation broken;

	if (!cell_error_detail(call, &table_violation_type, &broken) ||
	    strcmp(broken.table, table) != 0)
		return false;
	for (size_t i = 0; i < broken.n_columns; i++) {
		size_t len = strcspn(columns, ", ");

		if (strncmp(broken.columns[i], columns, len) != 0 || broken.columns[i][len])
			return false;
		columns += len + strspn(columns + len, ", ");
	}
	return !*columns;
}
