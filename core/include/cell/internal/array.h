/* Arrays that grow, on the heap or in an arena, and copies in an arena. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdlib.h>
#include <string.h>

/* An array on the heap starts with about this size. */
#define ARRAY_FIRST_BYTES 256

/*
 * Make ITEMS hold at least N items. ROOM counts how many fit; both start as zero. The room
 * doubles, and the caller frees ITEMS. False without memory: then nothing has changed.
 */
#define array_reserve(items, room, n)                                                        \
	array_reserve_((void *)&(items), &(room), (n), sizeof(__typeof__(*(items))))

static inline bool array_reserve_(void *array, size_t *room, size_t n, size_t size)
{
	size_t wanted, bytes;
	void *items;

	if (*room && n <= *room)
		return true;
	wanted = *room ? 2 * *room : (ARRAY_FIRST_BYTES + size - 1) / size;
	if (wanted < n)
		wanted = n;
	memcpy(&items, array, sizeof items);
	items = __builtin_mul_overflow(wanted, size, &bytes) ? NULL : realloc(items, bytes);
	if (!items)
		return false;
	memcpy(array, &items, sizeof items);
	*room = wanted;
	return true;
}

/* A copy of LEN BYTES, which may be NULL if there are none. NULL only without memory. */
static inline void *arena_copy(struct cell_arena *arena, const void *bytes, size_t len)
{
	void *copy = cell_arena_alloc(arena, len ? len : 1);

	return copy && len ? memcpy(copy, bytes, len) : copy;
}

/* A copy of N ITEMS of SIZE bytes, with MORE zeroed ones behind them. NULL without memory. */
static inline void *array_copy(struct cell_arena *arena, const void *items, size_t n,
			       size_t more, size_t size)
{
	void *copy = cell_arena_calloc(arena, n + more, size);

	return copy && n ? memcpy(copy, items, n * size) : copy;
}

/*
 * The LEN bytes at BYTES, with SIZE MORE behind them. They are copied into ARENA, unless they
 * are the last result of this function and have room. NULL without memory.
 */
void *arena_extend(struct cell_arena *arena, const void *bytes, size_t len, const void *more,
		   size_t size);

/*
 * Add a zeroed item behind the N ITEMS, count it in N, and return it. NULL without memory.
 * The array doubles in ARENA when N is a power of two, so only this macro may add to it.
 */
#define array_push(arena, items, n)                                                          \
	((__typeof__(items))array_push_((arena), (void *)&(items), &(n),                     \
					sizeof(__typeof__(*(items)))))

static inline void *array_push_(struct cell_arena *arena, void *array, size_t *n, size_t size)
{
	char *items;

	memcpy(&items, array, sizeof items);
	if ((*n & (*n - 1)) == 0) {
		items = array_copy(arena, items, *n, *n ? *n : 1, size);
		if (!items)
			return NULL;
		memcpy(array, &items, sizeof items);
	}
	return memset(items + (*n)++ * size, 0, size);
}
