#include "envelope.h"

#include "../../../core/libcell-json/text.h"

#include <cell/internal/memory.h>
#include <endian.h>
#define ZLIB_CONST
#include <zlib.h>

/* What tells zlib to use the format of gzip. */
#define GZIP_WINDOW_BITS (16 + MAX_WBITS)

int inbox_add(struct inbox *inbox, const uint8_t *bytes, size_t len, struct cell_error *err)
{
	struct strbuf *body = &inbox->body;

	if (inbox->taken) {
		body->len -= inbox->taken;
		memmove(body->text, body->text + inbox->taken, body->len);
		inbox->taken = 0;
	}
	if (!inbox->is_base64)
		strbuf_add(body, (const char *)bytes, len);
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
		strbuf_add(body, (const char *)decoded, n);
	}
	return body->failed ? no_memory(err, "a request") : 0;
}

static int too_long(const struct inbox *inbox, struct cell_error *err)
{
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "a message may have at most %zu bytes",
			 inbox->message_max);
}

static int gunzip(const struct inbox *inbox, struct cell_bytes *message,
		  struct cell_arena *arena, struct cell_error *err)
{
	z_stream z = { .next_in = message->at, .avail_in = (uInt)message->len };
	struct strbuf plain = strbuf_new(arena);
	int r = inflateInit2(&z, GZIP_WINDOW_BITS);

	while (r == Z_OK && !plain.failed && plain.len <= inbox->message_max) {
		char piece[4096];

		z.next_out = (Bytef *)piece;
		z.avail_out = sizeof piece;
		r = inflate(&z, Z_NO_FLUSH);
		strbuf_add(&plain, piece, sizeof piece - z.avail_out);
		/* Another member may follow. */
		if (r == Z_STREAM_END && z.avail_in)
			r = inflateReset(&z);
	}
	(void)inflateEnd(&z);
	if (plain.failed || r == Z_MEM_ERROR)
		return no_memory(err, "a request");
	if (plain.len > inbox->message_max)
		return too_long(inbox, err);
	if (r != Z_STREAM_END)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a message is not valid gzip");
	*message = (struct cell_bytes){ plain.len, (const uint8_t *)plain.text };
	return 0;
}

/* The protocols choose this status. */
static int not_single(const char *has, struct cell_error *err)
{
	return cell_fail(err, CELL_UNIMPLEMENTED,
			 "the method takes one message, but the request has %s", has);
}

int inbox_take(struct inbox *inbox, struct cell_arena *arena, struct cell_bytes *ret_message,
	       struct cell_error *err)
{
	const size_t head = inbox->is_bare ? 0 : ENVELOPE_HEAD_BYTES;
	const size_t have = inbox->body.len - inbox->taken;
	const uint8_t *at = (const uint8_t *)(have ? inbox->body.text + inbox->taken : "");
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
	inbox->taken += head + len;
	*ret_message = (struct cell_bytes){ len, at + head };
	return flags && len ? gunzip(inbox, ret_message, arena, err) : 0;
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
