/*
 * One call from outside, the same in all three protocols: open it, take and send messages,
 * and end it. Messages are protobuf here. Failures are statuses, with their text in the call.
 */
#pragma once

#include "dialect.h"
#include "envelope.h"

#include <cell/context.h>

struct exchange;
struct schema_method;

struct flow {
	struct cell_call *call; /* with the client's deadline */
	struct exchange *exchange;
	const struct schema_method *method;
	const struct dialect *dialect;
	struct cell_metadata metadata; /* of the reply */
	struct inbox inbox;
	struct cell_arena scratch;    /* for one item of a stream */
	struct cell_bytes bare_reply; /* waits for the end, whose trailers go before it */
	bool may_gzip, is_bare_gzip;
};

/* This function serves a call. It may set the flow's metadata. */
typedef int flow_fn(struct flow *flow, const void *userdata);

/*
 * Check the request, run FN, and end the reply with FN's status. METHOD is NULL if there is
 * none; then FN can only fail.
 */
void flow_run(struct cell_call *call, struct exchange *exchange,
	      const struct schema_method *method, flow_fn *fn, const void *userdata);

/*
 * The next message. It lasts until the next take or send. Also returns INBOX_END, and if it
 * may not wait, INBOX_WAIT. If the client does not stream, call it once.
 */
int flow_take(struct flow *flow, bool may_wait, struct cell_bytes *ret_message);

/* Send the headers of a stream's reply, unless they have left. */
int flow_begin(struct flow *flow);

/* May wait. If the server does not stream, MESSAGE must live in the call. */
int flow_send(struct flow *flow, struct cell_bytes message);
