/*
 * Who sends one request. The door only finds the user. The route's cell checks the guard, so
 * it is the one that knows the roles.
 */
#pragma once

#include "passes.h"

#include <cell/codec.h>
#include <cell/context.h>

struct route;

struct visitor {
	struct passes *passes;
	struct exchange *exchange;
	const struct route *route;
	struct cell_metadata *metadata; /* gets that of the reply */
	const char *protocol;           /* the subprotocol of its WebSocket; or NULL */

	struct credential credential;
	struct cell_ticket *ticket; /* or NULL */
	struct pass_stream stream;
	/* The door's own refusal or end of the call, and its text for the client; or 0. */
	int code;
	const char *why;
	bool may_reconnect; /* the stream's ticket has ended, but not its credential */
};

/*
 * Check the request's origin, trade its credential, and take that out of the headers. Those
 * are in HEAD, which is the visitor's exchange or a copy of it. CALL is the request's task.
 * May wait. Returns 0, or the visitor's code.
 */
int visitor_admit_head(struct visitor *visitor, struct cell_call *call, struct exchange *head);

static inline int visitor_admit(struct visitor *visitor, struct cell_call *call)
{
	return visitor_admit_head(visitor, call, visitor->exchange);
}

void visitor_deinit(struct visitor *visitor);

/* CALL with the visitor's ticket and metadata. */
struct cell_call *visitor_call(const struct visitor *visitor, struct cell_call *call);

/* Whether a stream has failed with R before its handler, and the visitor has a new ticket. */
bool visitor_has_renewed(struct visitor *visitor, struct cell_call *call, int r);

/* As route_invoke(), with the ticket. If a guard refuses that, this trades again, once. */
int visitor_invoke(struct visitor *visitor, struct cell_call *call, struct cell_bytes request,
		   struct cell_bytes *ret_reply);

/* As route_stream(), with the ticket. */
struct cell_stream *visitor_stream(struct visitor *visitor, struct cell_call *call,
				   struct cell_bytes request);

/*
 * The status for the client, after its call has failed with R. If a stream has ended with its
 * ticket, this waits to learn whether the credential is still good, and sets the code.
 */
int visitor_verdict(struct visitor *visitor, struct cell_call *call, int r);

/* The header WWW-Authenticate of a 401; NULL if the route takes no credential of ours. */
const char *visitor_challenge(const struct visitor *visitor);

/* The text for the client after passes_ticket() has failed with R. */
const char *visitor_refusal_text(int r);
