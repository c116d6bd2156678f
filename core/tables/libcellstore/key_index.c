#include "key_index.h"

#include <stdalign.h>
#include <stddef.h>
#include <stdlib.h>

#include "order.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS_FIRST 64
/* A slot points a few bytes into its node. That tag is part of the hash, and saves reads. */
#define TAG_MASK (alignof(max_align_t) - 1)
/* Nodes are scattered, so growing asks the memory for those of the next slots in advance. */
#define PREFETCH_SLOTS 32

/* Open addressing, at most half full. */
struct key_slots {
	struct key_slots *smaller; /* a reader may still be in it */
	uint64_t seed;
	size_t mask;
	_Atomic(char *) at[];
};

void key_index_deinit(struct key_index *index)
{
	for (struct key_slots *smaller, *slots = index->slots; slots; slots = smaller) {
		smaller = slots->smaller;
		free(slots);
	}
}

static struct key_node *untag(char *tagged)
{
	return (void *)(tagged - ((uintptr_t)tagged & TAG_MASK));
}

static inline struct key_node *probe(const struct key_slots *slots,
				     struct cell_store_bytes key, struct key_place *ret_place)
{
	uint64_t hash = XXH3_64bits_withSeed(key.at, key.len, slots->seed);

	for (size_t i = (hash >> 8) & slots->mask;; i = (i + 1) & slots->mask) {
		char *tagged = atomic_load_explicit(&slots->at[i], memory_order_acquire);

		if (!tagged) {
			*ret_place = (struct key_place){ .slot = i, .hash = hash };
			return NULL;
		}
		if (((uintptr_t)tagged & TAG_MASK) == (hash & TAG_MASK) &&
		    bytes_compare(node_key(untag(tagged)), key) == 0)
			return untag(tagged);
	}
}

static void put(struct key_slots *slots, struct key_place place, struct key_node *node)
{
	atomic_store_explicit(&slots->at[place.slot], (char *)node + (place.hash & TAG_MASK),
			      memory_order_release);
}

static char *slot_load(const struct key_slots *slots, size_t i)
{
	return atomic_load_explicit(&slots->at[i & slots->mask], memory_order_relaxed);
}

static void rehash(struct key_slots *to, const struct key_slots *from)
{
	for (size_t i = 0; i <= from->mask; i++) {
		char *tagged = slot_load(from, i);
		struct key_place place;

		__builtin_prefetch(slot_load(from, i + PREFETCH_SLOTS));
		if (tagged && !probe(to, node_key(untag(tagged)), &place))
			put(to, place, untag(tagged));
	}
}

bool key_index_reserve(struct key_index *index, size_t *bytes)
{
	struct key_slots *old = atomic_load_explicit(&index->slots, memory_order_relaxed);
	size_t n_old = old ? old->mask + 1 : 0, n = old ? 4 * n_old : SLOTS_FIRST;
	size_t size = sizeof *old + n * sizeof *old->at;
	struct key_slots *slots;

	if (index->n < n_old / 2)
		return true;
	slots = calloc(1, size);
	if (!slots)
		return false;
	/* An address is the seed, so clients cannot choose keys that collide. */
	*slots = (struct key_slots){ .smaller = old, .seed = (uintptr_t)index, .mask = n - 1 };
	if (old)
		rehash(slots, old);
	atomic_store_explicit(&index->slots, slots, memory_order_release);
	*bytes += size;
	return true;
}

struct key_node *key_index_probe(struct key_index *index, struct cell_store_bytes key,
				 struct key_place *ret_place)
{
	return probe(atomic_load_explicit(&index->slots, memory_order_relaxed), key, ret_place);
}

void key_index_add(struct key_index *index, struct key_place place, struct key_node *node)
{
	put(atomic_load_explicit(&index->slots, memory_order_relaxed), place, node);
	index->n++;
}

const struct key_node *key_index_find(const struct key_index *index,
				      struct cell_store_bytes key)
{
	const struct key_slots *slots =
		atomic_load_explicit(&index->slots, memory_order_acquire);
	struct key_place unused;

	return slots ? probe(slots, key, &unused) : NULL;
}
