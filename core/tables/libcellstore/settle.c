#include "settle.h"

#include <cell/internal/clock.h>
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include <cell/cell.h>
#include <cell/log.h>

#include "branch.h"
#include "journal.h"
#include "recent.h"
#include "room.h"
#include "snapshot.h"
#include "txn.h"

/* How long a commit is in memory alone, so that later readers find little there. */
#define SETTLE_AFTER_NS UINT64_C(500000000)
/*
 * The same in a logged store that gets commits without such a pause. Each flush copies whole
 * pages and their paths, which is many times what the log has written. A longer time lets more
 * commits share those pages.
 */
#define SETTLE_LOGGED_AFTER_NS UINT64_C(5000000000)
/* Between two tries while the map cannot take it. */
#define RETRY_NS UINT64_C(1000000000)
/* While a writer has the lock that freezing wants. */
#define WRITER_NS UINT64_C(20000000)

/*
 * How much more the map may need for what is in memory: pages are seldom full, and each
 * change may copy one that is there, and split it.
 */
#define ROOM_FACTOR 4
#define ROOM_BYTES  (UINT64_C(1) << 20)
#define ROOM_PAGES  2 /* for each change */

/*
 * Of journal files: what tables may take. Readers that stay behind keep theirs; beyond this
 * commits go to the map at once, and leave nothing to keep.
 */
#define MEMORY_FILES 16

#define ALL_COMMITS (RECENT_NO_COMMIT - 1)

/* ---- To the map -------------------------------------------------------------------------
 */

int settle_to_map(MDB_cursor *cursor, struct cell_store_bytes key,
		  struct cell_store_bytes stored)
{
	MDB_val k = { key.len, (void *)(uintptr_t)key.at };
	MDB_val v = { stored.len, (void *)(uintptr_t)stored.at };
	int rc;

	if (stored.len > 0)
		return mdb_cursor_put(cursor, &k, &v, 0);
	rc = mdb_cursor_get(cursor, &k, &v, MDB_SET);
	if (rc == 0)
		return mdb_cursor_del(cursor, 0);
	return rc == MDB_NOTFOUND ? 0 : rc;
}

/*
 * Begin an LMDB transaction, and copy RECENT's commits from FIRST to LAST into it. The keys go
 * in order, which fills pages best. LMDB's result.
 */
static int map_begin(struct cell_store *store, const struct recent *recent, uint64_t first,
		     uint64_t last, MDB_txn **ret_txn)
{
	const struct change *change =
		recent_after(recent, (struct cell_store_bytes){ 0 }, false, last);
	MDB_cursor *cursor;
	MDB_txn *txn;
	int rc = mdb_txn_begin(store->env, NULL, 0, &txn);

	if (rc)
		return rc;
	rc = mdb_cursor_open(txn, store->dbi, &cursor);
	for (; rc == 0 && change; change = recent_next(change, last))
		if (atomic_load_explicit(&change->commit, memory_order_relaxed) >= first)
			rc = settle_to_map(cursor, change_key(change), change_stored(change));
	if (rc) {
		mdb_txn_abort(txn);
		return rc;
	}
	mdb_cursor_close(cursor);
	*ret_txn = txn;
	return 0;
}

/*
 * Ends TXN. OWNER is the transaction whose changes it has, and may be refused for lack of room.
 * OWNER is NULL for commits that were answered already.
 */
static int map_commit(struct cell_store *store, MDB_txn *txn, const struct cell_store_txn *owner)
{
	int rc = room_check(store, txn, !owner || owner->makes_room);

	if (rc == 0)
		rc = snapshot_commit(store, txn);
	else
		mdb_txn_abort(txn);
	if (rc == 0)
		room_keep(store);
	return rc;
}

/* Write RECENT's commits up to LAST to the map. They were answered. Returns LMDB's result. */
static int table_settle(struct cell_store *store, const struct recent *recent, uint64_t last)
{
	MDB_txn *txn;
	int rc;

	if (costly_checks_run())
		recent_assert(recent);
	if (!recent_after(recent, (struct cell_store_bytes){ 0 }, false, last))
		return 0;
	rc = map_begin(store, recent, 0, last, &txn);
	return rc ? rc : map_commit(store, txn, NULL);
}

/*
 * To be called with `settling`. What went wrong, as a failed commit; that it did is also kept
 * for writers to see.
 */
static int frozen_settle(struct cell_store *store, struct cell_error *err)
{
	struct recent *frozen, *unused = NULL;
	int dead, rc, r;

	pthread_mutex_lock(&store->lock);
	frozen = store->frozen;
	pthread_mutex_unlock(&store->lock);
	if (!frozen)
		return 0;
	r = store_broken(err, store);
	(void)mdb_reader_check(store->env, &dead);
	rc = r < 0 ? EIO : table_settle(store, frozen, ALL_COMMITS);
	if (rc && r == 0)
		r = store_commit_fail(err, store, rc);
	if (rc == 0)
		store_trim_after(store, recent_bytes(frozen));
	pthread_mutex_lock(&store->lock);
	if (rc == 0) {
		store->frozen = NULL;
		store->is_frozen_large = false;
		/* A large table takes long to free, so that is done without the lock. */
		if (recent_is_shared(frozen))
			recent_unref(frozen);
		else
			unused = frozen;
		atomic_fetch_add_explicit(&store->settles, 1, memory_order_release);
	}
	store->stalled = rc;
	pthread_cond_broadcast(&store->settled);
	pthread_mutex_unlock(&store->lock);
	recent_unref(unused);
	return r;
}

/* With `lock` and `writer`; there is no frozen table. */
static void freeze(struct cell_store *store, struct recent *next)
{
	cell_assert(!store->frozen);
	store->frozen = store->active;
	store->active = next;
	store->active_since_ns = 0;
	pthread_cond_signal(&store->work);
}

/* ---- The thread -------------------------------------------------------------------------
 */

/* With `lock`. */
static void work_await(struct cell_store *store, uint64_t until_ns)
{
	struct timespec until = { .tv_sec = (time_t)(until_ns / 1000000000),
				  .tv_nsec = (long)(until_ns % 1000000000) };

	(void)pthread_cond_timedwait(&store->work, &store->lock, &until);
}

/*
 * Freeze what has been in memory for long enough; with `lock`, which is let go for a while. A
 * writer may be waiting for us, so we do not wait for one.
 */
static void active_freeze(struct cell_store *store)
{
	struct recent *next;

	pthread_mutex_unlock(&store->lock);
	next = recent_new(&store->memory);
	if (next && pthread_mutex_trylock(&store->writer) == 0) {
		pthread_mutex_lock(&store->lock);
		if (!store->frozen && store->active_since_ns) {
			freeze(store, next);
			next = NULL;
		}
		pthread_mutex_unlock(&store->writer);
	} else {
		pthread_mutex_lock(&store->lock);
		work_await(store, clock_ns(CLOCK_MONOTONIC) + WRITER_NS);
	}
	recent_unref(next);
}

/* The frozen table, or the next try with it; with `lock`, which is let go for a while. */
static void frozen_take(struct cell_store *store)
{
	bool was_stalled = store->stalled != 0;
	struct cell_error err;
	int r;

	if (was_stalled)
		work_await(store, clock_ns(CLOCK_MONOTONIC) + RETRY_NS);
	pthread_mutex_unlock(&store->lock);
	pthread_mutex_lock(&store->settling);
	r = frozen_settle(store, &err);
	pthread_mutex_unlock(&store->settling);
	if (r < 0 && !was_stalled)
		cell_log(CELL_LOG_ERR, "store", "not_settled", "reason=\"%s\"", err.text);
	pthread_mutex_lock(&store->lock);
}

/* With `lock`. */
static uint64_t active_due_ns(const struct cell_store *store)
{
	if (!store->is_logged)
		return store->active_since_ns + SETTLE_AFTER_NS;
	return MIN(store->committed_ns + SETTLE_AFTER_NS,
		   store->active_since_ns + SETTLE_LOGGED_AFTER_NS);
}

static void *settle_run(void *userdata)
{
	struct cell_store *store = userdata;

	pthread_mutex_lock(&store->lock);
	while (!store->stops) {
		if (store->frozen && store_broken(NULL, store)) {
			/* It is left to who opens the store next. */
			(void)pthread_cond_wait(&store->work, &store->lock);
		} else if (store->frozen) {
			frozen_take(store);
		} else if (!store->active_since_ns) {
			(void)pthread_cond_wait(&store->work, &store->lock);
		} else if (clock_ns(CLOCK_MONOTONIC) < active_due_ns(store)) {
			work_await(store, active_due_ns(store));
		} else {
			active_freeze(store);
		}
	}
	pthread_mutex_unlock(&store->lock);
	return NULL;
}

/* ---- Opening and closing ----------------------------------------------------------------
 */

static void threads_init(struct cell_store *store)
{
	pthread_condattr_t attributes;

	(void)pthread_condattr_init(&attributes);
	(void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&store->work, &attributes);
	(void)pthread_cond_init(&store->settled, &attributes);
	(void)pthread_condattr_destroy(&attributes);
	(void)pthread_mutex_init(&store->writer, NULL);
	(void)pthread_mutex_init(&store->settling, NULL);
}

static void threads_deinit(struct cell_store *store)
{
	pthread_mutex_destroy(&store->settling);
	pthread_mutex_destroy(&store->writer);
	pthread_cond_destroy(&store->settled);
	pthread_cond_destroy(&store->work);
}

/* Signals are for whoever opened the store. */
static int thread_start(struct cell_store *store)
{
	sigset_t all, before;
	int rc;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = pthread_create(&store->thread, NULL, settle_run, store);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}

int settle_start(struct cell_store *store, size_t journal_bytes, struct cell_error *err)
{
	int rc, r;

	store->journal_bytes = journal_bytes;
	if (store->is_logged)
		store->journal.file_bytes = journal_bytes;
	r = store->is_logged ? 0 : settle_begin_journal(store, err);
	if (r < 0)
		return r;
	store->active = recent_new(&store->memory);
	threads_init(store);
	rc = store->active ? thread_start(store) : ENOMEM;
	if (rc == 0) {
		store->has_journal = true;
		return 0;
	}
	threads_deinit(store);
	recent_unref(store->active);
	recent_unref(store->frozen);
	store->active = store->frozen = NULL;
	journal_close(&store->journal);
	return cell_fail(err, -rc, "opening store '%s': %s", store->folder.path,
			 strerror(rc));
}

bool settle_stop(struct cell_store *store)
{
	bool is_settled = settle_all(store, NULL) == 0;

	pthread_mutex_lock(&store->lock);
	store->stops = true;
	pthread_cond_signal(&store->work);
	pthread_mutex_unlock(&store->lock);
	(void)pthread_join(store->thread, NULL);
	threads_deinit(store);
	recent_unref(store->active);
	recent_unref(store->frozen);
	store->active = store->frozen = NULL;
	journal_close(&store->journal);
	store->has_journal = false;
	return is_settled && journal_remove(&store->folder, NULL) == 0;
}

/* Take `writer`. A large frozen table goes to the map before, while others may write. */
static int writer_lock(struct cell_store *store, struct cell_error *err)
{
	for (;;) {
		bool is_large;
		int r;

		pthread_mutex_lock(&store->writer);
		pthread_mutex_lock(&store->lock);
		is_large = store->is_frozen_large;
		pthread_mutex_unlock(&store->lock);
		if (!is_large)
			return 0;
		pthread_mutex_unlock(&store->writer);
		pthread_mutex_lock(&store->settling);
		r = frozen_settle(store, err);
		pthread_mutex_unlock(&store->settling);
		if (r < 0)
			return r;
	}
}

int settle_all(struct cell_store *store, struct cell_error *err)
{
	struct recent *next = recent_new(&store->memory);
	int r;

	if (!next)
		return cell_fail(err, -ENOMEM, "writing to '%s'", store->folder.data_path);
	r = writer_lock(store, err);
	if (r < 0) {
		recent_unref(next);
		return r;
	}
	pthread_mutex_lock(&store->settling);
	r = frozen_settle(store, err);
	pthread_mutex_lock(&store->lock);
	if (r == 0 && store->active_since_ns) {
		freeze(store, next);
		next = NULL;
	}
	recent_unref(next);
	pthread_mutex_unlock(&store->lock);
	pthread_mutex_unlock(&store->writer);
	if (r == 0)
		r = frozen_settle(store, err);
	pthread_mutex_unlock(&store->settling);
	return r;
}

/* ---- Transactions -----------------------------------------------------------------------
 */

/*
 * The map and the tables of one moment: under the lock, so that what leaves the tables in
 * between is in the map.
 */
static int view_take(struct cell_store *store, bool is_write, struct cell_store_txn *txn)
{
	/* Without a commit in it there is nothing to see, and one that is under way to be kept. */
	struct recent *active;
	MDB_txn *map = NULL;
	int rc;

	pthread_mutex_lock(&store->lock);
	rc = snapshot_begin(store, &map);
	active = is_write || store->active_since_ns ? store->active : NULL;
	if (rc == 0) {
		*txn = (struct cell_store_txn){ .store = store,
						.handle = map,
						.recent = { active, store->frozen },
						.commit = store->commit,
						.settles = store->settles };
		if (active)
			recent_ref(active);
		if (store->frozen)
			recent_ref(store->frozen);
	}
	pthread_mutex_unlock(&store->lock);
	return rc;
}

static void view_drop(struct cell_store_txn *txn)
{
	struct cell_store *store = txn->store;

	pthread_mutex_lock(&store->lock);
	recent_unref(txn->recent[0]);
	recent_unref(txn->recent[1]);
	snapshot_end(store, txn->handle);
	pthread_mutex_unlock(&store->lock);
	txn->handle = NULL;
}

int settle_read(struct cell_store *store, struct cell_store_txn *ret_txn)
{
	return view_take(store, false, ret_txn);
}

/* A table that has nothing is left to the readers that hold it: they would keep our changes.
 */
static void active_renew(struct cell_store *store)
{
	struct recent *next;

	pthread_mutex_lock(&store->lock);
	if (!store->active_since_ns && recent_is_shared(store->active) &&
	    (next = recent_new(&store->memory))) {
		recent_unref(store->active);
		store->active = next;
	}
	pthread_mutex_unlock(&store->lock);
}

int settle_write(struct cell_store *store, struct cell_store_txn *ret_txn,
		 struct cell_error *err)
{
	int rc, r;

	pthread_mutex_lock(&store->writer);
	active_renew(store);
	/* It may have broken while we waited for the one before us. */
	r = store_broken(err, store);
	rc = r ? 0 : view_take(store, true, ret_txn);
	if (rc)
		r = store_fail(err, store, rc, "writing to");
	if (r) {
		pthread_mutex_unlock(&store->writer);
		return r;
	}
	ret_txn->is_write = true;
	ret_txn->commit++;
	return 0;
}

bool cell_store_is_behind(const struct cell_store_txn *txn)
{
	return txn->handle &&
	       (txn->failed || txn->settles != atomic_load_explicit(&txn->store->settles,
								    memory_order_acquire));
}

const struct change *settle_find(const struct cell_store_txn *txn,
				 struct cell_store_bytes key)
{
	const struct change *change = NULL;

	for (int i = 0; !change && i < 2; i++)
		if (txn->recent[i] && !recent_is_empty(txn->recent[i]))
			change = recent_find(txn->recent[i], key, txn->commit);
	return change;
}

int settle_change(struct cell_store_txn *txn, struct cell_store_bytes key,
		  struct cell_store_bytes value, bool is_gone)
{
	struct change *change =
		recent_add(txn->recent[0], txn->commit, key, value, is_gone, txn->last);

	if (!change)
		return ENOMEM;
	txn->last = change;
	return 0;
}

/* ---- Commits ----------------------------------------------------------------------------
 */

static void forget(struct cell_store_txn *txn)
{
	for (struct change *change = txn->last; change; change = change->earlier)
		atomic_store_explicit(&change->commit, RECENT_NO_COMMIT,
				      memory_order_relaxed);
}

static void write_end(struct cell_store_txn *txn)
{
	struct cell_store *store = txn->store;

	view_drop(txn);
	pthread_mutex_unlock(&store->writer);
}

static void direct_end(struct cell_store_txn *txn)
{
	txn->handle = NULL;
	pthread_mutex_unlock(&txn->store->settling);
	pthread_mutex_unlock(&txn->store->writer);
}

void settle_abort(struct cell_store_txn *txn)
{
	/* A merged branch has given its changes away, and would pass for a direct one. */
	if (txn->store->trunk) {
		branch_end(txn);
		return;
	}
	if (txn_is_direct(txn)) {
		mdb_txn_abort(txn->handle);
		direct_end(txn);
		return;
	}
	if (!txn->is_write) {
		view_drop(txn);
		return;
	}
	forget(txn);
	write_end(txn);
}

/* Whether the map, or its disk, may not have room for all that is in memory. */
static bool is_tight(struct cell_store *store, size_t n_frozen)
{
	uint64_t waiting = store->journal.at + store->journal.used;
	uint64_t used, copied;
	MDB_envinfo info;

	if (n_frozen)
		waiting += store->journal.file_bytes;
	if (mdb_env_info(store->env, &info) != 0)
		return true;
	used = (uint64_t)(info.me_last_pgno + 1) * store->page_bytes;
	copied = (recent_count(store->active) + n_frozen) * ROOM_PAGES * store->page_bytes;
	copied = copied < used ? copied : used;
	copied += ROOM_FACTOR * waiting + ROOM_BYTES;
	return used + copied > store->max_bytes || !room_has(store, copied);
}

/* All that is in memory to the map, and the journal void; with `settling`. */
static int memory_settle(struct cell_store *store, uint64_t commit, struct cell_error *err)
{
	int rc, r = frozen_settle(store, err);
	struct recent *next;

	if (r < 0)
		return r;
	rc = table_settle(store, store->active, commit);
	if (rc)
		return store_commit_fail(err, store, rc);
	/* What was settled must not be again, after newer commits went to the map. */
	next = recent_new(&store->memory);
	if (!next)
		return cell_fail(err, -ENOMEM, "writing to '%s'", store->folder.data_path);
	pthread_mutex_lock(&store->lock);
	recent_unref(store->active);
	store->active = next;
	store->active_since_ns = 0;
	atomic_fetch_add_explicit(&store->settles, 1, memory_order_release);
	pthread_mutex_unlock(&store->lock);
	return settle_end_journal(store, err);
}

int settle_make_direct(struct cell_store_txn *txn, struct cell_error *err)
{
	struct cell_store *store = txn->store;
	MDB_txn *map = NULL;
	int rc, r;

	pthread_mutex_lock(&store->settling);
	r = memory_settle(store, txn->commit - 1, err);
	if (r == 0) {
		rc = map_begin(store, txn->recent[0], txn->commit, txn->commit, &map);
		r = rc ? store_commit_fail(err, store, rc) : 0;
	}
	if (r < 0) {
		pthread_mutex_unlock(&store->settling);
		return r;
	}
	view_drop(txn);
	txn->handle = map;
	txn->recent[0] = txn->recent[1] = txn->last = NULL;
	return 0;
}

/* With `lock`. A gap in the numbers would end the replay of the journal. */
static void commit_show(const struct cell_store_txn *txn)
{
	cell_assert(txn->commit == txn->store->commit + 1);
	txn->store->commit = txn->commit;
}

static int direct_commit(struct cell_store_txn *txn, struct cell_error *err)
{
	struct cell_store *store = txn->store;
	int rc = map_commit(store, txn->handle, txn);
	int r = rc ? store_commit_fail(err, store, rc) : 0;

	if (r == 0) {
		pthread_mutex_lock(&store->lock);
		commit_show(txn);
		pthread_mutex_unlock(&store->lock);
	}
	direct_end(txn);
	return r;
}

/*
 * Into the journal. *NEXT, if the file was turned, is to be the active table, also if there
 * is an error: what the file before has must be in the map when it is turned to again.
 */
static int commit_write(struct cell_store_txn *txn, struct recent **next,
			struct cell_error *err)
{
	struct cell_store *store = txn->store;
	struct journal *journal = &store->journal;
	int r = 0;

	if (!journal_has_room(journal)) {
		cell_assert(!store->frozen); /* the map has all of the other file */
		*next = recent_new(&store->memory);
		if (!*next)
			return cell_fail(err, -ENOMEM, "writing to '%s'",
					 store->folder.data_path);
		r = journal_turn(journal);
		if (r < 0) {
			recent_unref(*next);
			*next = NULL;
		}
	}
	if (r == 0)
		r = journal_write(journal);
	if (r == -ENOSPC)
		return store_fail(err, store, ENOSPC, "committing to");
	return r < 0 ? store_break(err, store, -r) : 0;
}

static void publish(struct cell_store_txn *txn, struct recent *next)
{
	struct cell_store *store = txn->store;

	pthread_mutex_lock(&store->lock);
	commit_show(txn);
	store->committed_ns = clock_ns(CLOCK_MONOTONIC);
	if (!store->active_since_ns) {
		store->active_since_ns = store->committed_ns;
		if (!next)
			pthread_cond_signal(&store->work);
	}
	if (next)
		freeze(store, next);
	pthread_mutex_unlock(&store->lock);
}

/* With `lock`: until there is no frozen table, or the map cannot take it. */
static void frozen_await(struct cell_store *store)
{
	while (store->frozen && !store->stalled)
		(void)pthread_cond_wait(&store->settled, &store->lock);
}

/* Whether the journal can take TXN; waits until the other file may be written if it must. */
static bool goes_to_journal(struct cell_store_txn *txn)
{
	struct cell_store *store = txn->store;
	bool is_stalled;
	size_t n_frozen;

	if (!store->journal.record && !store->is_logged &&
	    (settle_begin_journal(store, NULL) < 0 || !store->journal.record))
		return false;
	if (atomic_load_explicit(&store->memory, memory_order_relaxed) >
	    MEMORY_FILES * store->journal.file_bytes)
		return false;
	if (!journal_make(&store->journal, txn->commit, txn->last))
		return false;
	pthread_mutex_lock(&store->lock);
	if (!journal_has_room(&store->journal))
		frozen_await(store);
	is_stalled = store->stalled != 0;
	n_frozen = store->frozen ? recent_count(store->frozen) : 0;
	pthread_mutex_unlock(&store->lock);
	return !is_stalled && !is_tight(store, n_frozen);
}

int settle_replace(struct cell_store_txn *txn, struct recent *table, struct cell_error *err)
{
	struct cell_store *store = txn->store;
	struct recent *next = recent_new(&store->memory);
	int stalled;

	if (!next)
		return cell_fail(err, -ENOMEM, "writing to '%s'", store->folder.data_path);
	pthread_mutex_lock(&store->lock);
	frozen_await(store);
	stalled = store->stalled;
	if (!stalled) {
		recent_unref(store->active);
		store->active = table;
		commit_show(txn);
		freeze(store, next);
		store->is_frozen_large = true;
	}
	pthread_mutex_unlock(&store->lock);
	if (stalled) {
		recent_unref(next);
		return store_fail(err, store, stalled, "committing to");
	}
	/* Later commits get all the room, so they need not wait for the map. */
	(void)journal_turn(&store->journal);
	write_end(txn);
	return 0;
}

int settle_commit(struct cell_store_txn *txn, struct cell_error *err)
{
	struct cell_store *store = txn->store;
	struct recent *next = NULL;
	int r = 0;

	if (txn_is_direct(txn))
		return direct_commit(txn, err);
	if (store->trunk) {
		branch_end(txn);
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a branch is committed by cell_store_merge()");
	}
	if (!txn->last) {
		write_end(txn);
		return 0;
	}
	if (!goes_to_journal(txn)) {
		r = settle_make_direct(txn, err);
		if (r == 0)
			return direct_commit(txn, err);
	} else {
		r = commit_write(txn, &next, err);
		if (r == 0)
			publish(txn, next);
	}
	if (r < 0)
		forget(txn);
	if (r < 0 && next) {
		pthread_mutex_lock(&store->lock);
		freeze(store, next);
		pthread_mutex_unlock(&store->lock);
	}
	write_end(txn);
	return r;
}
