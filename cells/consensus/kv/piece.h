/*
 * How records travel: snapshots to other members, and backups, are pieces, one behind the
 * other. A piece is
 *
 *	"KVP1", uint32 bytes of records, uint64 their XXH3, then the records:
 *	uint16 bytes of the key, uint32 bytes of the value, both
 *
 * little-endian. The last record of all has an empty key, and the sum of the others' hashes.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/error.h>
#include <cell/store.h>

/* What a piece's records may take: one change of everything that a transaction may hold. */
#define KV_PIECE_MAX ((size_t)12 << 20)

/* One that is being made; a zeroed one is ready for use. */
struct kv_piece_out {
	uint8_t *bytes;
	size_t used, room;
};

void kv_piece_begin(struct kv_piece_out *piece);
/* 0 or -ENOMEM. */
int kv_piece_add(struct kv_piece_out *piece, struct cell_store_bytes key,
		 struct cell_store_bytes value);
void kv_piece_end(struct kv_piece_out *piece);
void kv_piece_deinit(struct kv_piece_out *piece);

/* Read the records of a whole one. CELL_DATA_LOSS: it is none. */
int kv_piece_open(struct cell_store_bytes piece, struct cell_reader *ret_records,
		  struct cell_error *err);
/* The next record, pointing into the piece. False: that was all, or RECORDS has failed. */
bool kv_piece_next(struct cell_reader *records, struct cell_store_bytes *ret_key,
		   struct cell_store_bytes *ret_value);
