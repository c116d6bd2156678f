/* The ordered map in which a node keeps its records: in memory (memtable.h), or on a disk. */
#pragma once

#include "record.h"

struct kad_entry {
	struct kad_slot slot;
	uint64_t stored_ms; /* when somebody last stored it here; 0: no other node has it */
	const uint8_t *bytes;
	size_t len;
};

struct kad_map {
	/* The first entry at FROM or after it. Its bytes are good until the map changes. */
	bool (*seek)(struct kad_map *map, const struct kad_slot *from,
		     struct kad_entry *ret_entry);
	/* Add or replace; the entry is copied. False: there is no room. */
	bool (*put)(struct kad_map *map, const struct kad_entry *entry);
	void (*remove)(struct kad_map *map, const struct kad_slot *slot);
	bool is_half_full;
};
