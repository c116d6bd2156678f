#include "id.h"

#include <nettle/sha1.h>

struct kad_id kad_id_of_node(const uint8_t key[KAD_KEY_SIZE])
{
	struct sha1_ctx sha1;
	struct kad_id id;

	sha1_init(&sha1);
	sha1_update(&sha1, KAD_KEY_SIZE, key);
	sha1_digest(&sha1, sizeof id.bytes, id.bytes);
	return id;
}

struct kad_id kad_id_at(const struct kad_id *id, uint64_t distance)
{
	struct kad_id other = *id;

	for (unsigned i = 0; i < 8; i++)
		other.bytes[i] ^= (uint8_t)(distance >> (56 - 8 * i));
	return other;
}
