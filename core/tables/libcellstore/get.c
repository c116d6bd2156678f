/* Values by their keys: from the tables in memory, or else from the map. */
#include "cache.h"
#include "change.h"
#include "settle.h"
#include "txn.h"

/* Lookups that wait for memory together. */
#define BATCH 16

struct lookup {
	uint64_t seed;                  /* of the key's checksum */
	struct cell_store_bytes stored; /* `at` is NULL until it is found */
	bool is_guess;                  /* it is from the cache, and may be another key's */
};

static inline const struct change *recent_get(const struct cell_store_txn *txn,
					      struct cell_store_bytes key)
{
	return txn->recent[0] || txn->recent[1] ? settle_find(txn, key) : NULL;
}

static int map_get(struct cell_store_txn *txn, struct cell_store_bytes key,
		   struct cell_store_bytes *ret_stored, struct cell_error *err)
{
	MDB_val k = { key.len, (void *)key.at }, v;
	int rc = mdb_get(txn->handle, txn->store->dbi, &k, &v);

	if (rc == MDB_NOTFOUND)
		return CELL_STORE_ABSENT;
	if (rc)
		return txn_fail_rc(txn, rc, "reading", err);
	*ret_stored = (struct cell_store_bytes){ v.mv_data, v.mv_size };
	return 0;
}

int cell_store_get(struct cell_store_txn *txn, struct cell_store_bytes key,
		   struct cell_store_bytes *ret_value, struct cell_error *err)
{
	struct cell_store_bytes stored = { 0 };
	const struct change *change;
	int r = txn_begin_failed(txn, err);

	if (r == 0)
		r = txn_check_key(txn, key, err);
	if (r < 0)
		return r;
	change = recent_get(txn, key);
	if (change && change_is_gone(change))
		return CELL_STORE_ABSENT;
	if (change)
		stored = change_stored(change);
	else
		r = map_get(txn, key, &stored, err);
	return r ? r : txn_take(txn, key, stored, ret_value, err);
}

/* Look in memory and in the cache, and have the processor fetch the value. */
static inline void lookup_begin(struct lookup *lookup, const struct cell_store_txn *txn,
				const struct cache_view *cache, struct cell_store_bytes key)
{
	const struct change *change = recent_get(txn, key);

	lookup->is_guess = !change;
	lookup->stored =
		change ? change_stored(change) : cache_guess(cache, key, lookup->seed);
}

static inline int lookup_end(struct lookup *lookup, struct cell_store_txn *txn,
			     const struct cache_view *cache, struct cell_store_bytes key,
			     struct cell_store_bytes *ret_value, struct cell_error *err)
{
	bool is_new = lookup->is_guess && !cache_is_of_key(lookup->stored, key);
	int r = is_new ? map_get(txn, key, &lookup->stored, err) : 0;

	*ret_value = (struct cell_store_bytes){ 0 };
	if (r || (!lookup->is_guess && lookup->stored.len == 0))
		return r < 0 ? r : 0;
	if (!checksum_take_seeded(lookup->seed, lookup->stored, ret_value))
		return txn_fail_damaged(txn, key, err);
	if (is_new)
		cache_add(cache, key, lookup->seed, lookup->stored);
	return 0;
}

/* Each pass asks for the memory that the next one reads. */
static int batch_get(struct cell_store_txn *txn, const struct cache_view *cache,
		     const struct cell_store_bytes *keys, size_t n,
		     struct cell_store_bytes *ret_values, struct cell_error *err)
{
	struct lookup lookups[BATCH];
	int r = 0;

	for (size_t i = 0; i < n; i++) {
		r = txn_check_key(txn, keys[i], err);
		if (r < 0)
			return r;
		lookups[i].seed = checksum_seed(keys[i]);
		cache_prefetch(cache, lookups[i].seed);
	}
	for (size_t i = 0; i < n; i++)
		lookup_begin(&lookups[i], txn, cache, keys[i]);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = lookup_end(&lookups[i], txn, cache, keys[i], &ret_values[i], err);
	return r;
}

static int uncached_get(struct cell_store_txn *txn, const struct cell_store_bytes *keys,
			size_t n, struct cell_store_bytes *ret_values, struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; r >= 0 && i < n; i++) {
		ret_values[i] = (struct cell_store_bytes){ 0 };
		r = cell_store_get(txn, keys[i], &ret_values[i], err);
	}
	return r < 0 ? r : 0;
}

int cell_store_get_many(struct cell_store_txn *txn, struct cell_store_cache *cache,
			const struct cell_store_bytes *keys, size_t n,
			struct cell_store_bytes *ret_values, struct cell_error *err)
{
	struct cache_view view;
	int r = txn_begin_failed(txn, err);

	if (r < 0)
		return r;
	if (!cache || txn_is_direct(txn))
		return uncached_get(txn, keys, n, ret_values, err);
	view = cache_view_of(cache, mdb_txn_id(txn->handle));
	for (size_t i = 0; r == 0 && i < n; i += BATCH)
		r = batch_get(txn, &view, keys + i, n - i < BATCH ? n - i : BATCH,
			      ret_values + i, err);
	return r;
}
