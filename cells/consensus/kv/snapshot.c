/* A snapshot has the state, then all live records. A backup has the items of backup.h. */
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "backup.h"
#include "inside.h"

/* A piece ends at this size, whatever was asked for: that of a backup must fit an entry. */
#define PIECE_BYTES ((size_t)1 << 20)

struct kv_snapshot {
	struct list node;
	struct kv_state state;
	struct kv_walk walk;
	struct kv_piece_out piece;
	bool is_backup, has_begun, has_ended, is_cancelled;
};

static int snapshot_begin(struct kv *kv, struct kv_prefixes prefixes, bool is_backup,
			  struct kv_snapshot **ret_snapshot, struct cell_error *err)
{
	struct kv_snapshot *snapshot = calloc(1, sizeof *snapshot);
	int r;

	if (!snapshot)
		return no_memory(err, "a snapshot");
	r = kv_freeze(kv, err);
	if (r == 0)
		r = kv_map_snapshot(kv->map, &snapshot->walk.view, err);
	if (r < 0) {
		free(snapshot);
		return r;
	}
	snapshot->state = kv->state;
	snapshot->walk.prefixes = prefixes;
	snapshot->is_backup = is_backup;
	list_append(&kv->snapshots, &snapshot->node);
	*ret_snapshot = snapshot;
	return 0;
}

int kv_snapshot_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, uint64_t *ret_index,
		      uint64_t *ret_term, struct cell_error *err)
{
	int r = snapshot_begin(kv, kv_state_prefixes(&kv->state), false, ret_snapshot, err);

	if (r == 0) {
		*ret_index = kv->state.applied;
		*ret_term = kv->state.term;
	}
	return r;
}

int kv_backup_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, struct cell_error *err)
{
	uint32_t number = (uint32_t)kv->state.present.number;
	struct kv_prefixes prefixes = {
		2, { { KV_TYPE_LEASE, number }, { KV_TYPE_PAIR, number } }
	};

	return snapshot_begin(kv, prefixes, true, ret_snapshot, err);
}

static int item_add(struct kv_snapshot *snapshot, struct cell_store_bytes key,
		    struct cell_store_bytes value)
{
	struct kv_backup_item item = { .kind = KV_BACKUP_START,
				       .revision = snapshot->state.revision };
	enum kv_type type = kv_key_prefix(key).type;
	struct kv_lease_record lease;

	if (type == KV_TYPE_PAIR) {
		item.kind = KV_BACKUP_PAIR;
		item.pair = kv_pair_of(kv_bytes_after(key, KV_PREFIX_BYTES), value);
	} else if (type == KV_TYPE_LEASE) {
		memcpy(&lease, value.at, sizeof lease);
		item.kind = KV_BACKUP_LEASE;
		item.lease =
			(struct kv_lease){ .lease = kv_key_id(key), .ttl_ms = lease.ttl_ms };
	}
	return kv_backup_write(&snapshot->piece, &item);
}

static int next_add(struct kv_snapshot *snapshot, struct cell_error *err)
{
	struct cell_store_bytes key = kv_state_key;
	struct cell_store_bytes value = { &snapshot->state, sizeof snapshot->state };
	int r = snapshot->has_begun ? kv_walk_next(&snapshot->walk, &key, &value, err) : 0;

	if (r < 0)
		return r;
	snapshot->has_begun = true;
	snapshot->has_ended = r == CELL_STORE_ABSENT;
	if (snapshot->has_ended)
		r = kv_piece_add_last(&snapshot->piece);
	else if (snapshot->is_backup)
		r = item_add(snapshot, key, value);
	else
		r = kv_piece_add(&snapshot->piece, key, value);
	return r < 0 ? no_memory(err, "a snapshot") : 0;
}

int kv_snapshot_read(struct kv_snapshot *snapshot, size_t max, const void **ret_data,
		     size_t *ret_len, struct cell_error *err)
{
	struct cell_store_bytes piece;

	if (snapshot->is_cancelled)
		return cell_fail(err, CELL_ABORTED,
				 "the store was closed or replaced: try again");
	max = max < PIECE_BYTES ? max : PIECE_BYTES;
	kv_piece_begin(&snapshot->piece);
	while (!snapshot->has_ended && snapshot->piece.buffer.used <= max) {
		int r = next_add(snapshot, err);

		if (r < 0)
			return r;
	}
	piece = kv_piece_end(&snapshot->piece);
	*ret_data = piece.at;
	*ret_len = piece.len;
	return 0;
}

void kv_snapshots_cancel(struct kv *kv)
{
	struct kv_snapshot *snapshot;

	list_walk(snapshot, &kv->snapshots, struct kv_snapshot, node) {
		kv_walk_deinit(&snapshot->walk);
		list_unlink(&snapshot->node);
		snapshot->is_cancelled = true;
	}
}

void kv_snapshot_end(struct kv_snapshot *snapshot)
{
	if (!snapshot)
		return;
	list_unlink(&snapshot->node);
	kv_walk_deinit(&snapshot->walk);
	kv_piece_deinit(&snapshot->piece);
	free(snapshot);
}
