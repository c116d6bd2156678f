/*
 * Keys with a column of the database's own type. Only the server knows its order and its
 * equal spellings, so a transaction cannot place its own rows among the server's.
 */
#pragma once

#include "tables.h"

/* Whether KEY has such a column. */
bool txn_key_is_foreign(const struct cell_table *table, unsigned key);
/* Whether the transaction may have written ROW under another spelling of its primary key. */
bool txn_row_may_have_alias(const struct txn_row *row);
/* Refuse a read that depends on such a key. Returns CELL_UNIMPLEMENTED. */
int txn_foreign_refuse(struct cell_call *call, const struct cell_table *table);
