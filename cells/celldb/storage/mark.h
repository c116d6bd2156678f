/* The mark of a table that moves to another database: see ../move/transfer.c. */
#pragma once

#include "catalog.h"

struct move_mark;

/* The caller's name in the requests of a move. No cell can have it. */
#define MARK_MOVER "(move)"

bool mark_is_mover(const struct catalog_peer *peer);

/* *ret is in ARENA, or NULL if the name has no mark. */
int mark_get(struct cell_store_txn *txn, const char *store, const char *name,
	     struct cell_arena *arena, const struct move_mark **ret, struct cell_error *err);

/* 0 if MARK is NULL, or PEER is the move. Else why PEER may not use the table. */
int mark_check(const struct move_mark *mark, const struct catalog_peer *peer,
	       struct cell_error *err);
