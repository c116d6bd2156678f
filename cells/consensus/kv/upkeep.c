#include "upkeep.h"

#include <string.h>

#include <cell/cell.h>

/* The work of one step, in bytes. A record costs RECORD_BYTES more than its value. */
#define STEP_BYTES   ((size_t)4 << 20)
#define RECORD_BYTES 400

/* CELL_STORE_ABSENT: the store is new, or a snapshot that is not complete. */
static int state_read(struct kv_view *view, struct kv_state *ret_state,
		      struct cell_error *err)
{
	struct cell_store_bytes value;
	int r = kv_view_get(view, kv_state_key, &value, err);

	if (r == 0)
		memcpy(ret_state, value.at, sizeof *ret_state);
	return r;
}

/* The first dead prefix. Those that sort before the pairs never die. */
static int dead_find(struct kv_view *view, struct kv_key *ret_prefix, struct cell_error *err)
{
	cell_cleanup(cell_store_cursor_close) struct cell_store_cursor cursor = { 0 };
	struct kv_prefix prefix = { KV_TYPE_PAIR, 0 };
	struct cell_store_bytes key, value;
	struct kv_state state;
	int r = state_read(view, &state, err);

	if (r == 0)
		r = cell_store_cursor_open(&view->txn, &cursor, err);
	while (r == 0) {
		kv_key_set(ret_prefix, prefix.type, prefix.number, NULL, 0);
		r = cell_store_seek(&cursor, kv_key_bytes(ret_prefix), false, &key, &value,
				    err);
		if (r != 0 || key.len < KV_PREFIX_BYTES)
			return r < 0 ? r : CELL_STORE_ABSENT;
		prefix = kv_key_prefix(key);
		if (!kv_state_sum(&state, prefix))
			break;
		if (++prefix.number == 0)
			prefix.type++;
	}
	kv_key_set(ret_prefix, prefix.type, prefix.number, NULL, 0);
	return r;
}

static int dead_delete(struct kv_view *view, const struct kv_key *prefix,
		       struct cell_store_txn *txn, struct cell_error *err)
{
	cell_cleanup(kv_cursor_close) struct kv_cursor cursor = { 0 };
	struct cell_store_bytes key, value = { 0 };
	int r = kv_cursor_open(&cursor, view, prefix, prefix->len, err);

	for (size_t work = 0; r == 0 && work < STEP_BYTES; work += RECORD_BYTES + value.len) {
		r = kv_cursor_next(&cursor, &key, &value, err);
		if (r == 0)
			r = cell_store_delete(txn, key, err);
	}
	return r < 0 ? r : 0;
}

int kv_sweep(struct cell_store *store, struct cell_error *err)
{
	cell_cleanup(kv_view_deinit) struct kv_view view = { 0 };
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	struct kv_key prefix;
	int r = cell_store_read(store, &view.txn, err);

	if (r == 0)
		r = dead_find(&view, &prefix, err);
	if (r != 0)
		return r < 0 ? r : 0;
	r = cell_store_write(store, &txn, err);
	if (r == 0)
		r = dead_delete(&view, &prefix, &txn, err);
	if (r < 0)
		return r;
	cell_store_make_room(&txn);
	r = cell_store_commit(&txn, err);
	return r < 0 ? r : KV_UPKEEP_MORE;
}

static int scrub_begin(struct kv_scrub *scrub, struct cell_store *store,
		       struct cell_error *err)
{
	struct kv_state state;
	uint32_t number;
	int r = cell_store_read(store, &scrub->walk.view.txn, err);

	if (r == 0)
		r = state_read(&scrub->walk.view, &state, err);
	if (r != 0)
		return r;
	number = (uint32_t)state.present.number;
	scrub->rest = state.present.sum.hash;
	scrub->walk.prefixes = (struct kv_prefixes){ 3,
						     { { KV_TYPE_PAIR, number },
						       { KV_TYPE_LEASE, number },
						       { KV_TYPE_OWNED, number } } };
	return 0;
}

int kv_scrub(struct kv_scrub *scrub, struct cell_store *store, struct cell_error *err)
{
	struct cell_store_bytes key, value = { 0 };
	int r = scrub->walk.prefixes.n ? 0 : scrub_begin(scrub, store, err);

	for (size_t work = 0; r == 0 && work < STEP_BYTES; work += RECORD_BYTES + value.len) {
		r = kv_walk_next(&scrub->walk, &key, &value, err);
		if (r == 0)
			scrub->rest -= kv_record_hash(key, value);
	}
	if (r == 0)
		return KV_UPKEEP_MORE;
	if (r == CELL_STORE_ABSENT && scrub->rest)
		r = cell_fail(
			err, CELL_DATA_LOSS,
			"the keys in the store's file differ from those that were written");
	kv_scrub_deinit(scrub);
	return r < 0 ? r : 0;
}

void kv_scrub_deinit(struct kv_scrub *scrub)
{
	kv_walk_deinit(&scrub->walk);
	scrub->rest = 0;
}
