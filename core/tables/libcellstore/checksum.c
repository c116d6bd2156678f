#include "checksum.h"

#include <assert.h>

/* In here, not linked: short values are hashed in fewer instructions than a call takes. */
#define XXH_INLINE_ALL
#include <xxhash.h>

static_assert(CHECKSUM_BYTES == sizeof(XXH64_hash_t), "the stored checksum is XXH3's");

uint64_t checksum_seed(struct cell_store_bytes key)
{
	return XXH3_64bits(key.at, key.len);
}

/*
 * The hash of the key seeds that of the value: no copying of both into one buffer, and no way
 * to move bytes from one to the other.
 */
uint64_t checksum_seeded(uint64_t seed, struct cell_store_bytes value)
{
	return XXH3_64bits_withSeed(value.at, value.len, seed);
}
