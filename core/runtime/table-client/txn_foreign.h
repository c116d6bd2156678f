/*
 * Keys with a column of the database's own type. Only the server knows its order and its
 * equal spellings, so a transaction cannot always place its own rows among the server's.
 */
#pragma once

#include <cell/table.h>

/* Whether KEY has such a column, at the place FIRST or behind it. */
bool txn_key_is_foreign(const struct cell_table *table, unsigned key, unsigned first);
/* Refuse a read by such a key. Returns CELL_UNIMPLEMENTED. */
int txn_foreign_refuse(struct cell_call *call, const struct cell_table *table);
