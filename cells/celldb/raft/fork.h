/*
 * A recovery goes on from one copy, and other copies may have later commits. The log then
 * gets other entries with the same indexes. So the first transaction after a recovery notes
 * where the histories part. Pure.
 */
#pragma once

#include <cell/store.h>
#include <replica.cell.h>

/* The last fork of TXN's database; zeros if it had none. */
int fork_read(struct cell_store_txn *txn, struct replica_fork *ret, struct cell_error *err);
/* TXN is the first of a lead in TERM, and follows the entry INDEX. Note a recovery, if any.
 */
int fork_note(struct cell_store_txn *txn, uint64_t term, uint64_t index,
	      struct cell_error *err);
/* Whether it is certain that the database NOW has all commits of its former COPY. */
bool fork_contains(const struct replica_head *now, const struct replica_head *copy);
