#include "txn_foreign.h"

#include <string.h>

/* The name of a key marks each such column: "shop, mail~". */
bool txn_key_is_foreign(const struct cell_table *table, unsigned key)
{
	const char *name = table->keys[key].name;

	return name && strchr(name, '~');
}

bool txn_row_may_have_alias(const struct txn_row *row)
{
	uint32_t n_others = row->table->n_writes;

	if (!n_others || !txn_key_is_foreign(row->table->table, 0))
		return false;
	for (const struct txn_write *write = row->write; write; write = write->previous)
		n_others--;
	return n_others > 0;
}

int txn_foreign_refuse(struct cell_call *call, const struct cell_table *table)
{
	return call_refuse(
		call, CELL_UNIMPLEMENTED,
		"the transaction has written %s, and only the database can compare its "
		"own types: read before you write",
		table->name);
}
