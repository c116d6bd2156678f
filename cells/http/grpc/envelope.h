/*
 * Messages in a body. All three protocols put each into an envelope: a byte of flags, and the
 * length in four. Only Connect's unary calls have a bare message. Pure.
 */
#pragma once

#include <cell/internal/http/buffer.h>

#include <cell/arena.h>
#include <cell/codec.h>
#include <cell/error.h>

#define ENVELOPE_HEAD_BYTES 5

enum envelope_flag { ENVELOPE_GZIP = 1, ENVELOPE_CONNECT_END = 2, ENVELOPE_WEB_END = 0x80 };

/* A request's body as it arrives. The caller sets the first group, and zeroes the rest. */
struct inbox {
	size_t message_max; /* in bytes, packed and unpacked */
	bool is_single;     /* the body must have exactly one message */
	bool is_bare, is_base64, has_gzip;

	bool has_ended;
	struct buffer body, unpacked;
	size_t taken; /* of `body` */
	char quad[4]; /* of base64, not yet complete */
	size_t n_quad;
};

void inbox_deinit(struct inbox *inbox);

/* The next LEN BYTES of the body. Add more only after INBOX_WAIT. Returns 0 or a status. */
int inbox_add(struct inbox *inbox, const uint8_t *bytes, size_t len, struct cell_error *err);

enum { INBOX_WAIT = 1, INBOX_END };

/*
 * The next message, which lasts until the next take. A single one is taken once, after the
 * body has ended. Returns 0, one of the outcomes above, or a status.
 */
int inbox_take(struct inbox *inbox, struct cell_bytes *ret_message, struct cell_error *err);

/* MESSAGE in gzip, in ARENA. `at` is NULL without memory. */
struct cell_bytes envelope_gzip(struct cell_bytes message, struct cell_arena *arena);

/* MESSAGE in an envelope with FLAGS, in ARENA. `at` is NULL without memory. */
struct cell_bytes envelope_make(struct cell_bytes message, unsigned flags, bool as_base64,
				struct cell_arena *arena);
