/*
 * The context that travels with a call besides its messages (cell_context(3)).
 *
 * A request has an idempotency key and named values. A reply has headers and trailers. An
 * error has details and a long text. All of this works for every kind of call. A peer that is
 * too old gets only the trace and the key. Another mesh gets only the trace.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The most bytes of one list, and of an error's text. An entry takes name + value + 3. */
#define CELL_CONTEXT_MAX_BYTES 16384
#define CELL_KEY_MAX_BYTES     64

/*
 * A name has 1 to 255 of a-z, 0-9, '-', '_' and '.'. A value is any LEN bytes. libcell puts a
 * NUL after each value that it gives out.
 */
struct cell_entry {
	const char *name;
	const char *value;
	size_t len;
};

/* A list keeps its order, and a name may repeat. Functions that take a list copy it. */
struct cell_entries {
	const struct cell_entry *items;
	size_t n;
};

/* The first entry with this NAME, or NULL. */
const struct cell_entry *cell_entries_find(struct cell_entries list, const char *name);

/* --- the caller ---------------------------------------------------------------------- */

/*
 * Each cell_with_ function returns the same call with one change, as cell_within_ms() does:
 * it lives in CALL's arena, and shares its error and memory. Never NULL. After a bad
 * argument, its stubs fail with CELL_INVALID_ARGUMENT, or CELL_RESOURCE_EXHAUSTED for too
 * long a list.
 */

/* Its stubs send this idempotency key of 1 to 64 bytes. NULL: none. */
struct cell_call *cell_with_key(struct cell_call *call, const void *key, size_t len);

/* TEXT replaces all its values with this NAME. NULL only removes them. */
struct cell_call *cell_with_value(struct cell_call *call, const char *name, const char *text);

/* VALUES replace all its values. */
struct cell_call *cell_with_values(struct cell_call *call, struct cell_entries values);

struct cell_metadata {
	struct cell_entries headers;  /* sent before the reply or the first item */
	struct cell_entries trailers; /* sent at the end */
};

/*
 * Its stubs fill *METADATA as they return, also with an error. So do cell_invoke_wait() and
 * cell_stream_end(). The lists live in CALL's arena.
 */
struct cell_call *cell_with_metadata(struct cell_call *call, struct cell_metadata *metadata);

/*
 * Wait for the headers of a client's STREAM. The list lives in the call's arena. It is empty
 * if an item or the end comes first, or if the wait fails: cell_stream_end() then says why.
 */
struct cell_entries cell_stream_headers(struct cell_stream *stream);

/* --- the handler --------------------------------------------------------------------- */

/*
 * The values that CALL's stubs send. A handler's call begins with those of its caller, so
 * nested calls pass them on. They do not pass on cell_call_idempotency_key().
 */
struct cell_entries cell_call_values(const struct cell_call *call);

/* The first value with this NAME, or NULL. */
const char *cell_call_value(const struct cell_call *call, const char *name);

/*
 * Change the reply's headers or trailers, as cell_with_value() and cell_with_values() change
 * values. Returns 0, or with a text in CALL: CELL_INVALID_ARGUMENT, CELL_RESOURCE_EXHAUSTED,
 * -ENOMEM, or CELL_FAILED_PRECONDITION if CALL is no handler's or the headers have left.
 */
int cell_set_header(struct cell_call *call, const char *name, const char *text);
int cell_set_headers(struct cell_call *call, struct cell_entries headers);
int cell_set_trailer(struct cell_call *call, const char *name, const char *text);
int cell_set_trailers(struct cell_call *call, struct cell_entries trailers);

/* Send the headers now, even if there are none. Else they leave with the first item or the
 * end. */
int cell_send_headers(struct cell_call *call);

/* --- errors -------------------------------------------------------------------------- */

/*
 * The long text and the details belong to cell_error(CALL), whether cell_refuse() or a stub
 * made it. They stay through cell_wrap(), and go to the caller if the handler returns that
 * error.
 */

/* The text, not cut at 239 bytes. It may have tabs and line ends. Good until the next error.
 */
const char *cell_error_text(struct cell_call *call);

/*
 * Add a detail after cell_refuse(): MESSAGE of TYPE, or its encoded BYTES and the full NAME
 * of its type, such as "google.rpc.BadRequest". Returns 0, CELL_INVALID_ARGUMENT,
 * CELL_RESOURCE_EXHAUSTED, -ENOMEM, or CELL_FAILED_PRECONDITION if there is no error. The
 * call's error stays as it is.
 */
int cell_error_add_detail(struct cell_call *call, const struct cell_message_type *type,
			  const void *message);
int cell_error_add_detail_bytes(struct cell_call *call, const char *name, const void *bytes,
				size_t len);

/* The details, in CALL's arena. Each name is a type's, and each value an encoded message. */
struct cell_entries cell_error_details(struct cell_call *call);

/* Decode the first detail of TYPE into *OUT, in CALL's arena. False if there is no such
 * detail. */
bool cell_error_detail(struct cell_call *call, const struct cell_message_type *type,
		       void *out);

#ifdef __cplusplus
}
#endif
