#include "kv.h"

#include <cell/bytes.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

/* A batch of entries ends once they have changed so much, or after so long. */
#define BATCH_BYTES ((size_t)1 << 20)
#define BATCH_NS    UINT64_C(500000000)
/* Blocks of log.h: of changes, and of ids. */
#define CHANGES_BYTES  ((size_t)32 << 10)
#define REQUESTS_BYTES ((size_t)4 << 10)

const struct cell_store_bytes kv_state_key = { "S", 1 };

/* ---- Opening and closing ----------------------------------------------------------------
 */

int kv_load(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes value;
	struct cell_store_txn txn;
	int r = cell_store_read(kv->store, &txn, err);

	if (r < 0)
		return r;
	kv->state = (struct kv_state){ .version = KV_VERSION,
				       .revision = 1,
				       .present.number = 1 };
	kv->has_old = true;
	kv->first_changes = kv->answers_ms = 0;
	r = cell_store_get(&txn, kv_state_key, &value, err);
	if (r == 0 && !kv_record_is_good(kv_state_key, value))
		r = cell_fail(err, CELL_DATA_LOSS,
			      "the store in '%s' is of a version that is not known",
			      kv->place->dir);
	if (r == 0)
		memcpy(&kv->state, value.at, sizeof kv->state);
	if (r >= 0)
		r = kv_log_load(&txn, &kv->changes, err);
	if (r == 0)
		r = kv_log_load(&txn, &kv->requests, err);
	cell_store_abort(&txn);
	kv->durable = kv->state.applied;
	kv->durable_term = kv->state.term;
	return r;
}

static int open_all(struct kv *kv, const char *dir, struct cell_error *err)
{
	int r;

	if (!kv->pair)
		return no_memory(err, "a store");
	r = kv_place_open(&kv->place, dir, kv->options.max_bytes, err);
	if (r < 0)
		return r;
	kv->store = kv->place->store;
	return kv_load(kv, err);
}

int kv_open(struct kv **ret_kv, const char *dir, const struct kv_options *options,
	    struct cell_error *err)
{
	struct kv *kv = calloc(1, sizeof *kv);
	int r;

	if (!kv)
		return no_memory(err, "a store");
	cell_arena_init(&kv->scratch, 0);
	if (options)
		kv->options = *options;
	kv->changes = (struct kv_log){ .type = 'c', .block_bytes = CHANGES_BYTES };
	kv->requests = (struct kv_log){ .type = 'q', .block_bytes = REQUESTS_BYTES };
	kv->pair = malloc(sizeof(struct kv_head) + KV_VALUE_MAX);
	r = open_all(kv, dir, err);
	if (r < 0) {
		kv_close(kv);
		return r;
	}
	*ret_kv = kv;
	return 0;
}

void kv_close(struct kv *kv)
{
	if (!kv)
		return;
	(void)kv_flush(kv, NULL);
	kv_place_unref(kv->place);
	lease_clock_deinit(&kv->leases);
	kv_log_deinit(&kv->changes);
	kv_log_deinit(&kv->requests);
	cell_arena_deinit(&kv->scratch);
	free(kv->pair);
	free(kv);
}

/* ---- Batches ----------------------------------------------------------------------------
 */

static int batch_begin(struct kv *kv, struct cell_error *err)
{
	if (kv->txn.handle)
		return 0;
	kv->waiting_bytes = 0;
	kv->waiting_since_ns = clock_ns(CLOCK_MONOTONIC);
	return cell_store_write(kv->store, &kv->txn, err);
}

int kv_flush(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes state = { &kv->state, sizeof kv->state };
	int r;

	if (!kv->txn.handle)
		return 0;
	r = cell_store_put(&kv->txn, kv_state_key, state, err);
	if (r == 0)
		r = kv_log_save(&kv->txn, &kv->changes, err);
	if (r == 0)
		r = kv_log_save(&kv->txn, &kv->requests, err);
	cell_store_make_room(&kv->txn);
	if (r == 0)
		r = cell_store_commit(&kv->txn, err);
	cell_store_abort(&kv->txn);
	if (r < 0)
		return r;
	kv->durable = kv->state.applied;
	kv->durable_term = kv->state.term;
	return 0;
}

/* ---- Entries ----------------------------------------------------------------------------
 */

static void time_pass(struct kv_state *state, uint64_t wall_ms)
{
	if (wall_ms > state->wall_ms && state->wall_ms)
		state->passed_ms += wall_ms - state->wall_ms < KV_STEP_MS
					    ? wall_ms - state->wall_ms
					    : KV_STEP_MS;
	state->wall_ms = wall_ms;
}

static int entry_run(struct kv *kv, const struct kv_entry *entry, struct cell_arena *arena,
		     struct kv_answer *answer, struct cell_error *err)
{
	switch (entry->kind) {
	case KV_COMMIT:
		return kv_commit(kv, &entry->commit, arena, answer, err);
	case KV_GRANT:
		return kv_lease_grant(kv, &entry->grant, answer, err);
	case KV_REVOKE:
	case KV_EXPIRE:
		return kv_lease_end(kv, entry, answer, err);
	case KV_COMPACT:
		kv_compact(kv, &entry->compact, answer);
		return 0;
	case KV_REPLACE: return kv_restore(kv, entry, answer, err);
	}
	return cell_fail(err, CELL_DATA_LOSS, "there is no command %d", (int)entry->kind);
}

static int entry_apply(struct kv *kv, uint64_t index, uint64_t term, const void *data,
		       size_t len, struct cell_arena *arena, struct kv_answer *answer,
		       struct cell_error *err)
{
	struct kv_entry entry;
	int r = len ? kv_entry_parse(data, len, &kv->scratch, &entry, err) : 0;

	if (r == 0)
		r = batch_begin(kv, err);
	if (r < 0)
		return r;
	kv->state.applied = index;
	kv->state.term = term;
	if (!len)
		return 0;
	time_pass(&kv->state, entry.wall_ms);
	r = entry_run(kv, &entry, arena, answer, err);
	if (r == 0)
		r = kv_changes_trim(kv, err);
	if (r == 0)
		r = kv_requests_trim(kv, err);
	return r < 0 ? r : kv_old_clear(kv, err);
}

int kv_apply(struct kv *kv, uint64_t index, uint64_t term, const void *data, size_t len,
	     struct cell_arena *arena, struct kv_answer *ret_answer, struct cell_error *err)
{
	struct kv_answer unasked, *answer = ret_answer ? ret_answer : &unasked;
	int r;

	if (index != kv->state.applied + 1)
		return cell_fail(err, CELL_INTERNAL,
				 "entry %" PRIu64 " cannot follow entry %" PRIu64, index,
				 kv->state.applied);
	/* Its text need not be cleared. */
	answer->code = answer->err.code = 0;
	answer->err.text[0] = '\0';
	answer->outcome = (struct kv_outcome){ 0 };
	answer->lease = (struct kv_lease){ 0 };
	answer->compacted = (struct kv_compacted){ 0 };
	answer->restored = (struct kv_restored){ 0 };
	r = entry_apply(kv, index, term, data, len, arena ? arena : &kv->scratch, answer, err);
	cell_arena_reset(&kv->scratch);
	if (r == 0 && kv->waiting_bytes >= BATCH_BYTES)
		r = kv_flush(kv, err);
	return r < 0 ? cell_wrap(err, r, "applying entry %" PRIu64, index) : 0;
}

/* ---- How it stands ----------------------------------------------------------------------
 */

uint64_t kv_applied(const struct kv *kv)
{
	return kv->state.applied;
}

uint64_t kv_revision(const struct kv *kv)
{
	return kv->state.revision;
}

uint64_t kv_hash(const struct kv *kv)
{
	return kv_record_hash(kv_state_key,
			      (struct cell_store_bytes){ &kv->state, sizeof kv->state });
}

uint64_t kv_durable(struct kv *kv, uint64_t *ret_term)
{
	if (kv->txn.handle && clock_ns(CLOCK_MONOTONIC) - kv->waiting_since_ns > BATCH_NS)
		(void)kv_flush(kv, NULL);
	*ret_term = kv->durable_term;
	return kv->durable;
}

int kv_settle(struct kv *kv, struct cell_error *err)
{
	return kv_flush(kv, err);
}

/*
 * What is on its way to this store is not known here: entries of the last batch may have to
 * be applied still, each with its record, a change, and pages that are copied.
 */
#define ROOM_FACTOR 4
#define ROOM_BYTES  ((uint64_t)256 << 10)
#define ROOM_NS     UINT64_C(100000000)

static bool has_room(struct kv *kv, size_t bytes)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	if (now_ns - kv->room_at_ns > ROOM_NS) {
		kv->room = cell_store_room(kv->store);
		kv->room_at_ns = now_ns;
		kv->promised_bytes = 0;
	}
	return kv->room > ROOM_BYTES + ROOM_FACTOR * (kv->waiting_bytes + kv->promised_bytes +
						      (uint64_t)bytes);
}

int kv_room_check(struct kv *kv, size_t bytes, struct cell_error *err)
{
	if (!has_room(kv, bytes))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the store is full: delete keys, or give it more room");
	kv->promised_bytes += bytes;
	return 0;
}

void kv_get_stat(struct kv *kv, struct kv_stat *ret_stat)
{
	*ret_stat = (struct kv_stat){ .keys = kv->state.present.keys,
				      .store_bytes = cell_store_size(kv->store),
				      .is_full = !has_room(kv, 0) };
}
