/* Which key, unique index or reference a write has broken. */
#include "tables.h"

#include <cell/cell.h>

int table_key_taken(struct cell_call *call, const struct cell_table *table, const void *row)
{
	const struct cell_table_key *key = &table->keys[0];
	const char **names = cell_arena_calloc(cell_arena(call), key->n, sizeof *names);
	const struct table_violation broken = { .kind = TABLE_VIOLATION_KIND_UNIQUE,
						.table = table->name,
						.n_columns = key->n,
						.columns = names };
	char text[CELL_ERROR_TEXT_MAX];

	for (size_t i = 0; names && i < key->n; i++)
		names[i] = table->columns[key->columns[i]].name;
	(void)call_refuse(call, CELL_ALREADY_EXISTS, "%s with %s exists already", table->name,
			  table_key_print(table, 0, row, text, sizeof text));
	if (names)
		(void)cell_error_add_detail(call, &table_violation_type, &broken);
	return CELL_ALREADY_EXISTS;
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
