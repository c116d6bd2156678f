#include "cache.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

/* Of a key with its value. Beyond half a page, LMDB puts a value on pages of its own. */
#define ENTRY_MAX 2000

static_assert(sizeof(struct cache_set) == CACHE_LINE, "a lookup reads one cache line");

struct cell_store_cache {
	size_t mask;
	struct cache_set *sets;
	uint8_t memory[];
};

int cell_store_cache_new(struct cell_store_cache **ret_cache, size_t bytes,
			 struct cell_error *err)
{
	struct cell_store_cache *cache;
	size_t n = 1;

	while (n <= bytes / CACHE_LINE / 2)
		n *= 2;
	/* Unlike aligned_alloc() and memset(), this leaves unused pages to the kernel. */
	cache = calloc(1, sizeof *cache + (n + 1) * CACHE_LINE);
	if (!cache)
		return cell_fail(err, -ENOMEM, "a cache of %zu bytes", bytes);
	cache->mask = n - 1;
	cache->sets = (void *)(cache->memory + -(uintptr_t)cache->memory % CACHE_LINE);
	*ret_cache = cache;
	return 0;
}

void cell_store_cache_free(struct cell_store_cache *cache)
{
	free(cache);
}

struct cache_view cache_view_of(const struct cell_store_cache *cache, uint64_t map)
{
	return (struct cache_view){ cache->sets, cache->mask, map };
}

void cache_add(const struct cache_view *view, struct cell_store_bytes key, uint64_t hash,
	       struct cell_store_bytes stored)
{
	struct cache_set *set = &view->sets[hash & view->mask];

	/* A reader that stays behind must not push out the entries of newer ones. */
	if (view->map < set->map || key.len + stored.len > ENTRY_MAX ||
	    !cache_is_of_key(stored, key))
		return;
	if (view->map > set->map)
		*set = (struct cache_set){ .map = view->map };
	for (int i = CACHE_WAYS - 1; i > 0; i--) {
		set->stored[i] = set->stored[i - 1];
		set->tags[i] = set->tags[i - 1];
		set->stored_len[i] = set->stored_len[i - 1];
	}
	set->stored[0] = stored.at;
	set->tags[0] = cache_tag(key, hash);
	set->stored_len[0] = (uint16_t)stored.len;
}
