/*
 * The head of a request, as the program gets it. Any cell with the right to call can send a
 * request, so this trusts nothing in it. Pure.
 */
#pragma once

#include "codec.h"

#include <cell/arena.h>

struct http_port_piece;

/*
 * Check the FIRST piece of a request. HEADERS gets those that pass, and the forwarding
 * headers; the caller may add more, and then sets those of *RET_HEAD. Its texts are in FIRST
 * and ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM.
 */
int head_read(struct codec_head *ret_head, struct buffer *headers,
	      const struct http_port_piece *first, struct cell_arena *arena,
	      struct cell_error *err);

/* Add those of the headers or trailers FIELDS to OUT that a client may send. The same errors.
 */
int head_copy_fields(struct buffer *out, struct cell_bytes fields, struct cell_error *err);

/* Add a header of ours. In VALUE, a '%' and all but printable ASCII become %XX. */
void head_add_escaped(struct buffer *headers, const char *name, const char *value);
