/* Ids of nodes and keys of values: 160 bits, and the XOR metric between them. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define KAD_ID_SIZE  20
#define KAD_KEY_SIZE 32 /* an Ed25519 public key */

/* Nodes in a bucket, and copies of a value. */
#define KAD_K 20

struct kad_id {
	uint8_t bytes[KAD_ID_SIZE];
};

/* SHA-1 only spreads nodes over the space. Nothing relies on it to resist collisions. */
struct kad_id kad_id_of_node(const uint8_t key[KAD_KEY_SIZE]);

static inline bool kad_id_equals(const struct kad_id *a, const struct kad_id *b)
{
	return memcmp(a->bytes, b->bytes, KAD_ID_SIZE) == 0;
}

static inline uint64_t kad_id_prefix(const struct kad_id *id)
{
	const uint8_t *b = id->bytes;

	return (uint64_t)b[0] << 56 | (uint64_t)b[1] << 48 | (uint64_t)b[2] << 40 |
	       (uint64_t)b[3] << 32 | (uint64_t)b[4] << 24 | (uint64_t)b[5] << 16 |
	       (uint64_t)b[6] << 8 | b[7];
}

/* The upper 64 bits of the distance. They order any DHT of fewer than billions of nodes. */
static inline uint64_t kad_distance(const struct kad_id *a, const struct kad_id *b)
{
	return kad_id_prefix(a) ^ kad_id_prefix(b);
}

/* The id at DISTANCE from ID. */
struct kad_id kad_id_at(const struct kad_id *id, uint64_t distance);
