/* A call's values, headers and final status, as HTTP spells them. Pure. */
#pragma once

#include <cell/context.h>
#include <cell/internal/strbuf.h>

struct exchange_header;

/*
 * The values that a request's N HEADERS hold. They point into HEADERS or ARENA. Returns 0,
 * CELL_INVALID_ARGUMENT for bad base64, CELL_RESOURCE_EXHAUSTED, or -ENOMEM.
 */
int metadata_read(const struct exchange_header *headers, size_t n, struct cell_arena *arena,
		  struct cell_entries *ret_values, struct cell_error *err);

/* ENTRY's value as printable ASCII, in ARENA. NULL without memory. */
const char *metadata_text(const struct cell_entry *entry, struct cell_arena *arena);

/* How a call ended. The lists are as libcell gives them. */
struct ending {
	int code;
	const char *text;
	struct cell_entries details, trailers;
};

/* Header lines to send. Each value is printable ASCII. It starts with only its arena set. */
struct lines {
	struct cell_arena *arena;
	struct cell_entry *items;
	size_t n;
	bool failed; /* no memory */
};

/* Add a reply's ENTRIES, each name behind PREFIX. Those of the protocols are left out. */
void lines_add_entries(struct lines *lines, const char *prefix, struct cell_entries entries);

/* Add the trailers of gRPC and gRPC-Web. */
void lines_add_ending(struct lines *lines, const struct ending *ending);

/* Append the last message of a stream of gRPC-Web, or of Connect. */
void ending_put_web(struct strbuf *out, const struct ending *ending);
void ending_put_connect(struct strbuf *out, const struct ending *ending);

/* Append Connect's JSON of a failed call. */
void ending_put_error(struct strbuf *out, const struct ending *ending);

/* The HTTP status that Connect has for CODE. */
unsigned ending_status(int code);
