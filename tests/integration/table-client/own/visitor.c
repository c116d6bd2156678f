/* A cell without tables, which tries those of the shop. */
#include "notes.h"

[[cell::service("visitor")]];

struct [[cell::message]] visit {
	const char *database, *table;
	uint64_t id;
	bool writes;
};

/* The first column is the key in both tables, and the others are not looked at. */
[[cell::handler]]
static int try(struct cell_call *call, const struct visit *in)
{
	struct note_row row = { .id = in->id };
	const struct cell_table *found;
	struct cell_table table;
	int err = cell_own_table_of(call, &notes, in->database, "shop", &found);

	if (err)
		return err;
	table = *found;
	table.name = in->table;
	table.n_columns = table.n_keys = 1;
	return in->writes ? cell_table_delete(call, &table, &row)
			  : cell_table_get(call, &table, 0, &row, &row);
}
