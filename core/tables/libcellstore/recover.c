#include <cell/internal/clock.h>
#include <errno.h>
#include <sys/statvfs.h>

#include <cell/cell.h>

#include "checksum.h"
#include "journal.h"
#include "recent.h"
#include "settle.h"

/* Between two tries to make a journal that the disk had no room for. */
#define JOURNAL_TRY_NS UINT64_C(1000000000)
/* Of what both files take: so much must be free, so that they do not fill the disk. */
#define JOURNAL_SHARE 2

/* All that is held over is one commit, as readers see it. */
#define HELD_COMMIT 1

struct replay {
	struct cell_store *store;
	MDB_txn *txn;        /* NULL = none yet */
	MDB_cursor *cursor;
	struct recent *held; /* goes there instead; NULL: to the map */
};

static int refuse_to_read(const struct cell_store *store, struct cell_error *err)
{
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "'%s' was not closed: open it for writing once to replay its "
			 "journal",
			 store->folder.path);
}

static int to_map(void *userdata, struct cell_store_bytes key, struct cell_store_bytes stored,
		  struct cell_error *err)
{
	struct replay *replay = userdata;
	struct cell_store *store = replay->store;
	int rc = 0;

	if (store->is_read_only)
		return refuse_to_read(store, err);
	if (!replay->txn)
		rc = mdb_txn_begin(store->env, NULL, 0, &replay->txn);
	if (rc == 0 && !replay->cursor)
		rc = mdb_cursor_open(replay->txn, store->dbi, &replay->cursor);
	if (rc == 0)
		rc = settle_to_map(replay->cursor, key, stored);
	return rc ? store_fail(err, store, rc, "writing to") : 0;
}

static int to_memory(void *userdata, struct cell_store_bytes key,
		     struct cell_store_bytes stored, struct cell_error *err)
{
	struct replay *replay = userdata;
	const struct folder *folder = &replay->store->folder;
	struct cell_store_bytes value = { 0 };
	bool is_gone = stored.len == 0;

	if (!is_gone && !checksum_take(key, stored, &value))
		return cell_fail(err, CELL_DATA_LOSS,
				 "a value in the journal of '%s' is damaged; restore the "
				 "store from a backup",
				 folder->path);
	return recent_add(replay->held, HELD_COMMIT, key, value, is_gone, NULL)
		       ? 0
		       : cell_fail(err, -ENOMEM, "reading the journal of '%s'", folder->path);
}

/*
 * The map has no room for what the journal has: readers see it in memory, the files stay, and
 * the thread tries again until there is room.
 */
static int hold(struct cell_store *store, struct cell_error *err)
{
	struct replay replay = { .store = store, .held = recent_new(&store->memory) };
	uint64_t n;
	int r = replay.held ? journal_replay(&store->folder, to_memory, &replay, &n, err)
			    : cell_fail(err, -ENOMEM, "opening '%s'", store->folder.path);

	if (r < 0) {
		recent_unref(replay.held);
		return r;
	}
	store->frozen = replay.held;
	store->commit = HELD_COMMIT;
	store->stalled = ENOSPC;
	store->holds_over = true;
	cell_log(CELL_LOG_WARN, "store", "journal_held", "folder=\"%s\" changes=%" PRIu64,
		 store->folder.path, n);
	return 0;
}

int settle_recover(struct cell_store *store, bool may_hold, struct cell_error *err)
{
	struct replay replay = { .store = store };
	uint64_t n;
	int rc, r = journal_replay(&store->folder, to_map, &replay, &n, err);

	if (r < 0 && replay.txn)
		mdb_txn_abort(replay.txn);
	if (r == 0 && replay.txn) {
		rc = mdb_txn_commit(replay.txn);
		r = rc ? store_commit_fail(err, store, rc) : 0;
	}
	if (r == CELL_RESOURCE_EXHAUSTED && may_hold)
		return hold(store, err);
	if (r < 0)
		return r;
	if (replay.txn)
		cell_log(CELL_LOG_INFO, "store", "journal_replayed",
			 "folder=\"%s\" changes=%" PRIu64, store->folder.path, n);
	return store->is_read_only ? 0 : journal_remove(&store->folder, err);
}

static bool has_room(const struct cell_store *store)
{
	uint64_t wanted = (uint64_t)store->journal_bytes * 2 * JOURNAL_SHARE;
	struct statvfs disk;

	return fstatvfs(store->folder.fd, &disk) < 0 || disk.f_blocks == 0 ||
	       (uint64_t)disk.f_bavail * disk.f_frsize >= wanted;
}

int settle_begin_journal(struct cell_store *store, struct cell_error *err)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	int r = 0;

	if (store->holds_over || now_ns < store->journal_try_ns)
		return 0;
	store->journal_try_ns = now_ns + JOURNAL_TRY_NS;
	if (!has_room(store))
		return 0;
	r = journal_open(&store->journal, &store->folder, store->journal_bytes, err);
	if (r == 0)
		return 0;
	journal_close(&store->journal);
	/* Half of it would hold the room that it did not find. */
	(void)journal_remove(&store->folder, NULL);
	return r == CELL_RESOURCE_EXHAUSTED ? 0 : r;
}

int settle_end_journal(struct cell_store *store, struct cell_error *err)
{
	int r;

	cell_assert(!store->frozen && !store->active_since_ns);
	if (store->holds_over) {
		r = journal_remove(&store->folder, err);
		store->holds_over = r < 0;
		return r;
	}
	if (!store->journal.record || store->journal.is_void)
		return 0;
	r = journal_void(&store->journal);
	return r < 0 ? store_break(err, store, -r) : 0;
}
