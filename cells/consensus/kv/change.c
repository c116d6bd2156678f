/*
 * Changes, for watches: in blocks of log.h. Each is whether it deleted, the bytes of its
 * key and of its record, and both; the record is the pair's, with the revision. Those of one
 * revision are in one block.
 */
#include <cell/bytes.h>
#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

#define HEAD_BYTES 7
/* In whole blocks: older ones go. */
#define KEEP_CHANGES 10000
#define KEEP_BYTES   (UINT64_C(64) << 20)
/* Blocks that one entry forgets at most. */
#define TRIM_BLOCKS 4
/* One answer to a watch, about; and what is looked through for it. */
#define TELL_BYTES ((size_t)256 << 10)
#define LOOK_BYTES ((size_t)4 << 20)

int kv_change_add(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes record,
		  bool deleted, struct cell_error *err)
{
	uint8_t *at = kv_log_add(&kv->changes, kv->state.revision + 1,
				 HEAD_BYTES + key.len + record.len);

	if (!at)
		return no_memory(err, "a change");
	at[0] = deleted;
	cell_store_u16(at + 1, (uint16_t)key.len);
	cell_store_u32(at + 3, (uint32_t)record.len);
	memcpy(at + HEAD_BYTES, key.at, key.len);
	memcpy(at + HEAD_BYTES + key.len, record.at, record.len);
	kv->waiting_bytes += HEAD_BYTES + key.len + record.len;
	return 0;
}

/* The next one, pointing into the block. False: that was all, or READER has failed. */
static bool change_next(struct cell_reader *reader, struct kv_pair *ret_pair,
			bool *ret_deleted)
{
	struct cell_store_bytes key, record;

	if (reader->failed || reader->at == reader->end)
		return false;
	*ret_deleted = cell_read_u8(reader);
	key.len = cell_read_u16(reader);
	record.len = cell_read_u32(reader);
	key.at = cell_read_bytes(reader, key.len);
	record.at = cell_read_bytes(reader, record.len);
	if (reader->failed || !kv_pair_of(key, record, ret_pair)) {
		reader->failed = true;
		return false;
	}
	return true;
}

/* How many a block has, and the revision of the last. */
static uint64_t block_count(struct cell_store_bytes block, uint64_t *ret_last)
{
	struct cell_reader reader = cell_reader(block.at, block.len);
	struct kv_pair pair = { 0 };
	bool deleted;
	uint64_t n = 0;

	while (change_next(&reader, &pair, &deleted))
		n++;
	*ret_last = pair.modified;
	return n;
}

/* ---- Forgetting -------------------------------------------------------------------------
 */

static bool is_over(struct kv *kv, uint64_t n, uint64_t last)
{
	uint64_t keep =
		kv->options.keep_changes ? kv->options.keep_changes : KEEP_CHANGES;

	return last <= kv->state.compacted || kv->state.changes - n >= keep ||
	       kv->state.change_bytes > KEEP_BYTES;
}

/* The first block, if it has to go; *ret_more: there may be another. */
static int block_trim(struct kv *kv, bool *ret_more, struct cell_error *err)
{
	struct cell_store_bytes block;
	uint64_t n, last, number = 0;
	int r = kv_log_first(kv, &kv->changes, &number, &block, err);

	*ret_more = false;
	if (r != 0)
		return r < 0 ? r : 0;
	n = block_count(block, &last);
	kv->first_changes = n;
	kv->first_last = last;
	if (!is_over(kv, n, last))
		return 0;
	*ret_more = true;
	kv->first_changes = 0;
	kv->state.changes -= n;
	kv->state.change_bytes -= block.len;
	if (kv->state.compacted < last)
		kv->state.compacted = last;
	return kv_log_drop(kv, &kv->changes, number, block, err);
}

int kv_changes_trim(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes block = { kv->changes.tail, kv->changes.used };
	bool more = true;
	uint64_t last, n;
	size_t bytes;
	int r = 0;

	if (block.len >= kv->changes.block_bytes) {
		n = block_count(block, &last);
		r = kv_log_cut(kv, &kv->changes, &bytes, err);
		kv->state.changes += n;
		kv->state.change_bytes += bytes;
	}
	if (kv->first_changes && !is_over(kv, kv->first_changes, kv->first_last))
		return r;
	for (int i = 0; r == 0 && more && kv->state.changes && i < TRIM_BLOCKS; i++)
		r = block_trim(kv, &more, err);
	return r;
}

void kv_compact(struct kv *kv, const struct kv_compact_request *in, struct kv_answer *answer)
{
	if (in->revision > kv->state.revision) {
		answer->code = cell_fail(&answer->err, CELL_OUT_OF_RANGE,
					 "revision %" PRIu64 " is yet to come: it is %" PRIu64,
					 in->revision, kv->state.revision);
		return;
	}
	if (kv->state.compacted < in->revision)
		kv->state.compacted = in->revision;
	answer->compacted.revision = kv->state.compacted;
}

/* ---- Telling ----------------------------------------------------------------------------
 */

struct tell {
	const struct kv_span *span;
	uint64_t after;
	struct cell_arena *arena;
	struct kv_event *events;
	size_t n, room;
	size_t bytes, looked;
	uint64_t revision; /* told up to here */
	bool is_full;
};

static int event_add(struct tell *tell, const struct kv_pair *from, bool deleted)
{
	uint8_t *bytes = cell_arena_alloc(tell->arena, from->n_key + from->n_value);
	struct kv_pair *pair = cell_arena_alloc(tell->arena, sizeof *pair);

	if (tell->n == tell->room) {
		size_t room = tell->room ? 2 * tell->room : 8;
		struct kv_event *events =
			cell_arena_alloc(tell->arena, room * sizeof *events);

		if (!events)
			return -ENOMEM;
		if (tell->n)
			memcpy(events, tell->events, tell->n * sizeof *events);
		tell->events = events;
		tell->room = room;
	}
	if (!bytes || !pair)
		return -ENOMEM;
	*pair = *from;
	memcpy(bytes, from->key, from->n_key);
	if (from->n_value)
		memcpy(bytes + from->n_key, from->value, from->n_value);
	pair->key = bytes;
	pair->value = bytes + from->n_key;
	tell->events[tell->n++] = (struct kv_event){ .pair = pair, .deleted = deleted };
	tell->bytes += sizeof *pair + from->n_key + from->n_value;
	return 0;
}

static int block_tell(struct tell *tell, struct cell_store_bytes block, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(block.at, block.len);
	struct kv_pair pair;
	bool deleted;

	while (change_next(&reader, &pair, &deleted)) {
		if (pair.modified <= tell->after)
			continue;
		/* Only between revisions. */
		if (tell->bytes >= TELL_BYTES && pair.modified != tell->revision) {
			tell->is_full = true;
			return 0;
		}
		tell->revision = pair.modified;
		if (kv_span_compare(tell->span,
				    (struct cell_store_bytes){ pair.key, pair.n_key }) != 0)
			continue;
		if (event_add(tell, &pair, deleted) < 0)
			return no_memory(err, "changes");
	}
	if (reader.failed)
		return cell_fail(err, CELL_DATA_LOSS, "a change of the store is damaged");
	tell->looked += block.len;
	tell->is_full = tell->looked >= LOOK_BYTES;
	return 0;
}

/* To the block that has the revision behind AFTER: the last that begins at or before it. */
static int block_seek(struct cell_store_cursor *cursor, uint64_t after,
		      struct cell_store_bytes *key, struct cell_store_bytes *block,
		      struct cell_error *err)
{
	struct kv_key from;
	int r;

	kv_key_number(&from, 'c', 0, after + 1, NULL, 0);
	r = cell_store_seek(cursor, kv_key_bytes(&from), true, key, block, err);
	if (r == 0 && *(const char *)key->at == 'c')
		return 0;
	return r < 0 ? r
		     : cell_store_seek(cursor, kv_key_bytes(&from), false, key, block, err);
}

static int blocks_tell(struct kv *kv, struct tell *tell, struct cell_error *err)
{
	struct cell_store_txn mine, *txn;
	struct cell_store_cursor cursor;
	struct cell_store_bytes key, block;
	int r = kv_look(kv, &mine, &txn, err);

	if (r < 0)
		return r;
	r = cell_store_cursor_open(txn, &cursor, err);
	if (r < 0) {
		kv_look_end(&mine);
		return r;
	}
	r = block_seek(&cursor, tell->after, &key, &block, err);
	while (r == 0 && *(const char *)key.at == 'c') {
		r = block_tell(tell, block, err);
		if (r == 0 && tell->is_full)
			break;
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &block, err);
	}
	cell_store_cursor_close(&cursor);
	kv_look_end(&mine);
	return r < 0 ? r : 0;
}

int kv_changes(struct kv *kv, const struct kv_watch_request *in, uint64_t after,
	       struct cell_arena *arena, struct kv_changes *ret_changes,
	       struct cell_error *err)
{
	struct cell_store_bytes tail = { kv->changes.tail, kv->changes.used };
	struct tell tell = { .after = after, .arena = arena, .revision = after };
	struct kv_span span;
	int r = kv_span_check(in->key, in->n_key, in->end, in->n_end, in->prefix, &span, err);

	tell.span = &span;
	if (r == 0 && after < kv->state.compacted)
		r = cell_fail(err, CELL_FAILED_PRECONDITION,
			      "changes up to revision %" PRIu64
			      " are forgotten: read the keys, and watch from there",
			      kv->state.compacted);
	if (r == 0 && after + 1 < (tail.len ? kv->changes.number : kv->state.revision + 1))
		r = blocks_tell(kv, &tell, err);
	if (r == 0 && !tell.is_full)
		r = block_tell(&tell, tail, err);
	if (r < 0)
		return r;
	if (!tell.is_full && tell.revision < kv->state.revision)
		tell.revision = kv->state.revision;
	*ret_changes = (struct kv_changes){ .revision = tell.revision,
					    .n_events = tell.n,
					    .events = tell.events };
	return 0;
}
