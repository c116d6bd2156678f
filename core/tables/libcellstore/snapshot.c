#include "snapshot.h"

#include <stdio.h>

int snapshot_begin(struct cell_store *store, MDB_txn **ret_txn)
{
	int rc;

	if (!store->n_spare)
		return mdb_txn_begin(store->env, NULL, MDB_RDONLY, ret_txn);
	*ret_txn = store->spare[--store->n_spare];
	if (store->n_open) {
		store->n_open--;
		return 0;
	}
	rc = mdb_txn_renew(*ret_txn);
	if (rc)
		mdb_txn_abort(*ret_txn);
	return rc;
}

static bool may_stay_open(struct cell_store *store, MDB_txn *txn)
{
	MDB_envinfo info;
	MDB_stat tree;

	if (store->n_committing || mdb_env_info(store->env, &info) != 0 ||
	    info.me_last_txnid != mdb_txn_id(txn))
		return false;
	/* One that has met a damaged page refuses everything. */
	return mdb_stat(txn, store->dbi, &tree) == 0;
}

static void spares_close(struct cell_store *store)
{
	for (; store->n_open; store->n_open--)
		mdb_txn_reset(store->spare[store->n_spare - store->n_open]);
}

void snapshot_end(struct cell_store *store, MDB_txn *txn)
{
	/* LMDB frees the pages by a plain store. On ARM, that could pass our reads of them. */
	atomic_thread_fence(memory_order_release);
	if (store->n_spare == STORE_SPARE_MAX) {
		mdb_txn_abort(txn);
		return;
	}
	store->spare[store->n_spare++] = txn;
	store->n_open++;
	if (!may_stay_open(store, txn))
		spares_close(store);
}

int snapshot_commit(struct cell_store *store, MDB_txn *txn)
{
	int rc;

	pthread_mutex_lock(&store->lock);
	spares_close(store);
	store->n_committing++;
	pthread_mutex_unlock(&store->lock);
	rc = mdb_txn_commit(txn);
	pthread_mutex_lock(&store->lock);
	store->n_committing--;
	pthread_mutex_unlock(&store->lock);
	return rc;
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
