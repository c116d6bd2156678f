/*
 * Answers, for requests that are repeated: under the id when it was, then how (0 or a
 * status), then the outcome, or why it was refused. They go by blocks of their ids, each when
 * its last one is old enough.
 */
#include <cell/bytes.h>
#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

#define KEEP_MS    UINT64_C(300000)
#define HEAD_BYTES 12
#define ID_BYTES   (8 + KV_REQUEST_BYTES)

static bool is_old(const struct kv *kv, uint64_t answered_ms)
{
	return kv->state.passed_ms > answered_ms + KEEP_MS;
}

static int answer_read(struct cell_reader *reader, struct cell_arena *arena,
		       struct kv_answer *answer, struct cell_error *err)
{
	size_t len = (size_t)(reader->end - reader->at);
	uint32_t wire = cell_load_u32(reader->at - 4);

	if (!wire)
		return kv_outcome_type.decode(&answer->outcome, reader->at, len, 0, arena,
					      err);
	answer->code = cell_fail(&answer->err, cell_status_from_wire(wire), "%.*s", (int)len,
				 (const char *)reader->at);
	return 0;
}

int kv_request_find(struct kv *kv, const uint8_t *id, struct cell_arena *arena,
		    struct kv_answer *answer, struct cell_error *err)
{
	struct cell_store_bytes record;
	struct cell_reader reader;
	struct kv_key key;
	int r;

	kv_key_set(&key, 'r', 0, id, KV_REQUEST_BYTES);
	r = kv_get(kv, &key, &record, err);
	if (r != 0)
		return r;
	reader = cell_reader(record.at, record.len);
	if (!cell_read_bytes(&reader, HEAD_BYTES))
		return cell_fail(err, CELL_DATA_LOSS, "an answer in the store is damaged");
	if (is_old(kv, cell_load_u64(record.at)))
		return CELL_STORE_ABSENT;
	return answer_read(&reader, arena, answer, err);
}

/* The record of ANSWER, in the scratch arena. */
static int answer_write(struct kv *kv, const struct kv_answer *answer,
			struct cell_store_bytes *ret_record, struct cell_error *err)
{
	size_t len = answer->code ? strlen(answer->err.text)
				  : kv_outcome_type.bound(&answer->outcome);
	uint8_t *at = len < CELL_MESSAGE_SIZE_MAX
			      ? cell_arena_alloc(&kv->scratch, HEAD_BYTES + len)
			      : NULL;

	if (!at)
		return no_memory(err, "an answer");
	cell_store_u64(at, kv->state.passed_ms);
	cell_store_u32(at + 8, answer->code ? cell_status_to_wire(answer->code) : 0);
	if (answer->code)
		memcpy(at + HEAD_BYTES, answer->err.text, len);
	else
		len = (size_t)(kv_outcome_type.encode(&answer->outcome, at + HEAD_BYTES) -
			       (at + HEAD_BYTES));
	*ret_record = (struct cell_store_bytes){ at, HEAD_BYTES + len };
	return 0;
}

int kv_request_keep(struct kv *kv, const uint8_t *id, const struct kv_answer *answer,
		    struct cell_error *err)
{
	struct cell_store_bytes old, record;
	struct kv_key key;
	size_t bytes;
	uint8_t *at;
	int r = answer_write(kv, answer, &record, err);

	if (r < 0)
		return r;
	kv_key_set(&key, 'r', 0, id, KV_REQUEST_BYTES);
	r = kv_get(kv, &key, &old, err);
	if (r == 0)
		kv->state.answer_bytes -= old.len;
	if (r >= 0)
		r = kv_set(kv, &key, r == 0 ? &old : NULL, &record, err);
	if (r < 0)
		return r;
	kv->state.answer_bytes += record.len;
	at = kv_log_add(&kv->requests, kv->state.applied, ID_BYTES);
	if (!at)
		return no_memory(err, "a request's id");
	cell_store_u64(at, kv->state.passed_ms);
	memcpy(at + 8, id, KV_REQUEST_BYTES);
	return kv_log_cut(kv, &kv->requests, &bytes, err);
}

/* The answer of one of a block's ids, unless it was asked anew since. */
static int forget(struct kv *kv, const uint8_t *id, struct cell_error *err)
{
	struct cell_store_bytes record;
	struct kv_key key;
	int r;

	kv_key_set(&key, 'r', 0, id + 8, KV_REQUEST_BYTES);
	r = kv_get(kv, &key, &record, err);
	if (r != 0 || record.len < HEAD_BYTES || memcmp(record.at, id, 8) != 0)
		return r < 0 ? r : 0;
	kv->state.answer_bytes -= record.len;
	return kv_set(kv, &key, &record, NULL, err);
}

int kv_requests_trim(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes block;
	uint64_t number = 0;
	int r;

	/* Nothing can be old before this has passed, and mostly nothing is. */
	if (!is_old(kv, kv->answers_ms))
		return 0;
	r = kv_log_first(kv, &kv->requests, &number, &block, err);
	if (r == CELL_STORE_ABSENT)
		kv->answers_ms = kv->state.passed_ms;
	if (r != 0)
		return r < 0 ? r : 0;
	if (block.len < ID_BYTES || block.len % ID_BYTES)
		return cell_fail(err, CELL_DATA_LOSS, "a list of requests is damaged");
	kv->answers_ms = cell_load_u64((const uint8_t *)block.at + block.len - ID_BYTES);
	if (!is_old(kv, kv->answers_ms))
		return 0;
	kv->answers_ms = 0;
	/* Deleting may move what BLOCK points to. */
	block.at = cell_arena_strndup(&kv->scratch, block.at, block.len);
	if (!block.at)
		return no_memory(err, "%zu bytes", block.len);
	for (size_t at = 0; r == 0 && at < block.len; at += ID_BYTES)
		r = forget(kv, (const uint8_t *)block.at + at, err);
	return r < 0 ? r : kv_log_drop(kv, &kv->requests, number, block, err);
}
