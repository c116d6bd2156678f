/*
 * The answers to requests, for those that are repeated. A record is one byte of status, then
 * the outcome (status 0) or the text of the refusal.
 */
#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

/* Once an epoch holds EPOCH_BYTES, an outcome over SMALL_BYTES is kept without its pairs. */
#define EPOCH_BYTES (UINT64_C(128) << 20)
#define SMALL_BYTES 4096

static uint64_t epoch_now(const struct kv_state *state)
{
	return state->passed_ms / KV_EPOCH_MS;
}

/* Only readings of one term compare: they come from the clock of one process. */
void kv_requests_age(struct kv_state *state, uint64_t clock_ms)
{
	uint64_t epoch = epoch_now(state), step_ms = clock_ms - state->clock_ms;

	if (state->clock_term != state->term)
		step_ms = 0;
	else if (clock_ms < state->clock_ms)
		return;
	state->clock_term = state->term;
	state->clock_ms = clock_ms;
	state->passed_ms +=
		step_ms < KV_EPOCHS * KV_EPOCH_MS ? step_ms : KV_EPOCHS * KV_EPOCH_MS;
	while (epoch++ < epoch_now(state))
		state->epochs[epoch % KV_EPOCHS] = (struct kv_epoch){ 0 };
}

static int answer_read(struct cell_store_bytes record, struct cell_arena *arena,
		       struct kv_answer *answer, struct cell_error *err)
{
	struct cell_store_bytes body = kv_bytes_after(record, 1);
	uint8_t status = *(const uint8_t *)record.at;

	if (!status)
		return kv_outcome_type.decode(&answer->outcome, body.at, body.len, 0, arena,
					      err);
	answer->code = cell_fail(&answer->err, cell_status_from_wire(status), "%.*s",
				 (int)body.len, (const char *)body.at);
	return 0;
}

/* An id that starts with the time is mostly above all ids that are in the file. */
static bool may_be_known(const struct kv *kv, uint64_t epoch, struct cell_store_bytes key)
{
	uint64_t top = kv_key_id(key);

	return top <= kv->state.epochs[epoch % KV_EPOCHS].top &&
	       (top <= kv->frozen_epochs[epoch % KV_EPOCHS].top ||
		kv_map_has_changed(kv->map, key));
}

int kv_request_find(struct kv *kv, const uint8_t *id, struct cell_arena *arena,
		    struct kv_answer *answer, struct cell_error *err)
{
	struct cell_store_bytes record;
	int r = CELL_STORE_ABSENT;

	for (uint64_t age = 0; r == CELL_STORE_ABSENT && age < KV_EPOCHS; age++) {
		uint64_t epoch = epoch_now(&kv->state) - age;
		struct kv_key key;

		kv_key_set(&key, KV_TYPE_ANSWER, epoch, id, KV_REQUEST_BYTES);
		if (may_be_known(kv, epoch, kv_key_bytes(&key)))
			r = kv_get(kv, &key, &record, err);
	}
	return r == 0 ? answer_read(record, arena, answer, err) : r;
}

/* Records are made in ARENA. Their pointer is NULL if there is no memory. */
static struct cell_store_bytes refusal_write(const struct kv_answer *answer,
					     struct cell_arena *arena)
{
	const char *record =
		cell_arena_printf(arena, "%c%s", (int)cell_status_to_wire(answer->code),
				  answer->err.text);

	return (struct cell_store_bytes){ record, 1 + strlen(answer->err.text) };
}

static struct cell_store_bytes outcome_write(const struct kv_outcome *outcome,
					     struct cell_arena *arena)
{
	uint8_t *at = cell_arena_alloc(arena, 1 + kv_outcome_type.bound(outcome));

	if (!at)
		return (struct cell_store_bytes){ 0 };
	at[0] = 0;
	return (struct cell_store_bytes){
		at, (size_t)(kv_outcome_type.encode(outcome, at + 1) - at)
	};
}

static struct cell_store_bytes outcome_write_short(struct kv_outcome outcome,
						   struct cell_arena *arena)
{
	struct kv_result results[KV_STEPS_MAX];

	for (size_t i = 0; i < outcome.n_results; i++)
		results[i] = (struct kv_result){
			.deleted = outcome.results[i].deleted,
			.more = outcome.results[i].more || outcome.results[i].n_pairs,
		};
	outcome.results = results;
	return outcome_write(&outcome, arena);
}

int kv_request_keep(struct kv *kv, const uint8_t *id, const struct kv_answer *answer,
		    struct cell_error *err)
{
	struct kv_epoch *epoch = &kv->state.epochs[epoch_now(&kv->state) % KV_EPOCHS];
	struct cell_store_bytes record =
		answer->code ? refusal_write(answer, &kv->scratch)
			     : outcome_write(&answer->outcome, &kv->scratch);
	struct kv_key key;

	if (record.len > SMALL_BYTES && epoch->sum.bytes > EPOCH_BYTES)
		record = outcome_write_short(answer->outcome, &kv->scratch);
	if (!record.at)
		return no_memory(err, "an answer");
	kv_key_set(&key, KV_TYPE_ANSWER, epoch_now(&kv->state), id, KV_REQUEST_BYTES);
	if (epoch->top < kv_key_id(kv_key_bytes(&key)))
		epoch->top = kv_key_id(kv_key_bytes(&key));
	return kv_set(kv, kv_key_bytes(&key), NULL, &record, err);
}
