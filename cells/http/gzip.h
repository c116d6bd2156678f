/* Compresses the bodies of replies, on the thread of the event loop. */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <cell/internal/strbuf.h>

/* A smaller body fits into one packet anyway. */
#define GZIP_MIN_BYTES 1024

/* One body. Zero it first. It owns no memory, so a slow client costs none. */
struct gzip {
	uint64_t len;
	uint32_t crc;
	bool has_begun;
};

/* Whether a body of this Content-Type is worth compressing. */
bool gzip_suits(const char *type);

/*
 * Compress the next PIECE of the body, and append it to OUT. The client can read all of it at
 * once. Waits now and then, so that other requests run. Returns 0, -ENOMEM, or CALL's end.
 */
int gzip_add(struct gzip *gzip, struct cell_call *call, struct strbuf *out,
	     struct cell_bytes piece, bool is_last);
