#include "entry.h"

#include "../storage/entries.h"
#include "spool.h"

#include <cell/cell.h>

#define POSITION_BYTES 16

void entry_head_encode(const struct entry *entry, uint8_t out[static ENTRY_HEAD_BYTES])
{
	out[0] = entry->has_hashes ? ENTRY_FORMAT_HASHES : ENTRY_FORMAT;
	if (entry->has_pieces)
		out[0] = ENTRY_FORMAT_PIECES;
	out[1] = (uint8_t)entry->flags;
	cell_store_u64(out + 2, entry->after.origin);
	cell_store_u64(out + 10, entry->after.index);
}

int entry_decode(struct entry *ret, const uint8_t *bytes, size_t len, struct cell_error *err)
{
	if (len && (bytes[0] < ENTRY_FORMAT || bytes[0] > ENTRY_FORMAT_PIECES))
		return cell_fail(
			err, CELL_DATA_LOSS,
			"an entry has format %u, and this celldb knows %d: upgrade this node",
			bytes[0], ENTRY_FORMAT_PIECES);
	if (len < ENTRY_HEAD_BYTES)
		return cell_fail(err, CELL_DATA_LOSS, "an entry has only %zu bytes", len);
	*ret = (struct entry){
		.flags = bytes[1],
		.has_hashes = bytes[0] == ENTRY_FORMAT_HASHES,
		.has_pieces = bytes[0] == ENTRY_FORMAT_PIECES,
		.after = { cell_load_u64(bytes + 2), cell_load_u64(bytes + 10) },
		.part = { .at = bytes + ENTRY_HEAD_BYTES, .len = len - ENTRY_HEAD_BYTES },
	};
	return 0;
}

void change_add(void *spool, struct cell_store_bytes key,
		const struct cell_store_bytes *value)
{
	uint8_t head[CHANGE_HEAD_BYTES];

	cell_store_u16(head, (uint16_t)key.len);
	cell_store_u32(head + 2, value ? (uint32_t)value->len + 1 : 0);
	spool_add(spool, head, sizeof head);
	spool_add(spool, key.at, key.len);
	if (value)
		spool_add(spool, value->at, value->len);
}

int change_read(struct cell_reader *reader, struct entry_change *ret, struct cell_error *err)
{
	size_t key_len = cell_read_u16(reader);
	uint32_t len_plus_1 = cell_read_u32(reader);

	*ret = (struct entry_change){ .key = { cell_read_bytes(reader, key_len), key_len } };
	if (len_plus_1)
		ret->value =
			(struct cell_store_bytes){ cell_read_bytes(reader, len_plus_1 - 1),
						   len_plus_1 - 1 };
	if (reader->failed || !key_len)
		return cell_fail(err, CELL_DATA_LOSS, "a change in the log is cut short");
	return 0;
}

int changes_apply(struct cell_store_txn *txn, struct cell_bytes changes, bool *alters,
		  struct cell_error *err)
{
	struct cell_reader reader = cell_reader(changes.at, changes.len);
	struct entry_change change;
	int r = 0;

	while (r >= 0 && !cell_reader_is_done(&reader)) {
		r = change_read(&reader, &change, err);
		if (r < 0)
			return r;
		*alters |= layout_is_of_catalog(change.key);
		if (change.value.at)
			r = cell_store_put(txn, change.key, change.value, err);
		else
			r = cell_store_delete(txn, change.key, err);
	}
	return r < 0 ? r : 0;
}

int changes_apply_pieces(struct cell_store_txn *txn, const char *dir, struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = txn, .begin = &begin };
	struct cell_bytes changes = { 0 };
	struct spool spool;
	int r = 0;

	layout_pieces(&begin);
	spool_init(&spool, dir);
	while (entries_step(&all, &r, err))
		spool_add(&spool, all.value.at, all.value.len);
	if (r == 0)
		r = spool_read(&spool, &changes, err);
	if (r == 0 && !changes.len)
		r = cell_fail(err, CELL_DATA_LOSS,
			      "the pieces of a large commit are missing");
	if (r == 0)
		r = cell_store_make_direct(txn, err)
			    ?: changes_apply(txn, changes, &(bool){ false }, err);
	spool_deinit(&spool);
	return r;
}

bool changes_are_audit(struct cell_bytes changes)
{
	struct layout_key key;

	layout_audit(&key);
	return changes.len >= CHANGE_HEAD_BYTES + key.len &&
	       cell_load_u16(changes.at) == key.len &&
	       memcmp(changes.at + CHANGE_HEAD_BYTES, key.bytes, key.len) == 0;
}

int position_read(struct cell_store_txn *txn, struct position *ret, struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key key;
	int r;

	layout_position(&key);
	r = cell_store_get(txn, layout_bytes(&key), &bytes, err);
	if (r < 0)
		return r;
	if (r == 0 && bytes.len != POSITION_BYTES)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the copy's place in the log is damaged");
	*ret = (struct position){ 0 };
	if (r == 0)
		*ret = (struct position){ cell_load_u64(bytes.at),
					  cell_load_u64((const uint8_t *)bytes.at + 8) };
	return 0;
}

int position_write(struct cell_store_txn *txn, struct position position,
		   struct cell_error *err)
{
	uint8_t bytes[POSITION_BYTES];
	struct layout_key key;

	layout_position(&key);
	cell_store_u64(bytes, position.origin);
	cell_store_u64(bytes + 8, position.index);
	return cell_store_put(txn, layout_bytes(&key),
			      (struct cell_store_bytes){ bytes, sizeof bytes }, err);
}
