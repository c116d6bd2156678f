#include "txn_foreign.h"

#include "tables.h"

#include <string.h>

/* The name of a key marks each such column: "shop, mail~". */
bool txn_key_is_foreign(const struct cell_table *table, unsigned key, unsigned first)
{
	const char *at = table->keys[key].name;

	for (unsigned i = 0; at && i < first; i++)
		at = *at ? strchr(at + 1, ',') : NULL;
	return at && strchr(at, '~');
}

int txn_foreign_refuse(struct cell_call *call, const struct cell_table *table)
{
	return call_refuse(
		call, CELL_UNIMPLEMENTED,
		"the transaction has written %s, and only the database can compare its "
		"own types: read first, or use a query with atomic = true",
		table->name);
}
