/*
 * The history of changes, for watches. It is kept in blocks, so most changes cost only a copy
 * in memory. A revision never spans two blocks. A change is
 *
 *	uint8 deleted, uint16 size of the key, uint32 size of the record, the key, the record
 */
#include <cell/bytes.h>
#include <cell/internal/memory.h>

#include <cell/cell.h>

#include "inside.h"

/* A block is closed at this size. With its last change it mostly fits into 8 pages. */
#define BLOCK_BYTES ((size_t)31 << 10)
/* Older blocks are dropped beyond these. After a compaction each entry drops TRIM_BLOCKS. */
#define KEEP_CHANGES 10000
#define KEEP_BYTES   (UINT64_C(64) << 20)
#define TRIM_BLOCKS  4
/* A compaction leaves this much, for watches that are just behind it. */
#define SPARE_BYTES ((size_t)1 << 20)
/* One answer to a watch: its size, and how much of the history it searches. */
#define BATCH_BYTES  ((size_t)256 << 10)
#define SEARCH_BYTES ((size_t)4 << 20)

int kv_change_add(struct kv *kv, struct cell_store_bytes name, struct cell_store_bytes record,
		  bool deleted, struct cell_error *err)
{
	uint8_t head[7] = { deleted };

	cell_store_u16(head + 1, (uint16_t)name.len);
	cell_store_u32(head + 3, (uint32_t)record.len);
	if (!kv_buffer_add(&kv->changes, head, sizeof head) ||
	    !kv_buffer_add(&kv->changes, name.at, name.len) ||
	    !kv_buffer_add(&kv->changes, record.at, record.len))
		return no_memory(err, "a change");
	return 0;
}

/* The next change, pointing into the block. False: that was all, or READER has failed. */
static bool change_next(struct cell_reader *reader, struct kv_pair *ret_pair,
			bool *ret_deleted)
{
	struct cell_store_bytes name, record;

	if (reader->at == reader->end)
		return false;
	*ret_deleted = cell_read_u8(reader);
	name.len = cell_read_u16(reader);
	record.len = cell_read_u32(reader);
	name.at = cell_read_bytes(reader, name.len);
	record.at = cell_read_bytes(reader, record.len);
	reader->failed |= record.len < sizeof(struct kv_head);
	if (!reader->failed)
		*ret_pair = kv_pair_of(name, record);
	return !reader->failed;
}

static uint64_t block_count(struct cell_store_bytes block)
{
	struct cell_reader reader = cell_reader(block.at, block.len);
	struct kv_pair pair;
	bool deleted;
	uint64_t n = 0;

	while (change_next(&reader, &pair, &deleted))
		n++;
	return n;
}

/* A cursor over the blocks that have revisions after AFTER. */
static int blocks_open(struct kv_cursor *cursor, struct kv *kv, uint64_t after,
		       struct cell_error *err)
{
	struct kv_key from;

	kv_key_set_id(&from, KV_TYPE_CHANGES, 0, after + 1, NULL, 0);
	return kv_cursor_open(cursor, kv->view, &from, KV_PREFIX_BYTES, err);
}

/* ---- Keeping and dropping blocks ---- */

static int block_close(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes block = { kv->changes.bytes, kv->changes.used };
	struct kv_key key;
	int r;

	kv->state.history.last = kv->state.revision;
	kv->state.history.changes += block_count(block);
	kv_key_set_id(&key, KV_TYPE_CHANGES, 0, kv->state.revision, NULL, 0);
	r = kv_set(kv, kv_key_bytes(&key), NULL, &block, err);
	kv->changes.used = 0;
	if (kv->changes.room > 4 * BLOCK_BYTES)
		kv_buffer_deinit(&kv->changes);
	return r;
}

/* While the oldest block is not known, it is true if it may be. */
static bool oldest_may_go(const struct kv *kv)
{
	const struct kv_history *history = &kv->state.history;
	uint64_t keep = kv->options.keep_changes ? kv->options.keep_changes : KEEP_CHANGES;
	bool is_spare = history->sum.bytes <= SPARE_BYTES;

	return history->changes && ((kv->oldest.last <= history->compacted && !is_spare) ||
				    history->changes - kv->oldest.changes >= keep ||
				    history->sum.bytes > KEEP_BYTES);
}

static int blocks_drop(struct kv *kv, struct cell_error *err)
{
	cell_cleanup(kv_cursor_close) struct kv_cursor cursor = { 0 };
	struct kv_history *history = &kv->state.history;
	struct cell_store_bytes key, block;
	int r = blocks_open(&cursor, kv, history->dropped, err);

	for (int i = 0; r == 0 && (r = kv_cursor_next(&cursor, &key, &block, err)) == 0;
	     i++) {
		kv->oldest = (struct kv_block){ block_count(block), kv_key_id(key) };
		if (!oldest_may_go(kv) ||
		    (i >= TRIM_BLOCKS && history->sum.bytes <= KEEP_BYTES))
			break;
		history->changes -= kv->oldest.changes;
		history->dropped = kv->oldest.last;
		if (history->compacted < history->dropped)
			history->compacted = history->dropped;
		r = kv_set(kv, key, &block, NULL, err);
	}
	return r < 0 ? r : 0;
}

int kv_changes_trim(struct kv *kv, struct cell_error *err)
{
	int r = kv->changes.used >= BLOCK_BYTES ? block_close(kv, err) : 0;

	return r == 0 && oldest_may_go(kv) ? blocks_drop(kv, err) : r;
}

void kv_compact(struct kv *kv, const struct kv_compact_request *in, struct kv_answer *answer)
{
	struct kv_history *history = &kv->state.history;

	if (in->revision > kv->state.revision) {
		answer->code = cell_fail(&answer->err, CELL_OUT_OF_RANGE,
					 "revision %" PRIu64
					 " is in the future: the store is at %" PRIu64,
					 in->revision, kv->state.revision);
		return;
	}
	if (history->compacted < in->revision)
		history->compacted = in->revision;
	answer->compacted.revision = history->compacted;
}

uint64_t kv_compacted(const struct kv *kv)
{
	return kv->state.history.compacted;
}

/* ---- Reading ---- */

/* Every revision has a change, but for that of a restore. So a gap shows what is gone. */
enum { GAP = KV_STOP + 1 };

struct batch {
	struct kv_span span;
	uint64_t after;
	struct cell_arena *arena;
	struct kv_event *events;
	size_t n, room;
	size_t bytes, searched_bytes;
	uint64_t revision; /* it is complete up to here */
};

static bool event_add(struct batch *batch, const struct kv_pair *from, bool deleted)
{
	struct kv_pair *pair = cell_arena_alloc(batch->arena, sizeof *pair);

	batch->events = kv_array_grow(batch->arena, batch->events, batch->n, &batch->room,
				      sizeof *batch->events);
	if (!pair || !batch->events)
		return false;
	*pair = *from;
	batch->events[batch->n++] = (struct kv_event){ .pair = pair, .deleted = deleted };
	batch->bytes += sizeof *pair + pair->n_key + pair->n_value;
	return kv_pair_keep(pair, batch->arena);
}

/* KV_STOP: the batch is full. GAP: a revision is missing. */
static int block_read(struct batch *batch, struct cell_store_bytes block,
		      struct cell_error *err)
{
	struct cell_reader reader = cell_reader(block.at, block.len);
	struct kv_pair pair;
	bool deleted;

	while (change_next(&reader, &pair, &deleted)) {
		struct cell_store_bytes name = { pair.key, pair.n_key };

		if (pair.modified <= batch->after)
			continue;
		if (pair.modified > batch->revision + 1)
			return GAP;
		if (batch->bytes >= BATCH_BYTES && pair.modified != batch->revision)
			return KV_STOP;
		batch->revision = pair.modified;
		if (kv_span_compare(&batch->span, name) == 0 &&
		    !event_add(batch, &pair, deleted))
			return no_memory(err, "changes");
	}
	if (reader.failed)
		return cell_fail(err, CELL_DATA_LOSS, "the store's history is damaged");
	batch->searched_bytes += block.len;
	return batch->searched_bytes >= SEARCH_BYTES ? KV_STOP : 0;
}

static int blocks_read(struct kv *kv, struct batch *batch, struct cell_error *err)
{
	cell_cleanup(kv_cursor_close) struct kv_cursor cursor = { 0 };
	struct cell_store_bytes key, block;
	int r = blocks_open(&cursor, kv, batch->after, err);

	while (r == 0 && (r = kv_cursor_next(&cursor, &key, &block, err)) == 0)
		r = block_read(batch, block, err);
	return r == CELL_STORE_ABSENT ? 0 : r;
}

int kv_changes(struct kv *kv, const struct kv_watch_request *in, uint64_t after,
	       struct cell_arena *arena, struct kv_changes *ret_changes,
	       struct cell_error *err)
{
	struct cell_store_bytes open = { kv->changes.bytes, kv->changes.used };
	struct batch batch = { .after = after, .arena = arena, .revision = after };
	int r = kv_span_check(in->key, in->n_key, in->end, in->n_end, in->prefix, &batch.span,
			      err);

	if (r == 0 && after < kv->state.history.compacted && !in->resumes)
		r = GAP;
	if (r == 0 && after < kv->state.history.last)
		r = blocks_read(kv, &batch, err);
	if (r == 0 && after < kv->state.revision && open.len)
		r = block_read(&batch, open, err);
	if (r < 0)
		return r;
	if (r == GAP || (r == 0 && batch.revision < kv->state.history.compacted))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "changes up to revision %" PRIu64
				 " are forgotten: read the keys, and watch from there",
				 kv->state.history.compacted);
	if (r != KV_STOP && batch.revision < kv->state.revision)
		batch.revision = kv->state.revision;
	*ret_changes = (struct kv_changes){ .revision = batch.revision,
					    .n_events = batch.n,
					    .events = batch.events };
	return 0;
}
