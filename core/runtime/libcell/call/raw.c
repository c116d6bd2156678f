#include <cell/internal/raw.h>

#include <string.h>

static size_t raw_bound(const void *message)
{
	return ((const struct cell_raw *)message)->len;
}

static uint8_t *raw_encode(const void *message, uint8_t *out)
{
	const struct cell_raw *raw = message;

	if (raw->len)
		memcpy(out, raw->bytes, raw->len);
	return out + raw->len;
}

static size_t raw_bound_around(const void *message)
{
	size_t len = ((const struct cell_raw *)message)->len;

	return len < CELL_CHUNK_MIN ? len : 0;
}

static uint8_t *raw_encode_around(const void *message, uint8_t *out, struct cell_chunks *pieces)
{
	const struct cell_raw *raw = message;

	if (raw->len < CELL_CHUNK_MIN)
		return raw_encode(message, out);
	pieces->items[pieces->n++] = (struct cell_chunk){
		.at = out, .bytes = raw->bytes, .len = raw->len };
	return out;
}

static int raw_decode(void *message, const uint8_t *bytes, size_t len, unsigned flags,
		      struct cell_arena *arena, struct cell_error *err)
{
	(void)flags;
	(void)arena;
	(void)err;
	*(struct cell_raw *)message = (struct cell_raw){ .bytes = bytes, .len = len };
	return 0;
}

const struct cell_message_type cell_raw_type = {
	.name = "bytes", .size = sizeof(struct cell_raw),
	.bound = raw_bound, .encode = raw_encode, .decode = raw_decode,
	.bound_around = raw_bound_around, .encode_around = raw_encode_around,
};
