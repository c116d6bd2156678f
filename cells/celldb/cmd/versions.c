/*
 * Custom tables. A command shows each version as a row of its own, oldest first. The table's
 * schema lacks the hidden column here, and `versions` is its number.
 */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/part.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/versions.h>

int db_versions_hide(struct db_table *table)
{
	cell_cleanup(schema_freep) struct schema *stored = NULL;
	const int hidden = table_versions_column(table->schema->told);
	struct table_column *columns;
	struct table_table shown;

	if (hidden < 0)
		return 0;
	stored = cell_steal(&table->schema);
	shown = *stored->told;
	shown.columns = columns = db_take(table->call, shown.n_columns, sizeof *columns);
	shown.n_columns = 0;
	for (size_t i = 0; i < stored->n_columns; i++)
		if (i != (size_t)hidden)
			columns[shown.n_columns++] = stored->told->columns[i];
	table->versions = stored->told->columns[hidden].number;
	return db_schema_make(table, &shown);
}

static struct part hidden_find(const struct db_table *table, struct cell_bytes row)
{
	return part_find(&(struct part){ .at = row.at, .end = row.at + row.len },
			 table->versions);
}

int db_versions_each(const struct db_table *table, struct cell_bytes row, db_row_fn *fn,
		     void *userdata)
{
	struct versions versions = { 0 };
	struct cell_bytes other;
	int r = 0;

	if (table->versions && row.len) {
		const struct part hidden = hidden_find(table, row);

		if (!versions_read(hidden.at, part_len(&hidden), &versions))
			return command_fail(table->command, CELL_DATA_LOSS,
					    "the versions of a row of %s are damaged",
					    table->info->name);
	}
	while (r == 0 && versions_next(&versions.others, &other))
		r = fn(userdata, other.at, other.len);
	if (r)
		return r;
	return fn(userdata, row.at, row.len);
}

int db_versions_keep(const struct db_table *table, struct cell_bytes row,
		     struct table_write *write)
{
	struct part hidden;
	uint8_t *bytes;
	size_t len;

	if (!table->versions)
		return 0;
	hidden = hidden_find(table, row);
	if (!hidden.field)
		return 0;
	len = (size_t)(hidden.end - hidden.start);
	bytes = array_copy(cell_arena(table->call), write->row, write->n_row, len, 1);
	if (!bytes)
		return command_fail(table->command, -ENOMEM, "no memory for a row");
	memcpy(bytes + write->n_row, hidden.start, len);
	write->row = bytes;
	write->n_row += len;
	return 0;
}
