/*
 * The key and values that a call sends. outcome.h has the way back.
 */
#pragma once

#include "callstate.h"

#include <cell/context.h>

/* In the call's arena. It never changes, so derived calls and repeated futures share it. */
struct call_context {
	struct cell_entries values;
	struct cell_bytes encoded; /* the values */
	struct cell_bytes key;
	struct cell_metadata *metadata; /* cell_with_metadata(); NULL = nobody asked */
	const struct cell_error *fault; /* a bad argument, for the stubs to report */
};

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
