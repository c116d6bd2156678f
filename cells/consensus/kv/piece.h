/*
 * Snapshots and backups are a sequence of pieces. A piece is
 *
 *	"KVP1", uint32 size of the records, uint64 their checksum, the records
 *
 * and a record is
 *
 *	uint16 size of the key, uint32 size of the value, the key, the value
 *
 * Numbers are little-endian. The very last record has an empty key. Its value is the sum of
 * the hashes of all others, so a missing piece is noticed.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/store.h>

#include "buffer.h"

/* The limit of a piece's records. The changes of the largest transaction fit into it. */
#define KV_PIECE_MAX ((size_t)12 << 20)

/* Writes the pieces of one sequence. A zeroed one is ready. */
struct kv_piece_out {
	struct kv_buffer buffer; /* the current piece */
	uint64_t sum;
};

void kv_piece_begin(struct kv_piece_out *piece);
/* Add a record, or the very last one. 0 or -ENOMEM. */
int kv_piece_add(struct kv_piece_out *piece, struct cell_store_bytes key,
		 struct cell_store_bytes value);
int kv_piece_add_last(struct kv_piece_out *piece);
/* The piece, valid until the next begins. It is empty if it has no record. */
struct cell_store_bytes kv_piece_end(struct kv_piece_out *piece);
void kv_piece_deinit(struct kv_piece_out *piece);

/* Check one whole PIECE, and start to read its records. 0 or CELL_DATA_LOSS. */
int kv_piece_open(struct cell_store_bytes piece, struct cell_reader *ret_records,
		  struct cell_error *err);
/* The next record, pointing into the piece. False: that was all, or RECORDS has failed. */
bool kv_piece_next(struct cell_reader *records, struct cell_store_bytes *ret_key,
		   struct cell_store_bytes *ret_value);
