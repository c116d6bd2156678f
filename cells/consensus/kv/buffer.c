#include "buffer.h"

#include <cell/internal/array.h>
#include <stdlib.h>
#include <string.h>

bool kv_buffer_add(struct kv_buffer *buffer, const void *bytes, size_t len)
{
	size_t used = buffer->used + len;

	if (!array_reserve(buffer->bytes, buffer->room, used))
		return false;
	if (len)
		memcpy(buffer->bytes + buffer->used, bytes, len);
	buffer->used = used;
	return true;
}

void kv_buffer_deinit(struct kv_buffer *buffer)
{
	free(buffer->bytes);
	*buffer = (struct kv_buffer){ 0 };
}

void *kv_array_grow(struct cell_arena *arena, void *items, size_t n, size_t *room,
		    size_t size)
{
	size_t more = n ? 2 * n : 2;
	void *grown;

	if (n < *room)
		return items;
	grown = cell_arena_alloc(arena, more * size);
	if (!grown)
		return NULL;
	if (n)
		memcpy(grown, items, n * size);
	*room = more;
	return grown;
}
