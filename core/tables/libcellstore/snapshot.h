/*
 * LMDB's read transactions: kept for reuse, and begun so that they see a finished commit.
 *
 * LMDB picks the number of the last commit, and copies its meta page a moment later. There
 * are two such pages. A reader that is preempted in between, for two commits, copies the page
 * of a newer commit, which may not be durable yet. Its next transaction can then see an older
 * one. So a snapshot begins under the store's `lock`, and each commit first passes that lock.
 *
 * To begin or end one changes LMDB's lock file, which the kernel then writes to the disk. So a
 * spare one of the newest commit stays open until the next commit. It holds no page back.
 */
#pragma once

#include "inside.h"

/* Both with `lock`. Returns LMDB's result. */
int snapshot_begin(struct cell_store *store, MDB_txn **ret_txn);
void snapshot_end(struct cell_store *store, MDB_txn *txn);

/* mdb_txn_commit(), once no snapshot is half begun. Without `lock`. */
int snapshot_commit(struct cell_store *store, MDB_txn *txn);

/* The oldest commit that any process reads; UINT64_MAX if none does. */
uint64_t snapshot_oldest(struct cell_store *store);
