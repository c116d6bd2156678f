/*
 * A backup is restored through the log, one piece an entry, between other entries. Its
 * records go into a new generation, which replaces the present one with the last record. A
 * restore that stops halfway stays until the next one starts.
 */
#include <cell/internal/memory.h>

#include <cell/cell.h>

#include "backup.h"
#include "inside.h"

/* An item does not fit those before it. */
enum { MISFIT = 2 };

static int piece_open(const struct kv_piece *piece, struct cell_reader *ret_records,
		      struct cell_error *err)
{
	return kv_piece_open((struct cell_store_bytes){ piece->data, piece->n_data },
			     ret_records, err);
}

int kv_restore_check(struct kv *kv, const struct kv_piece *piece, struct cell_error *err)
{
	struct kv_backup_item first;
	struct cell_reader records;
	uint64_t sum = 0, used = kv->state.restored.sum.bytes;
	int r = piece_open(piece, &records, err);

	if (r < 0)
		return r;
	/* Only a piece that adds to a restore is held against the limit. */
	(void)kv_backup_read(&records, &sum, &first, NULL);
	if (first.kind == KV_BACKUP_START || first.kind == KV_BACKUP_END)
		used = 0;
	return kv_room_check(kv, used, err);
}

static int lease_take(struct kv *kv, const struct kv_lease *lease, struct cell_error *err)
{
	struct kv_lease_record old,
		record = { .ttl_ms = lease->ttl_ms, .granted = kv->state.applied };
	int r = kv_lease_get(kv, kv->state.restored.number, lease->lease, &old, err);

	if (r != CELL_STORE_ABSENT)
		return r < 0 ? r : MISFIT;
	return kv_lease_set(kv, kv->state.restored.number, lease->lease, NULL, &record, err);
}

static int pair_take(struct kv *kv, const struct kv_pair *pair, struct cell_error *err)
{
	struct cell_store_bytes old, name = { pair->key, pair->n_key };
	struct cell_store_bytes record = kv_pair_record(pair, &kv->scratch);
	struct kv_generation *restored = &kv->state.restored;
	struct kv_key key;
	int r;

	if (!record.at)
		return no_memory(err, "a value");
	kv_key_set(&key, KV_TYPE_PAIR, restored->number, name.at, name.len);
	r = kv_get(kv, &key, &old, err);
	if (r != CELL_STORE_ABSENT || pair->modified > kv->state.restored_revision)
		return r < 0 ? r : MISFIT;
	restored->keys++;
	r = kv_set(kv, kv_key_bytes(&key), NULL, &record, err);
	if (r == 0 && pair->lease)
		r = kv_lease_own(kv, restored->number, pair->lease, name, true, err);
	return r == CELL_STORE_ABSENT ? MISFIT : r;
}

static int finish(struct kv *kv, struct kv_answer *answer, struct cell_error *err)
{
	struct kv_state *state = &kv->state;

	state->present = state->restored;
	state->restored = (struct kv_generation){ 0 };
	if (state->revision < state->restored_revision)
		state->revision = state->restored_revision;
	/* The revision never goes back, and every watch must read the keys again. */
	state->history.compacted = ++state->revision;
	answer->restored = (struct kv_restored){ .revision = state->revision,
						 .keys = state->present.keys };
	return kv->leads ? kv_leases_begin(kv, err) : 0;
}

static int item_take(struct kv *kv, const struct kv_backup_item *item,
		     struct kv_answer *answer, struct cell_error *err)
{
	if (item->kind != KV_BACKUP_START && !kv->state.restored.number)
		return MISFIT;
	switch (item->kind) {
	case KV_BACKUP_START:
		kv->state.restored =
			(struct kv_generation){ .number = ++kv->state.generations };
		kv->state.restored_revision = item->revision;
		return 0;
	case KV_BACKUP_LEASE: return lease_take(kv, &item->lease, err);
	case KV_BACKUP_PAIR: return pair_take(kv, &item->pair, err);
	default: return finish(kv, answer, err);
	}
}

int kv_restore(struct kv *kv, const struct kv_piece *piece, struct kv_answer *answer,
	       struct cell_error *err)
{
	struct kv_backup_item item;
	struct cell_reader records;
	int code, r = 0;

	if (!piece->replace && kv->state.present.keys) {
		answer->code =
			cell_fail(&answer->err, CELL_FAILED_PRECONDITION,
				  "the store has %" PRIu64 " keys, which would be replaced",
				  kv->state.present.keys);
		return 0;
	}
	code = piece_open(piece, &records, &answer->err);
	while (code == 0 && r == 0) {
		code = kv_backup_read(&records, &kv->state.restored_sum, &item, &answer->err);
		if (code == 0)
			r = item_take(kv, &item, answer, err);
	}
	if (r == MISFIT)
		code = kv_backup_damaged(&answer->err);
	if (code < 0) {
		answer->code = code;
		kv->state.restored = (struct kv_generation){ 0 };
	}
	return r < 0 ? r : 0;
}
