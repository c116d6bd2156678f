/* A queue of bytes on the heap. A zeroed one is empty. A failure sticks. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct buffer {
	uint8_t *bytes;
	size_t start, end, size;
	bool failed; /* bytes are missing, for lack of memory */
};

/* The sizes of all buffers together. */
extern size_t buffers_bytes;
#define BUFFERS_MAX (256u << 20) /* beyond that, requests get 503 */

uint8_t *buffer_grow(struct buffer *buffer, size_t len);
/* Remove LEN bytes from the front. An empty buffer holds no memory. */
void buffer_drop(struct buffer *buffer, size_t len);
void buffer_clear(struct buffer *buffer);

/* Room for LEN bytes at the end, or NULL. The caller adds what it has used to END. */
static inline uint8_t *buffer_room(struct buffer *buffer, size_t len)
{
	return len < buffer->size - buffer->end ? buffer->bytes + buffer->end
						: buffer_grow(buffer, len);
}

static inline void buffer_add(struct buffer *buffer, const void *bytes, size_t len)
{
	uint8_t *room = len ? buffer_room(buffer, len) : NULL;

	if (room) {
		memcpy(room, bytes, len);
		buffer->end += len;
	}
}

static inline size_t buffer_len(const struct buffer *buffer)
{
	return buffer->end - buffer->start;
}

static inline uint8_t *buffer_front(const struct buffer *buffer)
{
	return buffer->bytes ? buffer->bytes + buffer->start : NULL;
}
