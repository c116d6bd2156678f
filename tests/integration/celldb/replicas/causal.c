/* One row of an own table. A number on its input is put, and an empty line gets it causally.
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
	/* A program that is no cell has no name at celldb. */
	struct cell_call *causal =
		cell_within_ms(cell_with_value(call, HINT_CAUSAL, ""), 2000);
	struct row row = { 0 };
	const int err = cell_table_get(causal, table, 0, &row, &row);

	if (!err)
		printf("%u\n", row.number);
	return err;
}

int main(void)
{
	struct cell_call *call = cell_open("causal");
	const struct cell_table *table;
	int err = cell_own_table(call, &rows, &table);
	char line[32];

	setlinebuf(stdout);
	while (!err && fgets(line, sizeof line, stdin)) {
		if (*line == '\n')
			err = get(call, table);
		else
			err = cell_table_put(call, table,
					     &(struct row){ .number = atoi(line) });
	}
	return cell_exit(call, err);
}
