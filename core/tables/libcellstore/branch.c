/*
 * A branch is a table in memory (recent.h) in front of a snapshot of the map. A merge adds
 * the active table to it, which is small, and makes it the frozen one.
 *
 * Its transaction names a struct cell_store of its own. So it shares no counter, error or
 * callback with the writer, and a put needs no test for it.
 */
#include "branch.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>

#include "recent.h"
#include "settle.h"
#include "snapshot.h"
#include "txn.h"

/* No branch begins while readers keep so much of earlier ones. */
#define KEPT_BYTES_MAX ((size_t)256 << 20)

static struct cell_store *own_store_new(struct cell_store *trunk)
{
	struct cell_store *own = calloc(1, sizeof *own);

	if (!own)
		return NULL;
	own->trunk = trunk;
	own->env = trunk->env;
	own->dbi = trunk->dbi;
	own->folder = trunk->folder;
	own->max_bytes = trunk->max_bytes;
	own->has_journal = true;
	return own;
}

int cell_store_branch(struct cell_store *store, cell_store_change_fn *fn, void *userdata,
		      struct cell_store_txn *ret_branch, struct cell_error *err)
{
	struct cell_store_txn branch = { .is_write = true };
	MDB_txn *map = NULL;
	int rc = ENOMEM, r;

	if (!store->is_logged || !store->has_journal)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "only a logged store has branches");
	r = settle_all(store, err);
	if (r < 0)
		return r;
	if (atomic_load(&store->branch_memory) > KEPT_BYTES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "readers of '%s' keep more than %zu MiB of branches",
				 store->folder.path, KEPT_BYTES_MAX >> 20);
	branch.store = own_store_new(store);
	branch.recent[0] = recent_new(&store->branch_memory);
	pthread_mutex_lock(&store->lock);
	if (branch.store && branch.recent[0])
		rc = snapshot_begin(store, &map);
	branch.commit = store->commit + 1;
	pthread_mutex_unlock(&store->lock);
	if (rc) {
		recent_unref(branch.recent[0]);
		free(branch.store);
		return store_fail(err, store, rc, "writing to");
	}
	branch.handle = map;
	cell_store_on_change(branch.store, fn, userdata);
	*ret_branch = branch;
	return 0;
}

void branch_end(struct cell_store_txn *branch)
{
	struct cell_store *trunk = branch->store->trunk;

	pthread_mutex_lock(&trunk->lock);
	snapshot_end(trunk, branch->handle);
	pthread_mutex_unlock(&trunk->lock);
	recent_unref(branch->recent[0]);
	free(branch->store);
	*branch = (struct cell_store_txn){ .store = trunk };
}

/* Add all that TXN sees in the active table. */
static int active_copy(const struct cell_store_txn *txn, struct cell_store_txn *branch,
		       struct cell_error *err)
{
	const struct change *change =
		recent_after(txn->recent[0], (struct cell_store_bytes){ 0 }, false,
			     txn->commit);

	for (; change; change = recent_next(change, txn->commit)) {
		const bool is_gone = change_is_gone(change);
		struct cell_store_bytes value = { 0 };
		int r = 0;

		if (!is_gone)
			r = txn_take(branch, change_key(change), change_stored(change),
				     &value, err);
		if (r < 0)
			return r;
		if (settle_change(branch, change_key(change), value, is_gone) != 0)
			return store_fail(err, txn->store, ENOMEM, "committing to");
	}
	return 0;
}

static int merge_check(const struct cell_store_txn *txn, const struct cell_store_txn *branch,
		       struct cell_error *err)
{
	const int r = txn_begin_failed(txn, err) ?: txn_begin_failed(branch, err);

	if (r < 0)
		return r;
	if (!txn->is_write || branch->store->trunk != txn->store)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a merge needs a write transaction and a branch of its store");
	if (txn_is_direct(txn))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a direct transaction cannot take a branch");
	return 0;
}

int cell_store_merge(struct cell_store_txn *txn, struct cell_store_txn *branch,
		     struct cell_error *err)
{
	int r = merge_check(txn, branch, err);

	if (r == 0)
		r = active_copy(txn, branch, err);
	if (r == 0)
		r = settle_replace(txn, branch->recent[0], err);
	if (r == 0)
		branch->recent[0] = NULL;
	cell_store_abort(txn);
	cell_store_abort(branch);
	return r;
}
