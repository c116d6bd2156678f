#include "map.h"

#include "memory.h"

#include <cell/internal/hash.h>
#include <string.h>

struct map_slot {
	const char *key;
	const void *value;
};

/* The slot that has KEY, or the free one where it belongs. */
static struct map_slot *probe(const struct map *map, const char *key)
{
	size_t mask = map->capacity - 1, i = hash_text(0, key) & mask;

	while (map->slots[i].key && strcmp(map->slots[i].key, key) != 0)
		i = (i + 1) & mask;
	return &map->slots[i];
}

static void grow(struct map *map)
{
	const struct map old = *map;

	map->capacity = old.capacity ? 2 * old.capacity : 16;
	map->slots = memory_alloc(map->capacity * sizeof *map->slots);
	for (size_t i = 0; i < old.capacity; i++)
		if (old.slots[i].key)
			*probe(map, old.slots[i].key) = old.slots[i];
}

void *map_get(const struct map *map, const char *key)
{
	return map->n ? (void *)probe(map, key)->value : NULL;
}

void map_put(struct map *map, const char *key, const void *value)
{
	struct map_slot *slot;

	if (2 * map->n >= map->capacity)
		grow(map);
	slot = probe(map, key);
	map->n += !slot->key;
	*slot = (struct map_slot){ key, value };
}
