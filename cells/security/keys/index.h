/*
 * From a name to the slots of the key file that may have it. Pure. An entry has 8 bytes, so a
 * million keys take 16 MiB.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct slot_index {
	struct slot_entry *entries;
	size_t size, n;
	uint8_t seed[16]; /* random, since visitors may choose ids */
};

struct slot_search {
	uint32_t hash;
	size_t at;
};

/* Make room for one more entry. False without memory. */
bool slot_index_reserve(struct slot_index *index);
/* SLOT is not 0. */
void slot_index_add(struct slot_index *index, const char *name, uint32_t slot);

struct slot_search slot_index_search(const struct slot_index *index, const char *name);
/* The next slot, or 0. */
uint32_t slot_index_next(const struct slot_index *index, struct slot_search *search);

void slot_index_deinit(struct slot_index *index);
