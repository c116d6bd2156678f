#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>

#include "inside.h"

/* Written between two trims. It grows with the store, as readers must map their pages again.
 */
#define TRIM_BYTES (UINT64_C(16) << 20)
#define TRIM_SHARE 8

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

/*
 * The kernel maps the neighbours of each page that is read. So all that is written becomes
 * resident, also what nobody reads again, such as a log of changes.
 */
void store_trim_after(struct cell_store *store, size_t bytes)
{
	store->untrimmed_bytes += bytes;
	if (store->untrimmed_bytes < TRIM_BYTES + cell_store_size(store) / TRIM_SHARE)
		return;
	store->untrimmed_bytes = 0;
	cell_store_trim(store);
}
