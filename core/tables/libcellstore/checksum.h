/*
 * A checksum (XXH3, 64 bits) over key and value, so that damage is seen and a value is never
 * that of another key. Against accidents, not against attackers: its key is no secret.
 */
#pragma once

#include <stdint.h>
#include <string.h>

#include <cell/store.h>

#define CHECKSUM_BYTES 8

/* The two steps of checksum_of(). The seed is a good hash of KEY. */
uint64_t checksum_seed(struct cell_store_bytes key);
uint64_t checksum_seeded(uint64_t seed, struct cell_store_bytes value);

static inline uint64_t checksum_of(struct cell_store_bytes key, struct cell_store_bytes value)
{
	return checksum_seeded(checksum_seed(key), value);
}

/* checksum_take() for a caller that has the seed of the key. */
static inline bool checksum_take_seeded(uint64_t seed, struct cell_store_bytes stored,
					struct cell_store_bytes *ret_value)
{
	uint64_t sum;

	if (stored.len < CHECKSUM_BYTES)
		return false;
	memcpy(&sum, stored.at, sizeof sum);
	*ret_value = (struct cell_store_bytes){ (const char *)stored.at + CHECKSUM_BYTES,
						stored.len - CHECKSUM_BYTES };
	return checksum_seeded(seed, *ret_value) == sum;
}

/* Whether STORED, a checksum and the value behind it, is KEY's; *ret_value is in STORED. */
static inline bool checksum_take(struct cell_store_bytes key, struct cell_store_bytes stored,
				 struct cell_store_bytes *ret_value)
{
	return checksum_take_seeded(checksum_seed(key), stored, ret_value);
}
