/* Bytes and arrays that grow at their end. */
#pragma once

#include <cell/arena.h>

/* A zeroed one is empty. */
struct kv_buffer {
	uint8_t *bytes;
	size_t used, room;
};

/* Add a copy of LEN BYTES. False: no memory. */
bool kv_buffer_add(struct kv_buffer *buffer, const void *bytes, size_t len);
void kv_buffer_deinit(struct kv_buffer *buffer);

/*
 * Make room for one more after the N ITEMS of SIZE bytes, of which *ROOM fit now. Returns
 * ITEMS or a larger copy in ARENA; NULL: no memory.
 */
void *kv_array_grow(struct cell_arena *arena, void *items, size_t n, size_t *room,
		    size_t size);
