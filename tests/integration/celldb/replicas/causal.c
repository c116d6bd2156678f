/*
 * One row of an own table. A number on its input is put. An empty line gets it causally, and
 * a question mark linearizably. With an argument, the table is named without its version.
 */
#include <cell/internal/table/hints.h>
#include <cell/own.h>
#include <stdio.h>
#include <stdlib.h>

struct row {
	uint32_t id, number;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, id, UINT32),
	CELL_OWN_COLUMN(row, number, UINT32),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("id", true, 0) };
static const struct cell_own_table rows = { CELL_OWN_TABLE("cell_rows", row, columns, keys) };

CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

static int get(struct cell_call *call, const struct cell_table *table)
{
	struct row row = { 0 };
	const int err = cell_table_get(cell_within_ms(call, 2000), table, 0, &row, &row);

	if (!err)
		printf("%u\n", row.number);
	return err;
}

int main(int argc, char **)
{
	struct cell_call *call = cell_open("causal");
	/* A program that is no cell has no name at celldb. */
	struct cell_call *causal = cell_with_value(call, HINT_CAUSAL, "");
	const struct cell_table *table;
	int err = cell_own_table(call, &rows, &table);
	char line[32];

	if (!err && argc > 1)
		err = cell_own_table_of(call, &rows, "celldb", table->store, &table);
	setlinebuf(stdout);
	while (!err && fgets(line, sizeof line, stdin)) {
		if (*line == '\n')
			err = get(causal, table);
		else if (*line == '?')
			err = get(call, table);
		else
			err = cell_table_put(call, table,
					     &(struct row){ .number = atoi(line) });
	}
	return cell_exit(call, err);
}
