#include "piece.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "inside.h"

#define MAGIC      UINT32_C(0x3150564b) /* "KVP1" */
#define HEAD_BYTES 16

static const struct cell_store_bytes no_key;

void kv_piece_begin(struct kv_piece_out *piece)
{
	piece->used = 0;
}

int kv_piece_add(struct kv_piece_out *piece, struct cell_store_bytes key,
		 struct cell_store_bytes value)
{
	size_t at = piece->used ? piece->used : HEAD_BYTES, size = 6 + key.len + value.len;

	if (piece->room < at + size) {
		size_t room = at + size > 2 * piece->room ? at + size : 2 * piece->room;
		uint8_t *bytes = realloc(piece->bytes, room);

		if (!bytes)
			return -ENOMEM;
		piece->bytes = bytes;
		piece->room = room;
	}
	cell_store_u16(piece->bytes + at, (uint16_t)key.len);
	cell_store_u32(piece->bytes + at + 2, (uint32_t)value.len);
	if (key.len)
		memcpy(piece->bytes + at + 6, key.at, key.len);
	if (value.len)
		memcpy(piece->bytes + at + 6 + key.len, value.at, value.len);
	piece->used = at + size;
	return 0;
}

void kv_piece_end(struct kv_piece_out *piece)
{
	struct cell_store_bytes records = { piece->bytes + HEAD_BYTES,
					    piece->used - HEAD_BYTES };

	cell_store_u32(piece->bytes, MAGIC);
	cell_store_u32(piece->bytes + 4, (uint32_t)records.len);
	cell_store_u64(piece->bytes + 8, kv_record_hash(no_key, records));
}

void kv_piece_deinit(struct kv_piece_out *piece)
{
	free(piece->bytes);
	*piece = (struct kv_piece_out){ 0 };
}

int kv_piece_size(const void *data, size_t len, size_t *ret_size, struct cell_error *err)
{
	size_t size;

	*ret_size = 0;
	if (len >= 4 && cell_load_u32(data) != MAGIC)
		return cell_fail(err, CELL_DATA_LOSS, "this is no backup of a cluster");
	if (len < HEAD_BYTES)
		return 0;
	size = cell_load_u32((const uint8_t *)data + 4);
	if (size > KV_PIECE_MAX)
		return cell_fail(err, CELL_DATA_LOSS, "a piece of %zu bytes; it has at most %zu",
				 size, KV_PIECE_MAX);
	if (len >= HEAD_BYTES + size)
		*ret_size = HEAD_BYTES + size;
	return 0;
}

int kv_piece_open(struct cell_store_bytes piece, struct cell_reader *ret_records,
		  struct cell_error *err)
{
	struct cell_store_bytes records = { (const uint8_t *)piece.at + HEAD_BYTES,
					    piece.len - HEAD_BYTES };
	size_t size;
	int r = kv_piece_size(piece.at, piece.len, &size, err);

	if (r < 0)
		return r;
	if (!size || size != piece.len)
		return cell_fail(err, CELL_DATA_LOSS, "a piece is cut short");
	if (cell_load_u64((const uint8_t *)piece.at + 8) != kv_record_hash(no_key, records))
		return cell_fail(err, CELL_DATA_LOSS, "a piece is damaged");
	*ret_records = cell_reader(records.at, records.len);
	return 0;
}

bool kv_piece_next(struct cell_reader *records, struct cell_store_bytes *ret_key,
		   struct cell_store_bytes *ret_value)
{
	if (records->failed || records->at == records->end)
		return false;
	ret_key->len = cell_read_u16(records);
	ret_value->len = cell_read_u32(records);
	ret_key->at = cell_read_bytes(records, ret_key->len);
	ret_value->at = cell_read_bytes(records, ret_value->len);
	if (ret_key->len > CELL_STORE_KEY_MAX)
		records->failed = true;
	return !records->failed;
}
