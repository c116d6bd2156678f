#include "envelope.h"

#include <cell/internal/json/text.h>
#include <endian.h>
#define ZLIB_CONST
#include <zlib.h>

/* This tells zlib to use the format of gzip. */
#define GZIP_WINDOW_BITS (16 + MAX_WBITS)

void inbox_deinit(struct inbox *inbox)
{
	buffer_clear(&inbox->body);
	buffer_clear(&inbox->unpacked);
}

static int memory_check(const struct buffer *buffer, struct cell_error *err)
{
	return buffer->failed || buffers_bytes > BUFFERS_MAX
		       ? cell_fail(err, CELL_UNAVAILABLE, "the server has no memory now")
		       : 0;
}

int inbox_add(struct inbox *inbox, const uint8_t *bytes, size_t len, struct cell_error *err)
{
	if (!inbox->is_base64)
		buffer_add(&inbox->body, bytes, len);
	/* Padding may follow any four characters. */
	for (size_t i = 0; inbox->is_base64 && i < len; i++) {
		uint8_t decoded[6];
		size_t n;

		inbox->quad[inbox->n_quad++] = (char)bytes[i];
		if (inbox->n_quad < sizeof inbox->quad)
			continue;
		inbox->n_quad = 0;
		if (!text_base64_decode(decoded, &n, inbox->quad, sizeof inbox->quad))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the body is not base64");
		buffer_add(&inbox->body, decoded, n);
	}
	return memory_check(&inbox->body, err);
}

static int too_long(const struct inbox *inbox, struct cell_error *err)
{
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "a message may have at most %zu bytes",
			 inbox->message_max);
}

static int gunzip(struct inbox *inbox, struct cell_bytes *message, struct cell_error *err)
{
	z_stream z = { .next_in = message->at, .avail_in = (uInt)message->len };
	struct buffer *plain = &inbox->unpacked;
	int r = inflateInit2(&z, GZIP_WINDOW_BITS);

	while (r == Z_OK && !plain->failed && buffer_len(plain) <= inbox->message_max) {
		uint8_t piece[4096];

		z.next_out = piece;
		z.avail_out = sizeof piece;
		r = inflate(&z, Z_NO_FLUSH);
		buffer_add(plain, piece, sizeof piece - z.avail_out);
		/* Another member may follow. */
		if (r == Z_STREAM_END && z.avail_in)
			r = inflateReset(&z);
	}
	(void)inflateEnd(&z);
	plain->failed |= r == Z_MEM_ERROR;
	if (memory_check(plain, err) < 0)
		return CELL_UNAVAILABLE;
	if (buffer_len(plain) > inbox->message_max)
		return too_long(inbox, err);
	if (r != Z_STREAM_END)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a message is not valid gzip");
	*message = (struct cell_bytes){ buffer_len(plain), buffer_front(plain) };
	return 0;
}

/* The protocols choose this status. */
static int not_single(const char *has, struct cell_error *err)
{
	return cell_fail(err, CELL_UNIMPLEMENTED,
			 "the method takes one message, but the request has %s", has);
}

/* As inbox_take(), once the last message is gone. */
static int message_find(struct inbox *inbox, struct cell_bytes *ret_message,
			struct cell_error *err)
{
	const size_t head = inbox->is_bare ? 0 : ENVELOPE_HEAD_BYTES;
	const size_t have = buffer_len(&inbox->body);
	const uint8_t *at = have ? buffer_front(&inbox->body) : (const uint8_t *)"";
	unsigned flags = inbox->is_bare && inbox->has_gzip ? ENVELOPE_GZIP : 0;
	size_t len = inbox->is_bare ? have : 0;

	if (head && have >= head) {
		uint32_t wire;

		memcpy(&wire, at + 1, sizeof wire);
		len = be32toh(wire);
		flags = at[0];
	}
	if (flags == ENVELOPE_GZIP && !inbox->has_gzip)
		return cell_fail(err, CELL_INTERNAL,
				 "a message is compressed, but no header names gzip");
	if (flags > ENVELOPE_GZIP)
		return cell_fail(err, CELL_INTERNAL, "a message has the flags 0x%02x", flags);
	if (len > inbox->message_max)
		return too_long(inbox, err);
	if (inbox->is_single && have > head + len)
		return not_single("more", err);
	if (!inbox->has_ended && (inbox->is_single || have < head + len))
		return INBOX_WAIT;
	if (inbox->has_ended && (inbox->n_quad || (have && have < head + len)))
		return cell_fail(err, CELL_INTERNAL, "the body ends inside a message");
	if (have < head)
		return inbox->is_single ? not_single("none", err) : INBOX_END;
	inbox->taken = head + len;
	*ret_message = (struct cell_bytes){ len, at + head };
	return flags && len ? gunzip(inbox, ret_message, err) : 0;
}

int inbox_take(struct inbox *inbox, struct cell_bytes *ret_message, struct cell_error *err)
{
	buffer_drop(&inbox->body, inbox->taken);
	buffer_clear(&inbox->unpacked);
	inbox->taken = 0;
	return message_find(inbox, ret_message, err);
}

struct cell_bytes envelope_gzip(struct cell_bytes message, struct cell_arena *arena)
{
	z_stream z = { .next_in = message.at, .avail_in = (uInt)message.len };
	uint8_t *packed;

	/* The quickest level: all other requests wait meanwhile. */
	if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS, 8,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		return (struct cell_bytes){ 0 };
	z.avail_out = (uInt)deflateBound(&z, message.len);
	z.next_out = packed = cell_arena_alloc(arena, z.avail_out);
	if (packed && deflate(&z, Z_FINISH) != Z_STREAM_END)
		packed = NULL;
	(void)deflateEnd(&z);
	return (struct cell_bytes){ z.total_out, packed };
}

struct cell_bytes envelope_make(struct cell_bytes message, unsigned flags, bool as_base64,
				struct cell_arena *arena)
{
	const size_t len = ENVELOPE_HEAD_BYTES + message.len;
	const size_t text_size = as_base64 ? TEXT_BASE64_SIZE(len) : 0;
	uint8_t *bytes = cell_arena_alloc(arena, len + text_size);

	if (!bytes)
		return (struct cell_bytes){ 0 };
	bytes[0] = (uint8_t)flags;
	memcpy(bytes + 1, &(uint32_t){ htobe32((uint32_t)message.len) }, sizeof(uint32_t));
	if (message.len)
		memcpy(bytes + ENVELOPE_HEAD_BYTES, message.at, message.len);
	if (!as_base64)
		return (struct cell_bytes){ len, bytes };
	text_base64_encode((char *)bytes + len, bytes, len);
	return (struct cell_bytes){ text_size - 1, bytes + len };
}
