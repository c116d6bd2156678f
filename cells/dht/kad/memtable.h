/* A map in memory: a sorted array, for some thousand entries. */
#pragma once

#include "map.h"

struct kad_item;

struct kad_memtable {
	struct kad_map map;
	struct kad_item **items;
	size_t n, capacity;
};

void kad_memtable_init(struct kad_memtable *table);
/* It is empty afterwards, and can be used again. */
void kad_memtable_clear(struct kad_memtable *table);

/* The entry number I, in the order of slots. */
const struct kad_entry *kad_memtable_at(const struct kad_memtable *table, size_t i);
