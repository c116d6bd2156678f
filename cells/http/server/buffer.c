#include "buffer.h"

#include <stdlib.h>

/* Enough for most requests and replies, and small enough for malloc's quickest path. */
#define SIZE_MIN 1024

size_t buffers_bytes;

uint8_t *buffer_room(struct buffer *buffer, size_t len)
{
	size_t used = buffer_len(buffer), size;
	uint8_t *bytes;

	if (buffer->failed)
		return NULL;
	if (buffer->bytes && len <= buffer->size - buffer->end)
		return buffer->bytes + buffer->end;
	if (buffer->start)
		memmove(buffer->bytes, buffer->bytes + buffer->start, used);
	buffer->start = 0;
	buffer->end = used;
	/* Half as much again stays free, so that no byte is moved often. */
	size = used + used / 2 + len;
	size = size > SIZE_MIN ? size : SIZE_MIN;
	if (size > buffer->size) {
		bytes = realloc(buffer->bytes, size);
		buffer->failed = !bytes;
		if (!bytes)
			return NULL;
		buffers_bytes += size - buffer->size;
		buffer->bytes = bytes;
		buffer->size = size;
	}
	return buffer->bytes + used;
}

void buffer_add(struct buffer *buffer, const void *bytes, size_t len)
{
	uint8_t *room = len ? buffer_room(buffer, len) : NULL;

	if (room) {
		memcpy(room, bytes, len);
		buffer->end += len;
	}
}

void buffer_drop(struct buffer *buffer, size_t len)
{
	buffer->start += len;
	if (buffer->start == buffer->end)
		buffer_clear(buffer);
}

void buffer_clear(struct buffer *buffer)
{
	if (!buffer->bytes)
		return;
	buffers_bytes -= buffer->size;
	free(buffer->bytes);
	*buffer = (struct buffer){ .failed = buffer->failed };
}
