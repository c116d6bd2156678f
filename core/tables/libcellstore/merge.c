#include "merge.h"

#include <string.h>

#include "order.h"
#include "recent.h"

static void table_set(struct merge_entry *entry, const struct change *change)
{
	entry->is_there = change != NULL;
	entry->change = change;
	if (!change)
		return;
	entry->key = change_key(change);
	entry->stored = change_stored(change);
}

static void table_seek(struct merge_entry *entry, const struct recent *recent,
		       uint64_t commit, const struct cell_store_bytes *key, bool strictly,
		       bool backwards)
{
	static const struct cell_store_bytes start;

	entry->is_there = false;
	if (!recent || recent_is_empty(recent))
		return;
	table_set(entry, backwards ? recent_before(recent, key, strictly, commit)
				   : recent_after(recent, key ? *key : start, key && strictly,
						  commit));
}

static int map_set(struct merge_entry *entry, int rc, const MDB_val *key,
		   const MDB_val *stored)
{
	entry->is_there = rc == 0;
	if (rc)
		return rc == MDB_NOTFOUND ? 0 : rc;
	entry->key = (struct cell_store_bytes){ key->mv_data, key->mv_size };
	entry->stored = (struct cell_store_bytes){ stored->mv_data, stored->mv_size };
	return 0;
}

static bool is_same(const MDB_val *found, const struct cell_store_bytes *key)
{
	return found->mv_size == key->len && memcmp(found->mv_data, key->at, key->len) == 0;
}

static int map_seek(struct merge_entry *entry, MDB_cursor *cursor,
		    const struct cell_store_bytes *key, bool strictly, bool backwards)
{
	MDB_val found, stored;
	int rc;

	if (!key || key->len == 0) {
		rc = mdb_cursor_get(cursor, &found, &stored,
				    backwards ? MDB_LAST : MDB_FIRST);
		return map_set(entry, rc, &found, &stored);
	}
	found = (MDB_val){ key->len, (void *)(uintptr_t)key->at };
	rc = mdb_cursor_get(cursor, &found, &stored, MDB_SET_RANGE);
	if (!backwards && rc == 0 && strictly && is_same(&found, key))
		rc = mdb_cursor_get(cursor, &found, &stored, MDB_NEXT);
	else if (backwards && rc == MDB_NOTFOUND)
		rc = mdb_cursor_get(cursor, &found, &stored, MDB_LAST);
	else if (backwards && rc == 0 && (strictly || !is_same(&found, key)))
		rc = mdb_cursor_get(cursor, &found, &stored, MDB_PREV);
	return map_set(entry, rc, &found, &stored);
}

static void table_step(struct merge_entry *entry, const struct recent *recent,
		       uint64_t commit, bool backwards)
{
	struct cell_store_bytes key = change_key(entry->change);

	table_set(entry, backwards ? recent_before(recent, &key, true, commit)
				   : recent_next(entry->change, commit));
}

/* Move each entry that has the current key. */
static inline int step(struct merge *merge, const struct cell_store_txn *txn,
		       MDB_cursor *cursor)
{
	MDB_val found, stored;
	int rc;

	for (int i = 0; i < MERGE_TABLES; i++)
		if (merge->at_key & 1u << i)
			table_step(&merge->entries[i], txn->recent[i], txn->commit,
				   merge->backwards);
	if (!(merge->at_key & 1u << MERGE_MAP))
		return 0;
	rc = mdb_cursor_get(cursor, &found, &stored, merge->backwards ? MDB_PREV : MDB_NEXT);
	return map_set(&merge->entries[MERGE_MAP], rc, &found, &stored);
}

/* A bit for each entry whose key comes first; 0 at the end. */
static inline unsigned first(const struct merge *merge)
{
	struct cell_store_bytes best = merge->entries[MERGE_MAP].key;
	unsigned bits = merge->entries[MERGE_MAP].is_there ? 1u << MERGE_MAP : 0;

	for (int i = 0; i < MERGE_TABLES; i++) {
		const struct merge_entry *entry = &merge->entries[i];
		int order;

		if (!entry->is_there)
			continue;
		order = bits ? bytes_compare(entry->key, best) : 0;
		if (order && (order < 0) == merge->backwards)
			continue;
		bits = (order ? 0 : bits) | 1u << i;
		best = entry->key;
	}
	return bits;
}

int merge_next(struct merge *merge, const struct cell_store_txn *txn, MDB_cursor *cursor)
{
	do {
		int rc = step(merge, txn, cursor);

		merge->is_set = rc == 0;
		if (rc)
			return rc;
		merge->at_key = first(merge);
	} while (merge->at_key && merge_entry(merge)->stored.len == 0);
	return merge->at_key ? 0 : MDB_NOTFOUND;
}

int merge_seek(struct merge *merge, const struct cell_store_txn *txn, MDB_cursor *cursor,
	       const struct cell_store_bytes *key, bool strictly, bool backwards)
{
	int rc;

	merge->backwards = backwards;
	merge->is_set = false;
	/* No entry has been given yet, so merge_next() skips none. */
	merge->at_key = 0;
	for (int i = 0; i < MERGE_TABLES; i++)
		table_seek(&merge->entries[i], txn->recent[i], txn->commit, key, strictly,
			   backwards);
	rc = map_seek(&merge->entries[MERGE_MAP], cursor, key, strictly, backwards);
	return rc ? rc : merge_next(merge, txn, cursor);
}
