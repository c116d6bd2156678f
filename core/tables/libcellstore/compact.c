/*
 * Free pages go back to the disk as holes in the file. That needs no room for a copy, and a
 * crash may come at any moment: only pages that LMDB could overwrite now are given up.
 */
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "inside.h"
#include "room.h"
#include "snapshot.h"

/* Writers of the map wait for one step, and go on in the pause after it. */
#define STEP_MS        50
#define PAUSE_US       10000
#define HOLE_PAGES_MAX 4096
#define META_PAGES     2

struct compaction {
	struct cell_store *store;
	uint64_t page, n_pages; /* the next one to look at, and the end */
	uint8_t *is_free;       /* a bit for each page */
	uint64_t freed_bytes;
};

/* LMDB keeps the pages that its last commit has freed. So commit once more, with no change.
 */
static int commit_empty(struct cell_store *store)
{
	uint8_t name[CELL_STORE_KEY_MAX];
	MDB_val key = { sizeof name, memset(name, 0xff, sizeof name) }, value = { 0, name };
	MDB_txn *txn;
	int rc = mdb_txn_begin(store->env, NULL, 0, &txn);

	if (rc)
		return rc;
	rc = mdb_put(txn, store->dbi, &key, &value, MDB_NOOVERWRITE);
	if (rc == 0)
		rc = mdb_del(txn, store->dbi, &key, NULL);
	else if (rc == MDB_KEYEXIST)
		rc = mdb_put(txn, store->dbi, &key, &value, 0);
	if (rc == 0)
		rc = room_check(store, txn, true);
	if (rc) {
		mdb_txn_abort(txn);
		return rc;
	}
	rc = snapshot_commit(store, txn);
	room_keep(store);
	pthread_mutex_lock(&store->lock);
	store->settles += store->has_journal;
	pthread_mutex_unlock(&store->lock);
	return rc;
}

static uint64_t number_at(const MDB_val *numbers, size_t i)
{
	size_t number;

	memcpy(&number, (const char *)numbers->mv_data + i * sizeof number, sizeof number);
	return number;
}

/* RECORD has a count, and then so many numbers of pages. */
static int record_mark(struct compaction *c, const MDB_val *record)
{
	const size_t room = record->mv_size / sizeof(size_t);

	if (!room || number_at(record, 0) >= room)
		return MDB_CORRUPTED;
	for (size_t i = number_at(record, 0); i > 0; i--) {
		const uint64_t page = number_at(record, i);

		if (page < c->n_pages)
			c->is_free[page / 8] |= (uint8_t)(1 << page % 8);
	}
	return 0;
}

/* Mark the pages that were freed before the commit of the oldest reader, which may be TXN. */
static int free_pages_mark(struct compaction *c, MDB_txn *txn)
{
	const uint64_t oldest = snapshot_oldest(c->store);
	MDB_val commit, record;
	MDB_cursor *cursor;
	int rc = mdb_cursor_open(txn, STORE_FREE_TREE, &cursor);

	if (rc)
		return rc;
	memset(c->is_free, 0, c->n_pages / 8 + 1);
	while (rc == 0) {
		rc = mdb_cursor_get(cursor, &commit, &record, MDB_NEXT);
		if (rc || number_at(&commit, 0) >= oldest)
			break;
		rc = record_mark(c, &record);
	}
	mdb_cursor_close(cursor);
	return rc == MDB_NOTFOUND ? 0 : rc;
}

static bool page_is_free(const struct compaction *c, uint64_t page)
{
	return page < c->n_pages && (c->is_free[page / 8] & 1 << page % 8);
}

static int holes_punch(struct compaction *c)
{
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + STEP_MS;
	const size_t page_bytes = c->store->page_bytes;

	while (c->page < c->n_pages) {
		uint64_t n = 0;

		while (n < HOLE_PAGES_MAX && page_is_free(c, c->page + n))
			n++;
		if (!n) {
			c->page++;
			continue;
		}
		if (fallocate(c->store->folder.data_fd,
			      FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			      (off_t)(c->page * page_bytes), (off_t)(n * page_bytes)) < 0)
			return errno;
		c->page += n;
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms)
			break;
	}
	return 0;
}

/* The write transaction only keeps writers away. LMDB shows free pages to readers alone. */
static int step(struct compaction *c)
{
	struct cell_store *store = c->store;
	MDB_txn *writer, *reader;
	uint64_t before, after;
	int dead, rc = mdb_txn_begin(store->env, NULL, 0, &writer);

	if (rc)
		return rc;
	(void)mdb_reader_check(store->env, &dead);
	rc = mdb_txn_begin(store->env, NULL, MDB_RDONLY, &reader);
	if (rc == 0) {
		rc = free_pages_mark(c, reader);
		mdb_txn_abort(reader);
	}
	before = room_taken(store);
	if (rc == 0)
		rc = holes_punch(c);
	after = room_taken(store);
	if (before > after)
		c->freed_bytes += before - after;
	mdb_txn_abort(writer);
	return rc;
}

/* On a full disk this fails, and the pages that were freed earlier still help. */
static int prepare(struct cell_store *store, struct cell_error *err)
{
	int rc, r = store_broken(err, store);

	if (r < 0)
		return r;
	if (store->is_read_only)
		return cell_fail(err, -EROFS, "'%s' was opened for reading only",
				 store->folder.path);
	r = cell_store_settle(store, err);
	if (r == 0 && (rc = commit_empty(store)))
		r = store_commit_fail(err, store, rc);
	return r == CELL_RESOURCE_EXHAUSTED ? store_broken(err, store) : r;
}

int cell_store_compact(struct cell_store *store, uint64_t *ret_bytes, struct cell_error *err)
{
	struct compaction c = { .store = store, .page = META_PAGES };
	MDB_envinfo info;
	int rc, r = prepare(store, err);

	if (r < 0)
		return r;
	(void)mdb_env_info(store->env, &info);
	c.n_pages = info.me_last_pgno + 1;
	c.is_free = malloc(c.n_pages / 8 + 1);
	if (!c.is_free)
		return store_fail(err, store, ENOMEM, "compacting");
	while ((rc = step(&c)) == 0 && c.page < c.n_pages)
		(void)usleep(PAUSE_US);
	free(c.is_free);
	if (rc == EOPNOTSUPP)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"the file system of '%s' has no sparse files; a backup and a "
			"restore give the room back",
			store->folder.data_path);
	if (rc)
		return store_fail(err, store, rc, "compacting");
	*ret_bytes = c.freed_bytes;
	return 0;
}
