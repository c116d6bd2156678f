/* The members of a group: before its first entry, and after each change. */
#pragma once

#include "consensus.cell.h"

#include <cell/arena.h>
#include <cell/error.h>

struct wal_members {
	uint64_t index;                   /* of the entry; 0 = before the first */
	struct consensus_members members; /* in ARENA, as BYTES is */
	const uint8_t *bytes;             /* the same, encoded */
	size_t len;
	struct cell_arena arena;
};

/* Ordered by index. */
struct wal_changes {
	struct wal_members *items;
	size_t n, room;
};

void wal_changes_deinit(struct wal_changes *changes);

/* Set the encoded members of INDEX. 0; or -ENOMEM or the decoder's error, with no change. */
int wal_changes_set(struct wal_changes *changes, uint64_t index, const uint8_t *bytes,
		    size_t len);
/* Drop the entries from FROM on. */
void wal_changes_truncate(struct wal_changes *changes, uint64_t from);
/* Drop the entries before FIRST. The last of them takes the index 0. */
void wal_changes_compact(struct wal_changes *changes, uint64_t first);

/* The members as of the entry INDEX. Those of index 0 must be set. */
const struct wal_members *wal_changes_at(const struct wal_changes *changes, uint64_t index);
