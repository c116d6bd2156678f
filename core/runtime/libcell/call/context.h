/*
 * The key and values that a call sends. outcome.h has the way back.
 */
#pragma once

#include "callstate.h"

#include <cell/context.h>

typedef int defer_fn(struct cell_call *call, struct cell_ref *ref,
		     const struct cell_method *method, const void *in, void *out);

/* In the call's arena. It never changes, so derived calls and repeated futures share it. */
struct call_context {
	struct cell_entries values;
	struct cell_bytes encoded; /* the values */
	struct cell_bytes key;
	struct cell_metadata *metadata; /* cell_with_metadata(); NULL = nobody asked */
	const struct cell_error *fault; /* a bad argument, for the stubs to report */
	defer_fn *defer;                /* takes the place of a call; or NULL */
};

/* The fault of a call with `defer`, for futures, streams and payloads. */
extern const struct cell_error call_is_deferred;
/* The same call, whose plain and one-way stubs call DEFER. */
struct cell_call *context_defer(struct cell_call *call, defer_fn *defer);

static inline bool call_defers(const struct cell_call *call)
{
	return CELL_UNLIKELY(call->context != NULL) && call->context->defer;
}

static inline bool call_passes_ticket(const struct cell_call *call,
				      const struct connection *conn)
{
	return call->ticket && connection_allows(conn, CELL_CHANNEL_TICKET);
}

/* Whether the requests of CALL on CONN may need a metadata block. */
static inline bool call_has_context(const struct cell_call *call,
				    const struct connection *conn)
{
	return CELL_UNLIKELY(call->root->has_trace || call->context ||
			     call_passes_ticket(call, conn));
}

static inline struct cell_metadata *call_metadata(const struct cell_call *call)
{
	return call->context ? call->context->metadata : NULL;
}

/*
 * The context for the peer of CONN, which the caller has referenced. If that depends on
 * the peer's hello, this waits for it until DEADLINE_NS. Returns 0, or why nothing can be
 * sent.
 */
int context_prepare(struct frame_metadata *ret_metadata, struct cell_call *call,
		    struct connection *conn, bool is_payload, uint64_t deadline_ns);

/* Give a handler's ROOT the encoded VALUES of its caller. Returns 0, -EPROTO or -ENOMEM. */
int context_receive(struct call_root *root, struct cell_bytes values, struct cell_error *err);
