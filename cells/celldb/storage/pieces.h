/*
 * The changes of a large commit on their way to all copies: see raft/stage.c.
 *
 * Their list (raft/entry.h) is cut anywhere, and each piece is one value of the store. Its
 * key has an index of the log from before the first piece, and the piece's number. The store
 * has the pieces of one commit at most. No reader looks at them.
 */
#pragma once

#include "layout.h"

#include <cell/codec.h>

/* With its checksum it fills eight pages. Longer runs of free pages are hard to find. */
#define PIECE_BYTES ((size_t)32000)

/* Store BYTES as the pieces from FIRST on. */
int pieces_put(struct cell_store_txn *txn, uint64_t index, uint32_t first,
	       struct cell_bytes bytes, struct cell_error *err);
/* Delete all pieces. */
int pieces_delete(struct cell_store_txn *txn, struct cell_error *err);
