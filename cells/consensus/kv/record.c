#include <cell/bytes.h>
#include <string.h>

#include "inside.h"

/* In here, not linked: short values are hashed in fewer instructions than a call takes. */
#define XXH_INLINE_ALL
#include <xxhash.h>

void kv_key_set(struct kv_key *key, char type, uint64_t generation, const void *bytes,
		size_t len)
{
	key->at[0] = (uint8_t)type;
	key->at[1] = (uint8_t)generation;
	if (len)
		memcpy(key->at + 2, bytes, len);
	key->len = 2 + len;
}

void kv_key_number(struct kv_key *key, char type, uint64_t generation, uint64_t number,
		   const void *bytes, size_t len)
{
	uint64_t ordered = __builtin_bswap64(cell_little64(number));

	kv_key_set(key, type, generation, &ordered, sizeof ordered);
	if (len)
		memcpy(key->at + key->len, bytes, len);
	key->len += len;
}

uint64_t kv_record_hash(struct cell_store_bytes key, struct cell_store_bytes value)
{
	return XXH3_64bits_withSeed(value.at, value.len, XXH3_64bits(key.at, key.len));
}

enum kv_record_part kv_record_part(const struct kv_state *state, struct cell_store_bytes key)
{
	const uint8_t *at = key.at;

	switch (at[0]) {
	case 'k':
	case 'l':
	case 'o':
		if (at[1] == (uint8_t)state->present.number)
			return KV_PART_PRESENT;
		return state->restored.number && at[1] == (uint8_t)state->restored.number
			       ? KV_PART_RESTORED
			       : KV_PART_OLD;
	case 'S':
	case 'C':
	case 'Q': return KV_PART_STATE;
	default: return KV_PART_REST;
	}
}

static uint64_t *hash_of(struct kv_state *state, struct cell_store_bytes key)
{
	switch (kv_record_part(state, key)) {
	case KV_PART_PRESENT: return &state->present.hash;
	case KV_PART_RESTORED: return &state->restored.hash;
	default: return &state->hash;
	}
}

bool kv_record_is_good(struct cell_store_bytes key, struct cell_store_bytes value)
{
	switch (key.len ? *(const char *)key.at : '\0') {
	case 'S':
		return key.len == 1 && value.len == sizeof(struct kv_state) &&
		       cell_load_u64(value.at) == KV_VERSION;
	case 'C':
	case 'Q': return key.len == 1 && value.len >= 8;
	case 'c':
	case 'q': return key.len == 10;
	case 'k':
		return key.len > 2 && key.len <= 2 + KV_KEY_MAX &&
		       value.len >= sizeof(struct kv_head) &&
		       value.len <= sizeof(struct kv_head) + KV_VALUE_MAX;
	case 'l': return key.len == 10 && value.len == sizeof(struct kv_lease_record);
	case 'o': return key.len > 10 && key.len <= 10 + KV_KEY_MAX && value.len == 0;
	case 'r': return key.len == 2 + KV_REQUEST_BYTES;
	default: return false;
	}
}

int kv_get(struct kv *kv, const struct kv_key *key, struct cell_store_bytes *ret_value,
	   struct cell_error *err)
{
	return cell_store_get(&kv->txn, kv_key_bytes(key), ret_value, err);
}

int kv_set(struct kv *kv, const struct kv_key *key, const struct cell_store_bytes *old,
	   const struct cell_store_bytes *value, struct cell_error *err)
{
	struct cell_store_bytes at = kv_key_bytes(key);
	uint64_t *hash = hash_of(&kv->state, at);

	if (old)
		*hash -= kv_record_hash(at, *old);
	kv->waiting_bytes += at.len + (value ? value->len : 0);
	if (!value)
		return cell_store_delete(&kv->txn, at, err);
	*hash += kv_record_hash(at, *value);
	return cell_store_put(&kv->txn, at, *value, err);
}

int kv_look(struct kv *kv, struct cell_store_txn *mine, struct cell_store_txn **ret_txn,
	    struct cell_error *err)
{
	*mine = (struct cell_store_txn){ 0 };
	*ret_txn = kv->txn.handle ? &kv->txn : mine;
	return kv->txn.handle ? 0 : cell_store_read(kv->store, mine, err);
}

void kv_look_end(struct cell_store_txn *mine)
{
	cell_store_abort(mine);
}
