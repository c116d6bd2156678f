/* A map from strings to pointers, in the memory of memory.h. A zeroed map is empty. */
#pragma once

#include <stddef.h>

struct map {
	struct map_slot *slots;
	size_t n;
	size_t capacity; /* 0 or a power of two */
};

/* The value of KEY, or NULL. */
void *map_get(const struct map *map, const char *key);

/* Set KEY, which is not copied, to VALUE. */
void map_put(struct map *map, const char *key, const void *value);
