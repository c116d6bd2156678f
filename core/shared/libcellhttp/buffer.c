#include <cell/internal/http/buffer.h>

#include <stdlib.h>

/* Enough for most requests and replies. */
#define SIZE_MIN 1024

size_t buffers_bytes;

/* Blocks of that size. A batch needs more than malloc keeps at hand. */
static uint8_t *spares[512];
static size_t n_spares;

uint8_t *buffer_grow(struct buffer *buffer, size_t len)
{
	size_t used = buffer_len(buffer), size;
	uint8_t *bytes;

	if (buffer->failed)
		return NULL;
	if (buffer->start)
		memmove(buffer->bytes, buffer->bytes + buffer->start, used);
	buffer->start = 0;
	buffer->end = used;
	/* Half as much again stays free, so that no byte is moved often. */
	size = used + used / 2 + len;
	size = size > SIZE_MIN ? size : SIZE_MIN;
	if (size > buffer->size) {
		bytes = size == SIZE_MIN && n_spares ? spares[--n_spares]
						     : realloc(buffer->bytes, size);
		buffer->failed = !bytes;
		if (!bytes)
			return NULL;
		buffers_bytes += size - buffer->size;
		buffer->bytes = bytes;
		buffer->size = size;
	}
	return buffer->bytes + used;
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
	if (buffer->size == SIZE_MIN && n_spares < sizeof spares / sizeof *spares)
		spares[n_spares++] = buffer->bytes;
	else
		free(buffer->bytes);
	*buffer = (struct buffer){ .failed = buffer->failed };
}
