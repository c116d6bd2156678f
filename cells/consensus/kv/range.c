#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

/* What a pair takes beside its bytes. */
#define PAIR_BYTES sizeof(struct kv_pair)

int kv_bytes_order(struct cell_store_bytes a, struct cell_store_bytes b)
{
	size_t len = a.len < b.len ? a.len : b.len;
	int order = len ? memcmp(a.at, b.at, len) : 0;

	return order ? order : (a.len > b.len) - (a.len < b.len);
}

int kv_span_check(const uint8_t *key, size_t n_key, const uint8_t *end, size_t n_end,
		  bool prefix, struct kv_span *ret_span, struct cell_error *err)
{
	if (n_key > KV_KEY_MAX || n_end > KV_KEY_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a key of %zu bytes; it has 1 to %d",
				 n_key > n_end ? n_key : n_end, KV_KEY_MAX);
	if (!n_key && !prefix && !n_end)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a key of 0 bytes; it has 1 to %d (all keys: prefix)",
				 KV_KEY_MAX);
	if (prefix && n_end)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a prefix and an end: a range has one of them");
	*ret_span = (struct kv_span){ { key, n_key }, { end, n_end }, prefix };
	return 0;
}

int kv_span_compare(const struct kv_span *span, struct cell_store_bytes key)
{
	bool has_prefix = key.len >= span->key.len &&
			  (!span->key.len || !memcmp(key.at, span->key.at, span->key.len));

	if (span->is_prefix && has_prefix)
		return 0;
	if (kv_bytes_order(key, span->key) < 0)
		return -1;
	if (span->is_prefix)
		return 1;
	if (span->end.len)
		return kv_bytes_order(key, span->end) < 0 ? 0 : 1;
	return has_prefix && key.len == span->key.len ? 0 : 1;
}

bool kv_pair_of(struct cell_store_bytes key, struct cell_store_bytes record,
		struct kv_pair *ret_pair)
{
	struct kv_head head;

	if (record.len < sizeof head)
		return false;
	memcpy(&head, record.at, sizeof head);
	*ret_pair = (struct kv_pair){
		.n_key = key.len,
		.key = key.at,
		.n_value = record.len - sizeof head,
		.value = (const uint8_t *)record.at + sizeof head,
		.created = head.created,
		.modified = head.modified,
		.version = head.version,
		.lease = head.lease,
	};
	return true;
}

static struct kv_pair *pairs_room(struct kv_pairs *pairs)
{
	if (pairs->n == pairs->room) {
		size_t room = pairs->room ? 2 * pairs->room : 4;
		struct kv_pair *items =
			cell_arena_alloc(pairs->arena, room * sizeof *pairs->items);

		if (!items)
			return NULL;
		if (pairs->n)
			memcpy(items, pairs->items, pairs->n * sizeof *items);
		pairs->items = items;
		pairs->room = room;
	}
	return &pairs->items[pairs->n];
}

int kv_pairs_add(struct kv_pairs *pairs, const struct kv_pair *pair, bool keys_only)
{
	size_t n_value = keys_only ? 0 : pair->n_value;
	size_t size = PAIR_BYTES + pair->n_key + n_value;
	struct kv_pair *to;
	uint8_t *bytes;

	pairs->more = pairs->bytes && pairs->bytes + size > pairs->max_bytes;
	if (pairs->more)
		return 0;
	to = pairs_room(pairs);
	bytes = to ? cell_arena_alloc(pairs->arena, pair->n_key + n_value) : NULL;
	if (!bytes)
		return -ENOMEM;
	*to = *pair;
	memcpy(bytes, pair->key, pair->n_key);
	if (n_value)
		memcpy(bytes + pair->n_key, pair->value, n_value);
	to->key = bytes;
	to->n_value = n_value;
	to->value = bytes + pair->n_key;
	pairs->n++;
	pairs->bytes += size;
	return 0;
}

/* One pair of a range; *ret_ends: no more fit. */
static int pair_take(struct kv_pairs *pairs, const struct kv_span *span, uint32_t limit,
		     bool keys_only, struct cell_store_bytes key,
		     struct cell_store_bytes record, bool *ret_ends, struct cell_error *err)
{
	struct kv_pair pair;
	int r;

	*ret_ends = true;
	if (key.len < 2 || *(const char *)key.at != 'k')
		return 0;
	key.at = (const uint8_t *)key.at + 2;
	key.len -= 2;
	if (kv_span_compare(span, key) > 0)
		return 0;
	if (!kv_pair_of(key, record, &pair))
		return cell_fail(err, CELL_DATA_LOSS, "a pair of the store is damaged");
	pairs->more = limit && pairs->n == limit;
	r = pairs->more ? 0 : kv_pairs_add(pairs, &pair, keys_only);
	*ret_ends = pairs->more;
	return r < 0 ? no_memory(err, "an answer") : 0;
}

static int span_read(struct cell_store_txn *txn, uint64_t generation,
		     const struct kv_span *span, uint32_t limit, bool keys_only,
		     struct kv_pairs *pairs, struct cell_error *err)
{
	struct cell_store_cursor cursor;
	struct cell_store_bytes at, record;
	bool ends = false;
	struct kv_key key;
	int r = cell_store_cursor_open(txn, &cursor, err);

	if (r < 0)
		return r;
	kv_key_set(&key, 'k', generation, span->key.at, span->key.len);
	r = cell_store_seek(&cursor, kv_key_bytes(&key), false, &at, &record, err);
	while (r == 0) {
		if (((const uint8_t *)at.at)[1] != (uint8_t)generation)
			break;
		r = pair_take(pairs, span, limit, keys_only, at, record, &ends, err);
		if (r < 0 || ends)
			break;
		r = cell_store_next(&cursor, false, &at, &record, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

/* A single key needs no cursor. */
static int key_read(struct cell_store_txn *txn, uint64_t generation,
		    const struct kv_span *span, bool keys_only, struct kv_pairs *pairs,
		    struct cell_error *err)
{
	struct cell_store_bytes record;
	struct kv_key key;
	bool ends;
	int r;

	kv_key_set(&key, 'k', generation, span->key.at, span->key.len);
	r = cell_store_get(txn, kv_key_bytes(&key), &record, err);
	if (r != 0)
		return r < 0 ? r : 0;
	return pair_take(pairs, span, 0, keys_only, kv_key_bytes(&key), record, &ends, err);
}

int kv_pairs_read(struct kv *kv, const struct kv_span *span, uint32_t limit, bool keys_only,
		  struct kv_pairs *pairs, struct cell_error *err)
{
	struct cell_store_txn mine, *txn;
	int r = kv_look(kv, &mine, &txn, err);

	if (r < 0)
		return r;
	if (span->is_prefix || span->end.len)
		r = span_read(txn, kv->state.present.number, span, limit, keys_only, pairs,
			      err);
	else
		r = key_read(txn, kv->state.present.number, span, keys_only, pairs, err);
	kv_look_end(&mine);
	return r;
}

int kv_range(struct kv *kv, const struct kv_range_request *in, struct cell_arena *arena,
	     struct kv_range_reply *ret_reply, struct cell_error *err)
{
	struct kv_span span;
	struct kv_pairs pairs = { .arena = arena, .max_bytes = KV_REPLY_MAX };
	int r = kv_span_check(in->key, in->n_key, in->end, in->n_end, in->prefix, &span, err);

	if (r == 0)
		r = kv_pairs_read(kv, &span, in->limit, in->keys_only, &pairs, err);
	if (r < 0)
		return r;
	*ret_reply = (struct kv_range_reply){
		.n_pairs = pairs.n,
		.pairs = pairs.items,
		.revision = kv->state.revision,
		.more = pairs.more,
	};
	return 0;
}
