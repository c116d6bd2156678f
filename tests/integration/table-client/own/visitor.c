/* A cell without tables, which tries those of the shop. */
#include "notes.h"

#include <cell/exec.h>
#include <table.cell.h>

[[cell::service("visitor")]];

struct [[cell::message]] visit {
	const char *database, *table;
	uint64_t id;
	bool writes, in_sql;
};

/* As db::exec, which takes only the tables that its program declares. */
static int update(struct cell_call *call, const struct cell_table *table)
{
	const struct cell_query query = { .ref = table->ref, .text = "SELECT id FROM item" };
	const struct cell_statement statement = { .query = &query, .tables = &table, .n_tables = 1 };

	return cell_statement_write(call, &statement, NULL, table, TABLE_WRITE_KIND_INCREMENT,
				    &table->columns[0].number, 1, NULL);
}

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
	if (in->in_sql)
		return update(call, &table);
	return in->writes ? cell_table_delete(call, &table, &row)
			  : cell_table_get(call, &table, 0, &row, &row);
}
