/*
 * Who belongs to a group, as its log says: before the first entry, and from each entry of the
 * kind MEMBERS on. Pure.
 */
#pragma once

#include "consensus.cell.h"

#include <cell/arena.h>
#include <cell/error.h>

struct wal_members {
	uint64_t index; /* of the entry; 0 = before all */
	struct consensus_members members; /* in ARENA, as BYTES is */
	const uint8_t *bytes;             /* the same, encoded */
	size_t len;
	struct cell_arena arena;
};

/* The first one is as of before the first entry. */
struct wal_changes {
	struct wal_members *items;
	size_t n, room;
};

void wal_changes_deinit(struct wal_changes *changes);

/* Begin anew with these; before, all are gone. 0, -ENOMEM or CELL_INVALID_ARGUMENT. */
int wal_changes_reset(struct wal_changes *changes, const uint8_t *bytes, size_t len);
/* The entry INDEX, behind all others. The same. */
int wal_changes_add(struct wal_changes *changes, uint64_t index, const uint8_t *bytes,
		    size_t len);
/* Entries from FROM on are gone. */
void wal_changes_truncate(struct wal_changes *changes, uint64_t from);
/*
 * Entries before FIRST are gone; before it these belonged to the group. NULL: as the entries
 * said. The same.
 */
int wal_changes_compact(struct wal_changes *changes, uint64_t first, const uint8_t *bytes,
			size_t len);

/* As of the entry INDEX; NULL: nothing is known. */
const struct wal_members *wal_changes_at(const struct wal_changes *changes, uint64_t index);
