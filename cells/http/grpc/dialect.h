/* How a request says which protocol it speaks, and what it asks of it. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum protocol {
	PROTOCOL_GRPC,
	PROTOCOL_WEB,
	PROTOCOL_CONNECT_STREAM,
	PROTOCOL_CONNECT_UNARY
};

struct dialect {
	const char *content_type;
	enum protocol protocol;
	bool is_json;
	bool is_base64; /* the whole body is */
};

/* The dialect of a CONTENT_TYPE, which may be NULL and may have parameters; or NULL. */
const struct dialect *dialect_find(const char *content_type);

/* The headers whose names differ, by protocol. */
extern const struct protocol_headers {
	const char *timeout, *encoding, *accept_encoding;
} protocol_headers[];

/* Read the TEXT of a timeout header, rounded up. False if it is malformed. */
bool dialect_timeout(enum protocol protocol, const char *text, uint64_t *ret_ms);
