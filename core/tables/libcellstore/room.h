/*
 * Room for getting room: deleting takes pages, too, as what is changed is written anew. So
 * commits that make the store larger are refused a little before its limit, or its disk's
 * end, and those that make room may go on.
 */
#pragma once

#include "inside.h"

/* What a map of MAX_BYTES has beyond them for such commits. */
uint64_t room_spare(uint64_t max_bytes);

/*
 * Whether TXN, a write transaction of the map with all its changes, may be committed: 0,
 * MDB_MAP_FULL or ENOSPC. MAKES_ROOM: its owner said so.
 */
int room_check(struct cell_store *store, MDB_txn *txn, bool makes_room);

/* Whether the disk has so many BYTES more than what is kept. */
bool room_has(struct cell_store *store, uint64_t bytes);

/* Take what is kept from the disk, behind the end of the file. */
void room_keep(struct cell_store *store);

/* The bytes that the file takes on the disk, and about those of its holes. */
uint64_t room_taken(const struct cell_store *store);
uint64_t room_holes(const struct cell_store *store);
