/*
 * A hash table from a key to its node. It spares a lookup the walk through the skip list of
 * recent.h. One thread at a time adds, and any number read beside it without a lock. All zeros
 * is an empty table.
 */
#pragma once

#include "change.h"

struct key_index {
	_Atomic(struct key_slots *) slots;
	size_t n;
};

/* The place of a key that is not in the index. It is valid until the next reserve or add. */
struct key_place {
	size_t slot;
	uint64_t hash;
};

void key_index_deinit(struct key_index *index);

/* NULL if KEY has no node. */
const struct key_node *key_index_find(const struct key_index *index,
				      struct cell_store_bytes key);

/* Make room for one more key. Adds the bytes that it allocates to *BYTES. False: no memory. */
bool key_index_reserve(struct key_index *index, size_t *bytes);
/* After a reserve: the node of KEY, or else NULL and *ret_place. */
struct key_node *key_index_probe(struct key_index *index, struct cell_store_bytes key,
				 struct key_place *ret_place);
/* NODE is complete. */
void key_index_add(struct key_index *index, struct key_place place, struct key_node *node);
