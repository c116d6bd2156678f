#include "pieces.h"

#include "entries.h"

#include <sys/param.h>

int pieces_put(struct cell_store_txn *txn, uint64_t index, uint32_t first,
	       struct cell_bytes bytes, struct cell_error *err)
{
	int r = 0;

	for (size_t at = 0; r == 0 && at < bytes.len; at += PIECE_BYTES) {
		const struct cell_store_bytes piece = { bytes.at + at,
							MIN(bytes.len - at, PIECE_BYTES) };
		struct layout_key key;

		layout_piece(&key, index, first++);
		r = cell_store_put(txn, layout_bytes(&key), piece, err);
	}
	return r;
}

/* It counts, since a cursor would read all of each value for its checksum. */
static int commit_delete(struct cell_store_txn *txn, uint64_t index, struct cell_error *err)
{
	int r = 0;

	for (uint32_t n = 0; r == 0; n++) {
		struct layout_key key;

		layout_piece(&key, index, n);
		r = cell_store_delete(txn, layout_bytes(&key), err);
	}
	return r < 0 ? r : 0;
}

int pieces_delete(struct cell_store_txn *txn, struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = txn, .begin = &begin };
	uint64_t index;
	int r = 0;

	layout_pieces(&begin);
	while (entries_step(&all, &r, err))
		if (layout_read_piece(all.key, &index))
			r = commit_delete(txn, index, err);
	return r;
}
