#include "index.h"

#include <cell/bytes.h>
#include <sodium.h>
#include <stdlib.h>

#define FIRST_SIZE 256

struct slot_entry {
	uint32_t hash;
	uint32_t slot; /* 0: free */
};

static void place(struct slot_entry *entries, size_t size, struct slot_entry entry)
{
	size_t at = entry.hash & (size - 1);

	while (entries[at].slot)
		at = (at + 1) & (size - 1);
	entries[at] = entry;
}

bool slot_index_reserve(struct slot_index *index)
{
	const size_t size = index->size ? 2 * index->size : FIRST_SIZE;
	struct slot_entry *entries;

	if (index->n < index->size / 4 * 3)
		return true;
	entries = calloc(size, sizeof *entries);
	if (!entries)
		return false;
	for (size_t i = 0; i < index->size; i++)
		if (index->entries[i].slot)
			place(entries, size, index->entries[i]);
	free(index->entries);
	index->entries = entries;
	index->size = size;
	return true;
}

struct slot_search slot_index_search(const struct slot_index *index, const char *name)
{
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, (const uint8_t *)name, strlen(name), index->seed);
	return (struct slot_search){ .hash = cell_load_u32(hash), .at = cell_load_u32(hash) };
}

void slot_index_add(struct slot_index *index, const char *name, uint32_t slot)
{
	const struct slot_entry entry = { .hash = slot_index_search(index, name).hash,
					  .slot = slot };

	place(index->entries, index->size, entry);
	index->n++;
}

uint32_t slot_index_next(const struct slot_index *index, struct slot_search *search)
{
	while (index->size) {
		const struct slot_entry *entry =
			&index->entries[search->at++ & (index->size - 1)];

		if (!entry->slot || entry->hash == search->hash)
			return entry->slot;
	}
	return 0;
}

void slot_index_deinit(struct slot_index *index)
{
	free(index->entries);
}
