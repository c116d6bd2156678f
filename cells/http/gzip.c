/*
 * The state of zlib takes 256 KiB, which is too much for each of 4,000 requests. So all share
 * one. Each slice of a body becomes blocks of deflate that refer to no earlier slice, and
 * this file puts the header and trailer of RFC 1952 around them.
 */
#include "gzip.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <endian.h>
#include <strings.h>
#define ZLIB_CONST
#include <zlib.h>

/* This takes a millisecond or two. */
#define SLICE_BYTES  (128u * 1024)
#define MEMORY_LEVEL 8

bool gzip_suits(const char *type)
{
	static const char *const endings[] = { "json", "xml", "/javascript", "/wasm" };
	const size_t len = strcspn(type, "; \t");

	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		const size_t n = strlen(endings[i]);

		if (len >= n && strncasecmp(type + len - n, endings[i], n) == 0)
			return true;
	}
	/* Proxies hold compressed events back. */
	return strncasecmp(type, "text/", 5) == 0 && !strcasestr(type, "event-stream");
}

/* False without memory. */
static bool slice_add(struct strbuf *out, const uint8_t *bytes, size_t len, bool is_last)
{
	static uint8_t room[16 * 1024];
	static z_stream z;

	if (!z.state && deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL,
				     Z_DEFAULT_STRATEGY) != Z_OK)
		return false;
	(void)deflateReset(&z);
	z.next_in = bytes;
	z.avail_in = (uInt)len;
	do {
		z.next_out = room;
		z.avail_out = sizeof room;
		(void)deflate(&z, is_last ? Z_FINISH : Z_SYNC_FLUSH);
		strbuf_add(out, (const char *)room, sizeof room - z.avail_out);
	} while (z.avail_out == 0);
	return !out->failed;
}

static bool trailer_add(const struct gzip *gzip, struct strbuf *out)
{
	const uint32_t trailer[] = { htole32(gzip->crc), htole32((uint32_t)gzip->len) };

	strbuf_add(out, (const char *)trailer, sizeof trailer);
	return !out->failed;
}

int gzip_add(struct gzip *gzip, struct cell_call *call, struct strbuf *out,
	     struct cell_bytes piece, bool is_last)
{
	static const uint8_t header[10] = { 0x1f, 0x8b, Z_DEFLATED, [9] = 3 /* Unix */ };

	if (!gzip->has_begun)
		strbuf_add(out, (const char *)header, sizeof header);
	gzip->has_begun = true;
	do {
		const size_t room = SLICE_BYTES - gzip->len % SLICE_BYTES;
		const size_t len = piece.len < room ? piece.len : room;
		int r = gzip->len && room == SLICE_BYTES ? cell_sleep_ms(call, 0) : 0;

		if (r < 0)
			return r;
		if (!slice_add(out, piece.at, len, is_last && len == piece.len))
			return no_memory(cell_error_slot(call), "a compressed reply");
		if (!len)
			break;
		gzip->crc = (uint32_t)crc32(gzip->crc, piece.at, (uInt)len);
		gzip->len += len;
		piece.at += len;
		piece.len -= len;
	} while (piece.len);
	if (is_last && !trailer_add(gzip, out))
		return no_memory(cell_error_slot(call), "a compressed reply");
	return 0;
}
