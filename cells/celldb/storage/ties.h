/*
 * Long entries of an index. An entry that does not fit a key of the store keeps its first
 * TIES_PREFIX bytes, and ends in a hash of the whole. So equal values still have equal keys.
 *
 * Entries that share those first bytes are ties. They stand together, but not in order. A
 * walk that meets one reads the rows of all of them, and sorts these.
 */
#pragma once

#include "rows.h"

#define TIES_HASH 32
/* The bytes that ties share: with the head of the index, and without it. */
#define TIES_SHARED (CELL_STORE_KEY_MAX - TIES_HASH)
#define TIES_PREFIX (TIES_SHARED - LAYOUT_INDEX_SIZE)

struct ties;

struct tie {
	struct cell_store_bytes key; /* of its row; it points into the store */
	const struct value *values;  /* as they are stored */
};

struct ties_walk {
	const struct view *view;
	const struct catalog_table *table;
	size_t index;
	struct cell_store_cursor *cursor;
	bool backwards;
};

/* row_key() of N columns of INDEX, and then TAIL, in ARENA. `at` is NULL without memory. */
struct cell_store_bytes ties_whole_key(const struct catalog_table *table, size_t index,
				       const struct value *values, size_t n,
				       struct cell_store_bytes tail,
				       struct cell_arena *arena);
/* The first bytes of a key that is longer than OUT. Returns 0 or -ENOMEM. */
int ties_prefix(const struct catalog_table *table, size_t index, const struct value *values,
		size_t n, uint8_t out[static TIES_PREFIX], struct cell_error *err);
/* The key of the store for an entry that does not fit. Returns 0 or -ENOMEM. */
int ties_entry(const struct catalog_table *table, size_t index, const struct value *values,
	       struct cell_store_bytes tail, struct layout_key *ret, struct cell_error *err);
/* Whether the row with VALUES and the key OWN has such an entry in INDEX. */
bool ties_has_hash(const struct catalog_table *table, size_t index,
		   const struct value *values, struct cell_store_bytes own);

/* The order of two rows by INDEX, and then by their keys. */
int ties_compare(const struct catalog_table *table, size_t index, const struct value *a,
		 const struct value *b);

/*
 * The cursor of WALK is at KEY and VALUE, the first of some ties: KEY is longer than
 * TIES_SHARED. Read them all, and leave the cursor at the last.
 */
int ties_read(struct ties **ret, const struct ties_walk *walk, struct cell_store_bytes key,
	      struct cell_store_bytes value, struct cell_error *err);
/* The next one in the walk's order. At the end it frees and clears *TIES, and returns NULL.
 */
const struct tie *ties_next(struct ties **ties);
void ties_free(struct ties *ties);
