/*
 * Remembers where the map has the values of recent keys, to spare a lookup the search of the
 * tree. LMDB never changes the pages of a commit while a reader has it. So an address is good
 * for every transaction that reads the same commit of the map, and for no other.
 */
#pragma once

#include <stdalign.h>
#include <stdint.h>

#include "order.h"

#define CACHE_WAYS 4
#define CACHE_LINE 64

/* Entries of one commit of the map, the newest first. */
struct cache_set {
	alignas(CACHE_LINE) uint64_t map;
	const uint8_t *stored[CACHE_WAYS];
	uint32_t tags[CACHE_WAYS]; /* 0 = none */
	uint16_t stored_len[CACHE_WAYS];
};

/* A cache as one transaction sees it. */
struct cache_view {
	struct cache_set *sets;
	size_t mask;
	uint64_t map; /* LMDB's number of the commit that the transaction reads */
};

struct cache_view cache_view_of(const struct cell_store_cache *cache, uint64_t map);

/* Below, HASH is KEY's, and STORED is a checksum with its value. */

/* LMDB gave STORED for KEY, and its checksum is right. It may replace an older entry. */
void cache_add(const struct cache_view *view, struct cell_store_bytes key, uint64_t hash,
	       struct cell_store_bytes stored);

static inline void cache_prefetch(const struct cache_view *view, uint64_t hash)
{
	__builtin_prefetch(&view->sets[hash & view->mask]);
}

/* The key's length, which is never 0, and some bits of its hash. */
static inline uint32_t cache_tag(struct cell_store_bytes key, uint64_t hash)
{
	return (uint32_t)(hash >> 48 << 16 | key.len);
}

/* Guess KEY's stored bytes, and prefetch them. `at` is NULL if the cache has no guess. */
static inline struct cell_store_bytes cache_guess(const struct cache_view *view,
						  struct cell_store_bytes key, uint64_t hash)
{
	const struct cache_set *set = &view->sets[hash & view->mask];
	uint32_t tag = cache_tag(key, hash);

	for (int i = 0; set->map == view->map && i < CACHE_WAYS; i++)
		if (set->tags[i] == tag) {
			__builtin_prefetch(set->stored[i] - key.len);
			__builtin_prefetch(set->stored[i] + set->stored_len[i] - 1);
			return (struct cell_store_bytes){ set->stored[i],
							  set->stored_len[i] };
		}
	return (struct cell_store_bytes){ 0 };
}

/* Whether a guess is right. In the map, a short value lies right behind its key. */
static inline bool cache_is_of_key(struct cell_store_bytes stored,
				   struct cell_store_bytes key)
{
	const uint8_t *at = stored.at;

	return at &&
	       bytes_compare((struct cell_store_bytes){ at - key.len, key.len }, key) == 0;
}
