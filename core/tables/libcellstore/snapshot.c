#include "snapshot.h"

#include <stdio.h>

int snapshot_begin(struct cell_store *store, MDB_txn **ret_txn)
{
	int rc;

	if (!store->n_spare)
		return mdb_txn_begin(store->env, NULL, MDB_RDONLY, ret_txn);
	*ret_txn = store->spare[--store->n_spare];
	rc = mdb_txn_renew(*ret_txn);
	if (rc)
		mdb_txn_abort(*ret_txn);
	return rc;
}

void snapshot_end(struct cell_store *store, MDB_txn *txn)
{
	/* LMDB frees the pages by a plain store. On ARM, that could pass our reads of them. */
	atomic_thread_fence(memory_order_release);
	if (store->n_spare == STORE_SPARE_MAX) {
		mdb_txn_abort(txn);
		return;
	}
	mdb_txn_reset(txn);
	store->spare[store->n_spare++] = txn;
}

int snapshot_commit(struct cell_store *store, MDB_txn *txn)
{
	pthread_mutex_lock(&store->lock);
	pthread_mutex_unlock(&store->lock);
	return mdb_txn_commit(txn);
}

/* One line for each slot: pid, thread, and the commit that is read, or "-". */
static int on_reader(const char *line, void *oldest)
{
	unsigned long long commit;

	if (sscanf(line, "%*d %*s %llu", &commit) == 1 && commit < *(uint64_t *)oldest)
		*(uint64_t *)oldest = commit;
	return 0;
}

uint64_t snapshot_oldest(struct cell_store *store)
{
	uint64_t oldest = UINT64_MAX;

	(void)mdb_reader_list(store->env, on_reader, &oldest);
	return oldest;
}
