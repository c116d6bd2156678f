/*
 * A backup comes in pieces, an entry each, while others go on: the state first, which begins
 * it, then leases, then keys. With its last record all of it is there at once, and watches
 * have to begin anew. One that stops in the middle is left until the next one begins.
 */
#include <string.h>

#include <cell/cell.h>

#include "inside.h"
#include "piece.h"

/* Of what restoring left: at a time. */
#define CLEAR_RECORDS 500
/* Restores, after which all of it has to be gone. */
#define CLEAR_EVERY 100
/* No backup brings revisions to their end. */
#define REVISION_MAX (UINT64_MAX / 2)

enum { DAMAGED = 1 };

/* ---- Clearing away ----------------------------------------------------------------------
 */

/* The first record that is of no generation any more; its type and generation. */
static int old_find(struct kv *kv, struct cell_store_cursor *cursor,
		    struct cell_store_bytes *ret_key, struct cell_error *err)
{
	struct cell_store_bytes value;
	static const char types[] = "klo";

	for (const char *type = types; *type; type++)
		for (unsigned generation = 0; generation <= UINT8_MAX; generation++) {
			uint8_t from[2] = { (uint8_t)*type, (uint8_t)generation };
			int r = cell_store_seek(
				cursor, (struct cell_store_bytes){ from, sizeof from }, false,
				ret_key, &value, err);

			if (r < 0)
				return r;
			if (r == CELL_STORE_ABSENT || *(const char *)ret_key->at != *type)
				break;
			if (kv_record_part(&kv->state, *ret_key) == KV_PART_OLD)
				return 0;
			generation = ((const uint8_t *)ret_key->at)[1];
		}
	return CELL_STORE_ABSENT;
}

/* Up to MAX records. */
static int clear(struct kv *kv, size_t max, struct cell_error *err)
{
	struct cell_store_cursor cursor;
	struct cell_store_bytes key, value;
	int r = cell_store_cursor_open(&kv->txn, &cursor, err);

	if (r < 0)
		return r;
	r = old_find(kv, &cursor, &key, err);
	kv->has_old = r == 0;
	for (size_t i = 0; r == 0 && i < max; i++) {
		uint8_t at[CELL_STORE_KEY_MAX];

		memcpy(at, key.at, key.len);
		r = cell_store_delete(&kv->txn, (struct cell_store_bytes){ at, key.len }, err);
		kv->waiting_bytes += key.len;
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &value, err);
		if (r == 0 && kv_record_part(&kv->state, key) != KV_PART_OLD)
			break;
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

int kv_old_clear(struct kv *kv, struct cell_error *err)
{
	return kv->has_old ? clear(kv, CLEAR_RECORDS, err) : 0;
}

/* ---- Records ----------------------------------------------------------------------------
 */

static int state_take(struct kv *kv, struct cell_store_bytes value, struct cell_error *err)
{
	uint64_t number = kv->state.restored.number > kv->state.present.number
				  ? kv->state.restored.number
				  : kv->state.present.number;
	struct kv_state state;
	int r = 0;

	memcpy(&state, value.at, sizeof state);
	if (state.revision > REVISION_MAX)
		return DAMAGED;
	kv->state.restored = (struct kv_generation){ 0 };
	kv->has_old = true;
	/* In a key it has 8 bits, and nothing that is left may have the same. */
	while (r == 0 && kv->has_old && number % CLEAR_EVERY == 0)
		r = clear(kv, CLEAR_RECORDS, err);
	kv->state.restored.number = number + 1;
	kv->state.restored_revision = state.revision;
	kv->state.restored_sum = 0;
	return r;
}

static int lease_take(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes value,
		      struct cell_error *err)
{
	struct kv_lease_record lease;
	struct cell_store_bytes old;
	struct kv_key at;
	int r;

	memcpy(&lease, value.at, sizeof lease);
	if (lease.ttl_ms < KV_TTL_MIN_MS || lease.ttl_ms > KV_TTL_MAX_MS)
		return DAMAGED;
	lease.granted = kv->state.applied;
	lease.keys = 0;
	kv_key_set(&at, 'l', kv->state.restored.number, (const uint8_t *)key.at + 2,
		   key.len - 2);
	r = kv_get(kv, &at, &old, err);
	if (r != CELL_STORE_ABSENT)
		return r < 0 ? r : DAMAGED;
	value = (struct cell_store_bytes){ &lease, sizeof lease };
	return kv_set(kv, &at, NULL, &value, err);
}

static int pair_take(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes value,
		     struct cell_error *err)
{
	struct cell_store_bytes name = { (const uint8_t *)key.at + 2, key.len - 2 }, old;
	struct kv_head head;
	struct kv_key at;
	int r;

	memcpy(&head, value.at, sizeof head);
	if (!head.created || head.created > head.modified || !head.version ||
	    head.modified > kv->state.restored_revision)
		return DAMAGED;
	kv_key_set(&at, 'k', kv->state.restored.number, name.at, name.len);
	r = kv_get(kv, &at, &old, err);
	if (r != CELL_STORE_ABSENT)
		return r < 0 ? r : DAMAGED;
	r = kv_set(kv, &at, NULL, &value, err);
	if (r == 0 && head.lease)
		r = kv_lease_own(kv, kv->state.restored.number, head.lease, name, true, err);
	kv->state.restored.keys++;
	return r == CELL_STORE_ABSENT ? DAMAGED : r;
}

static int all_taken(struct kv *kv, struct cell_store_bytes value, struct kv_answer *answer,
		     struct cell_error *err)
{
	struct kv_state *state = &kv->state;

	if (value.len != 8 || cell_load_u64(value.at) != state->restored_sum)
		return DAMAGED;
	state->present = state->restored;
	state->restored = (struct kv_generation){ 0 };
	if (state->revision < state->restored_revision)
		state->revision = state->restored_revision;
	/* No watch goes on over this. */
	state->compacted = ++state->revision;
	kv->has_old = true;
	answer->restored = (struct kv_restored){ .revision = state->revision,
						 .keys = state->present.keys };
	return kv->leads ? kv_leases_begin(kv, err) : 0;
}

static int record_take(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes value,
		       struct kv_answer *answer, struct cell_error *err)
{
	char type = key.len ? *(const char *)key.at : '\0';
	int r;

	if (type && !kv_record_is_good(key, value))
		return DAMAGED;
	if (type == 'S')
		r = state_take(kv, value, err);
	else if (!kv->state.restored.number)
		return DAMAGED;
	else if (!type)
		return all_taken(kv, value, answer, err);
	else if (type == 'l')
		r = lease_take(kv, key, value, err);
	else if (type == 'k')
		r = pair_take(kv, key, value, err);
	else
		r = DAMAGED;
	kv->state.restored_sum += kv_record_hash(key, value);
	return r;
}

int kv_restore(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
	       struct cell_error *err)
{
	struct cell_store_bytes key, value;
	struct cell_reader records;
	int r = 0;

	if (!entry->replace.anyway && kv->state.present.keys) {
		answer->code = cell_fail(&answer->err, CELL_FAILED_PRECONDITION,
					 "the store has %" PRIu64
					 " keys, which would be replaced",
					 kv->state.present.keys);
		return 0;
	}
	answer->code = kv_piece_open(entry->replace.piece, &records, &answer->err);
	if (answer->code)
		return 0;
	while (r == 0 && kv_piece_next(&records, &key, &value))
		r = key.len || records.at == records.end
			    ? record_take(kv, key, value, answer, err)
			    : DAMAGED;
	if (r == DAMAGED || (r == 0 && records.failed)) {
		kv->state.restored = (struct kv_generation){ 0 };
		kv->has_old = true;
		answer->code = cell_fail(&answer->err, CELL_DATA_LOSS,
					 "the backup is damaged, or its pieces are mixed up");
		r = 0;
	}
	return r;
}
