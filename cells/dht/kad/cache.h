/*
 * Copies of hot values: those that many ask this node for. Lookups for one key pass the same
 * nodes on their way, so these nodes take the load off the holders.
 *
 * A node fetches its copies itself. Nobody can push one, and so nobody can plant an old
 * version.
 */
#pragma once

#include "record.h"

#define KAD_CACHE_ENTRIES 32
/*
 * How long a copy is used. A key that is asked for so often in that time is warm, and worth
 * fetching; or hot. Copies are kept only of keys that their holders call hot.
 */
#define KAD_CACHE_US  UINT64_C(7500000)
#define KAD_WARM_ASKS 12
#define KAD_HOT_ASKS  75

struct kad_node;
struct kad_search;

struct kad_cached {
	struct kad_id key;
	unsigned asks;
	uint64_t counted_us; /* when counting began */
	uint64_t warm_until_us, hot_until_us, good_until_us, fetch_us;
	bool is_first_hand; /* from the holders, not from other caches */
	uint8_t *bytes;     /* of the record, or NULL */
	size_t len;
	struct kad_search *search; /* that fetches it */
};

struct kad_cache {
	struct kad_cached entries[KAD_CACHE_ENTRIES];
};

void kad_cache_clear(struct kad_cache *cache);

/* Somebody asks for KEY. Returns whether it is warm. */
bool kad_cache_count(struct kad_node *node, const struct kad_id *key);
bool kad_cache_is_hot(struct kad_node *node, const struct kad_id *key);

/*
 * Others get only first-hand copies: else caches could renew each other for ever.
 * The record is good until the next call of kad_cache_put() or kad_cache_count().
 */
bool kad_cache_get(struct kad_node *node, const struct kad_id *key, bool is_for_others,
		   struct kad_record *ret_record);
void kad_cache_put(struct kad_node *node, const struct kad_id *key,
		   const struct kad_record *record);
void kad_cache_drop(struct kad_node *node, const struct kad_id *key);

/* Fetch KEY, which is warm, unless that was tried lately. */
void kad_cache_fill(struct kad_node *node, const struct kad_id *key);
