#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "inside.h"

/*
 * Written between two trims: so much, and a share of what the last one unmapped. Readers must
 * map their pages again, and that must stay cheap beside the writing.
 */
#define TRIM_BYTES (UINT64_C(8) << 20)
#define TRIM_SHARE 4

/* LMDB does not say where its map is: ask the kernel for the mapping that has a key. */
static void map_find(struct cell_store *store)
{
	struct cell_store_txn txn;
	MDB_cursor *cursor;
	MDB_val key = { 0 }, value;
	uintptr_t from, to;
	FILE *maps;

	if (cell_store_read(store, &txn, NULL) < 0)
		return;
	if (mdb_cursor_open(txn.handle, store->dbi, &cursor) == 0) {
		(void)mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
		mdb_cursor_close(cursor);
	}
	cell_store_abort(&txn);
	maps = fopen("/proc/self/maps", "re");
	if (!maps)
		return;
	while (fscanf(maps, "%" SCNxPTR "-%" SCNxPTR "%*[^\n]", &from, &to) == 2) {
		uintptr_t at = (uintptr_t)key.mv_data;

		if (from <= at && at < to) {
			store->map = (char *)key.mv_data - (at - from);
			store->map_bytes = to - from;
		}
	}
	(void)fclose(maps);
}

void cell_store_trim(struct cell_store *store)
{
	static pthread_mutex_t finding = PTHREAD_MUTEX_INITIALIZER;
	bool is_found;

	pthread_mutex_lock(&finding);
	if (!store->map)
		map_find(store);
	is_found = store->map;
	pthread_mutex_unlock(&finding);
	if (is_found)
		(void)madvise(store->map, store->map_bytes, MADV_DONTNEED);
}

/* Of all files that the process maps; 0 if the kernel does not say. */
static uint64_t mapped_bytes(void)
{
	FILE *statm = fopen("/proc/self/statm", "re");
	uint64_t pages = 0;

	if (!statm)
		return 0;
	if (fscanf(statm, "%*s %*s %" SCNu64, &pages) != 1)
		pages = 0;
	(void)fclose(statm);
	return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

/*
 * The kernel maps the neighbours of each page that is read. So all that is written becomes
 * resident, also what nobody reads again, such as a log of changes.
 */
void store_trim_after(struct cell_store *store, size_t bytes)
{
	uint64_t before, after;

	store->untrimmed_bytes += bytes;
	if (store->untrimmed_bytes < TRIM_BYTES + store->trimmed_bytes / TRIM_SHARE)
		return;
	before = mapped_bytes();
	cell_store_trim(store);
	after = mapped_bytes();
	store->trimmed_bytes = before > after ? before - after : 0;
	store->untrimmed_bytes = 0;
}
