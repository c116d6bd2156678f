#include "record.h"

#include <endian.h>
#include <string.h>

/* Inlined: hashing a short value takes fewer instructions than a call. */
#define XXH_INLINE_ALL
#include <xxhash.h>

const struct cell_store_bytes kv_state_key = { "S\0\0\0\0", KV_PREFIX_BYTES };
const struct cell_store_bytes kv_open_changes_key = { "C\0\0\0\0", KV_PREFIX_BYTES };

static void key_add(struct kv_key *key, const void *bytes, size_t len)
{
	if (len)
		memcpy(key->at + key->len, bytes, len);
	key->len += len;
}

void kv_key_set(struct kv_key *key, enum kv_type type, uint64_t number, const void *bytes,
		size_t len)
{
	uint32_t ordered = htobe32((uint32_t)number);

	key->at[0] = (uint8_t)type;
	key->len = 1;
	key_add(key, &ordered, sizeof ordered);
	key_add(key, bytes, len);
}

void kv_key_set_id(struct kv_key *key, enum kv_type type, uint64_t number, uint64_t id,
		   const void *bytes, size_t len)
{
	uint64_t ordered = htobe64(id);

	kv_key_set(key, type, number, &ordered, sizeof ordered);
	key_add(key, bytes, len);
}

struct kv_prefix kv_key_prefix(struct cell_store_bytes key)
{
	const uint8_t *at = key.at;
	uint32_t ordered;

	memcpy(&ordered, at + 1, sizeof ordered);
	return (struct kv_prefix){ (enum kv_type)at[0], be32toh(ordered) };
}

uint64_t kv_key_id(struct cell_store_bytes key)
{
	uint64_t ordered;

	memcpy(&ordered, (const uint8_t *)key.at + KV_PREFIX_BYTES, sizeof ordered);
	return be64toh(ordered);
}

uint64_t kv_record_hash(struct cell_store_bytes key, struct cell_store_bytes value)
{
	return XXH3_64bits_withSeed(value.at, value.len, XXH3_64bits(key.at, key.len));
}

bool kv_record_is_good(struct cell_store_bytes key, struct cell_store_bytes value)
{
	static const uint64_t version = KV_VERSION;
	size_t len = key.len - KV_PREFIX_BYTES;

	if (key.len < KV_PREFIX_BYTES)
		return false;
	switch (kv_key_prefix(key).type) {
	case KV_TYPE_STATE:
		return len == 0 && value.len == sizeof(struct kv_state) &&
		       memcmp(value.at, &version, sizeof version) == 0;
	case KV_TYPE_PAIR:
		return len > 0 && len <= KV_KEY_MAX && value.len >= sizeof(struct kv_head) &&
		       value.len <= sizeof(struct kv_head) + KV_VALUE_MAX;
	case KV_TYPE_LEASE: return len == 8 && value.len == sizeof(struct kv_lease_record);
	case KV_TYPE_OWNED: return len > 8 && len <= 8 + KV_KEY_MAX && value.len == 0;
	case KV_TYPE_CHANGES: return len == 8;
	case KV_TYPE_OPEN_CHANGES: return len == 0;
	case KV_TYPE_ANSWER: return len == KV_REQUEST_BYTES && value.len > 0;
	}
	return false;
}

struct kv_sum *kv_state_sum(struct kv_state *state, struct kv_prefix prefix)
{
	uint32_t epoch = (uint32_t)(state->passed_ms / KV_EPOCH_MS);

	switch (prefix.type) {
	case KV_TYPE_PAIR:
	case KV_TYPE_LEASE:
	case KV_TYPE_OWNED:
		if (prefix.number == (uint32_t)state->present.number)
			return &state->present.sum;
		return prefix.number == (uint32_t)state->restored.number
			       ? &state->restored.sum
			       : NULL;
	case KV_TYPE_ANSWER:
		return epoch - prefix.number < KV_EPOCHS
			       ? &state->epochs[prefix.number % KV_EPOCHS].sum
			       : NULL;
	case KV_TYPE_CHANGES: return &state->history.sum;
	default: return NULL;
	}
}

static void prefix_add(struct kv_prefixes *prefixes, enum kv_type type, uint64_t number)
{
	prefixes->items[prefixes->n++] = (struct kv_prefix){ type, (uint32_t)number };
}

struct kv_prefixes kv_state_prefixes(const struct kv_state *state)
{
	static const enum kv_type types[] = { KV_TYPE_PAIR, KV_TYPE_LEASE, KV_TYPE_OWNED };
	struct kv_prefixes prefixes = { 0 };

	prefix_add(&prefixes, KV_TYPE_OPEN_CHANGES, 0);
	prefix_add(&prefixes, KV_TYPE_CHANGES, 0);
	for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
		prefix_add(&prefixes, types[i], state->present.number);
		if (state->restored.number)
			prefix_add(&prefixes, types[i], state->restored.number);
	}
	for (uint64_t age = KV_EPOCHS; age-- > 0;)
		prefix_add(&prefixes, KV_TYPE_ANSWER, state->passed_ms / KV_EPOCH_MS - age);
	return prefixes;
}
