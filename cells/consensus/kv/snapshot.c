#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"
#include "piece.h"

struct kv_snapshot {
	struct kv_place *place;
	struct cell_store_txn txn;
	struct cell_store_cursor cursor;
	struct kv_piece_out piece;
	struct kv_state state;
	/*
	 * Of a backup: first bytes of the keys that are still to be read. The state, and what
	 * lasts of this generation, leases before their keys. NULL: all, for a member.
	 */
	const char *types;
	bool is_under_way; /* CURSOR is among the first of them */
	bool has_ended;
	uint64_t sum;
};

static int snapshot_begin(struct kv *kv, const char *types, struct kv_snapshot **ret_snapshot,
			  struct cell_error *err)
{
	struct kv_snapshot *snapshot = calloc(1, sizeof *snapshot);
	int r = snapshot ? kv_flush(kv, err) : no_memory(err, "a snapshot");

	if (r == 0)
		r = cell_store_read(kv->store, &snapshot->txn, err);
	if (r < 0) {
		free(snapshot);
		return r;
	}
	snapshot->place = kv_place_ref(kv->place);
	snapshot->types = types;
	snapshot->state = kv->state;
	r = cell_store_cursor_open(&snapshot->txn, &snapshot->cursor, err);
	if (r < 0) {
		kv_snapshot_end(snapshot);
		return r;
	}
	*ret_snapshot = snapshot;
	return 0;
}

int kv_snapshot_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, uint64_t *ret_index,
		      uint64_t *ret_term, struct cell_error *err)
{
	int r = snapshot_begin(kv, NULL, ret_snapshot, err);

	if (r == 0) {
		*ret_index = kv->state.applied;
		*ret_term = kv->state.term;
	}
	return r;
}

int kv_backup_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, struct cell_error *err)
{
	return snapshot_begin(kv, "Slk", ret_snapshot, err);
}

/* For a member: all but what restoring left. */
static int record_next(struct kv_snapshot *snapshot, struct cell_store_bytes *key,
		       struct cell_store_bytes *value, struct cell_error *err)
{
	int r = cell_store_next(&snapshot->cursor, false, key, value, err);

	while (r == 0 && kv_record_part(&snapshot->state, *key) == KV_PART_OLD) {
		const uint8_t *at = key->at;
		uint8_t behind[2] = { at[0] + (at[1] == UINT8_MAX), at[1] + 1 };

		r = cell_store_seek(&snapshot->cursor,
				    (struct cell_store_bytes){ behind, sizeof behind }, false,
				    key, value, err);
	}
	return r;
}

/* For a backup: TYPES, one after the other. */
static int record_next_of(struct kv_snapshot *snapshot, struct cell_store_bytes *key,
			  struct cell_store_bytes *value, struct cell_error *err)
{
	for (; *snapshot->types; snapshot->types++, snapshot->is_under_way = false) {
		uint8_t from[2] = { (uint8_t)*snapshot->types,
				    (uint8_t)snapshot->state.present.number };
		struct cell_store_bytes at = { from, from[0] == 'S' ? 1 : 2 };
		int r = snapshot->is_under_way
				? cell_store_next(&snapshot->cursor, false, key, value, err)
				: cell_store_seek(&snapshot->cursor, at, false, key, value,
						  err);

		if (r < 0)
			return r;
		snapshot->is_under_way = true;
		if (r == 0 && key->len >= at.len && memcmp(key->at, at.at, at.len) == 0)
			return 0;
	}
	return CELL_STORE_ABSENT;
}

int kv_snapshot_read(struct kv_snapshot *snapshot, size_t max, const void **ret_data,
		     size_t *ret_len, struct cell_error *err)
{
	struct cell_store_bytes key, value;
	int r = 0;

	kv_piece_begin(&snapshot->piece);
	while (r == 0 && !snapshot->has_ended && snapshot->piece.used < max) {
		uint8_t sum[8];

		r = snapshot->types ? record_next_of(snapshot, &key, &value, err)
				    : record_next(snapshot, &key, &value, err);
		if (r < 0)
			return r;
		if (r == CELL_STORE_ABSENT) {
			snapshot->has_ended = true;
			cell_store_u64(sum, snapshot->sum);
			key = (struct cell_store_bytes){ 0 };
			value = (struct cell_store_bytes){ sum, sizeof sum };
		} else {
			snapshot->sum += kv_record_hash(key, value);
		}
		r = kv_piece_add(&snapshot->piece, key, value);
		if (r < 0)
			return no_memory(err, "a snapshot");
	}
	if (snapshot->piece.used)
		kv_piece_end(&snapshot->piece);
	*ret_data = snapshot->piece.bytes;
	*ret_len = snapshot->piece.used;
	return 0;
}

void kv_snapshot_end(struct kv_snapshot *snapshot)
{
	if (!snapshot)
		return;
	if (snapshot->cursor.txn)
		cell_store_cursor_close(&snapshot->cursor);
	cell_store_abort(&snapshot->txn);
	kv_place_unref(snapshot->place);
	kv_piece_deinit(&snapshot->piece);
	free(snapshot);
}
