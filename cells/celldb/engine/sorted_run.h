/*
 * A sorted run: the keys of many rows, in the order of their entries in a new index. It is
 * only in memory. Entries that are written in this order change few pages of the store. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/store.h>

struct sorted_item;

/* A zeroed one is empty. */
struct sorted_run {
	struct sorted_item **heap; /* the least comes first */
	size_t n, room;
	struct cell_arena arena; /* of the items */
};

void sorted_run_deinit(struct sorted_run *run);

/* Both are copied. 0 or -ENOMEM. */
int sorted_run_add(struct sorted_run *run, struct cell_store_bytes entry,
		   struct cell_store_bytes key);

/* Remove the least entry, and give its key. That is valid until sorted_run_deinit(). */
struct cell_store_bytes sorted_run_take(struct sorted_run *run);
