/*
 * A bundle's inventory, checked: its files, the hashes of their pieces, and its needs. Pure.
 * Results live in the memory of memory.h.
 */
#pragma once

#include "../base/memory.h"
#include "../git/tree.h"

#include "registry.cell.h"

#define INVENTORY_FORMAT 1
/* An inventory travels in one message, and stays in memory during a transfer. */
#define INVENTORY_MAX_BYTES   ((size_t)15 << 20)
#define INVENTORY_ENTRIES_MAX 100000
#define INVENTORY_NEEDS_MAX   1024
#define BUNDLE_MAX_BYTES      ((uint64_t)16 << 30)

#define PIECE_BYTES      ((size_t)512 << 10)
#define PIECE_HASH_BYTES 32

#define BUNDLE_CHANGED                                                                       \
	"'%.120s' changed while it was read; try again when the build has ended"

struct piece {
	struct registry_piece place;
	const uint8_t *hash;
};

struct inventory {
	const char *hash;
	struct cell_bytes bytes;
	struct registry_inventory content;
	struct piece *pieces; /* of all files, in their order */
	size_t n_pieces;
	uint64_t size_bytes; /* of all pieces */
};

/*
 * Check BYTES, which anybody may have written, and which must outlive the result. After that,
 * no entry lies outside the bundle or behind a link, and the manifest is the cell's own.
 * Returns 0, CELL_INVALID_ARGUMENT, CELL_PERMISSION_DENIED or CELL_RESOURCE_EXHAUSTED.
 */
int inventory_parse(struct cell_bytes bytes, struct inventory *ret_inventory,
		    struct cell_error *err);

/* The same checks for one entry, apart from its place among the others. */
int entry_check(const struct registry_entry *entry, struct cell_error *err);

/* The entry at PATH, or NULL. */
const struct registry_entry *inventory_find(const struct registry_inventory *content,
					    const char *path);

/* What GetBundle says. Returns 0 or -ENOMEM. */
int inventory_describe(const struct inventory *inventory, struct registry_bundle *ret_bundle,
		       struct cell_error *err);

/* Whether PATH is one that every sandbox shows: below /usr, or a folder that links there. */
bool path_is_system(const char *path);

void piece_hash(const void *bytes, size_t len, uint8_t ret_hash[static PIECE_HASH_BYTES]);
/* Whether BYTES, as many as PIECE has, are that piece. */
bool piece_matches(const struct piece *piece, const void *bytes);
