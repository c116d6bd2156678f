#include "messages.h"

#include <cell/codec.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void *zeros_new(struct cell_call *call, size_t size_bytes)
{
	void *memory = cell_arena_alloc(cell_arena(call), size_bytes + 1);

	cell_assert(memory);
	return memset(memory, 0, size_bytes);
}

static struct cell_bytes encode(struct cell_call *call, const struct cell_message_type *type,
				const void *message)
{
	uint8_t *at = zeros_new(call, type->bound(message));

	return (struct cell_bytes){ .at = at, .len = (size_t)(type->encode(message, at) - at) };
}

static void decode(struct cell_call *call, const struct cell_message_type *type,
		   struct cell_bytes bytes, void *ret_message)
{
	int r = type->decode(ret_message, bytes.at, bytes.len, CELL_DECODE_BYTES_STAY,
			     cell_arena(call), NULL);

	cell_assert(r == 0);
}

void message_copy(struct cell_call *call, const struct cell_message_type *type, const void *message,
		  void *ret_copy)
{
	decode(call, type, encode(call, type, message), ret_copy);
}

bool message_read(struct cell_call *call, const struct cell_message_type *type, void *ret_message)
{
	uint32_t len;
	uint8_t *at;

	/* The driver sends one message at a time, so none hides in stdin's buffer. */
	if (cell_wait_readable(call, STDIN_FILENO) < 0 || fread(&len, sizeof len, 1, stdin) != 1)
		return false;
	len = cell_little32(len);
	at = zeros_new(call, len);
	if (fread(at, 1, len, stdin) != len)
		abort();
	decode(call, type, (struct cell_bytes){ .at = at, .len = len }, ret_message);
	return true;
}

void message_write(struct cell_call *call, const struct cell_message_type *type,
		   const void *message)
{
	struct cell_bytes bytes = encode(call, type, message);
	uint32_t len = cell_little32((uint32_t)bytes.len);

	if (fwrite(&len, sizeof len, 1, stdout) != 1 ||
	    fwrite(bytes.at, 1, bytes.len, stdout) != bytes.len || fflush(stdout) != 0)
		abort();
}
