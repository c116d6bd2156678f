/*
 * The rules that the cell `http` and cell-host share for proto/http_port.proto: which prefix
 * has a path, and how headers are packed. Pure.
 */
#pragma once

#include <cell/codec.h>
#include <cell/internal/http/buffer.h>
#include <cell/internal/http/exchange.h>

/* The number of the option in that file. */
enum { MARK_PORT = 211029 };

/* Whether a request with METHOD changes nothing, and so may be sent twice. */
static inline bool port_method_is_safe(const char *method)
{
	return strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0 ||
	       strcmp(method, "OPTIONS") == 0;
}

/* ---- paths: each is raw, and ends at a '?' or a NUL ---- */

/* Whether PATH, decoded, is PREFIX or lies below it. PREFIX is "/", or ends without a '/'. */
bool port_prefix_has(const char *prefix, const char *path);

/* The same, and also as lenient servers see it: in any case, and with a suffix like ".json".
 */
bool port_guard_has(const char *prefix, const char *path);

/* Whether some server could take a part of PATH for "..", and so leave a prefix. */
bool port_path_climbs(const char *path);

/* Why two servers could decode or normalise PATH differently, such as "%2F"; or NULL. */
const char *port_path_ambiguity(const char *path);

/* ---- headers and trailers ---- */

static inline void port_header_add(struct buffer *headers, const char *name,
				   const char *value)
{
	buffer_add(headers, name, strlen(name) + 1);
	buffer_add(headers, value, strlen(value) + 1);
}

/* Take the next one off the front of REST. False if there is none, or it is cut short. */
bool port_header_next(struct cell_bytes *rest, struct exchange_header *ret_header);

static inline struct cell_bytes port_bytes_of(const struct buffer *buffer)
{
	return (struct cell_bytes){ .at = buffer_front(buffer), .len = buffer_len(buffer) };
}
