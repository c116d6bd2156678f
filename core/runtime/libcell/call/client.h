/*
 * The client's side of a connection: calls that were made on it and whose end has not come.
 */
#pragma once

#include "callstate.h"

/* A call we made and whose end has not come. */
struct pending {
	struct connection *conn; /* NULL: not sent, or ended */
	uint64_t id;
	struct call_root *root;
	struct list in_root;     /* futures and streams, which end with their call */
	const struct cell_method *method;
	const struct cell_message_type *in; /* the method's, or cell_raw_type: encoded already */
	struct cell_stream *stream; /* takes items; NULL for unary calls */
	struct waiter *waiter;
	void (*on_ready)(void *);
	void *userdata;
	uint64_t deadline_ns;
	uint64_t timeout_ns;     /* left when it was sent; 0 = none */
	uint64_t timed_at_ns;    /* when that was, by clock_fast_ns(); 0 = it is not timed */
	uint64_t sent_end;       /* ring position behind the request; UINT64_MAX: it waits */
	struct assembly assembly;
	struct cell_payload *payload; /* the reply by reference */
	uint8_t *body;           /* the reply, in the call's arena, one spare byte behind */
	size_t len;
	struct parts *parts;     /* outcome.h: what came in context frames; NULL = nothing */
	int status;              /* once done */
	uint64_t failed_at_ns;   /* by clock_coarse_ns(), if status is not 0 */
	bool done;
	bool was_lost;           /* it ended because its connection did */
	bool lends;              /* the request's memory is ours until it ends: see connection_send() */
	bool must_retry;         /* the server never took it */
	bool was_cut;            /* it was in flight at the last goaway of a drain */
	bool is_idempotent;
	const char *error_text;  /* once done, if status is not 0; in the call's arena */
	int fds[SOCK_FDS_MAX];   /* control replies */
	size_t n_fds;
	struct detour *detour; /* outgoing.c makes the call; only valid if IN is NULL */
};

/* All but what pending_start() sets, and the body and text that its end brings. */
static inline void pending_init(struct pending *pending, const struct cell_method *method,
				struct cell_payload *payload, bool lends)
{
	pending->lends = lends;
	pending->method = method;
	pending->in = method->in;
	pending->conn = NULL;
	pending->in_root = (struct list){ 0 };
	pending->stream = NULL;
	pending->waiter = NULL;
	pending->on_ready = NULL;
	pending->assembly = (struct assembly){ 0 };
	pending->payload = payload;
	pending->status = 0;
	pending->done = pending->was_lost = pending->must_retry = pending->was_cut = false;
	pending->error_text = NULL;
	pending->parts = NULL;
	pending->n_fds = 0;
}

/*
 * Send a request of PENDING's method on CONN and note PENDING for its end. Returns 0 or why
 * nothing was sent. A call with context may wait for the server's hello.
 */
int pending_start(struct pending *pending, struct cell_call *call, struct connection *conn,
		  const void *in, struct deadline deadline);
/* The same with METADATA in place of the call's own. It never waits. */
int pending_start_with(struct pending *pending, struct cell_call *call, struct connection *conn,
		       const void *in, struct deadline deadline,
		       const struct frame_metadata *metadata);
/* Wait for its end. 0 when done (see its status), or why waiting stopped: then it is cancelled. */
int pending_wait(struct pending *pending);
/* End PENDING, which has no connection. TEXT is copied. */
void pending_end(struct pending *pending, int status, const char *text);
/* Stop caring: the late reply will be dropped. SAY: tell the server. */
void pending_drop(struct pending *pending, bool say);

/* One call from its request to its reply, on CONN and without retries: for control requests. */
int connection_invoke(struct connection *conn, struct cell_call *call,
		      const struct cell_method *method, const void *in, void *out,
		      uint64_t deadline_ns, int *fds, size_t *n_fds);

/* A call without an answer. TIMEOUT_NS: what is left for it; 0 = it has no deadline. */
int client_post(struct connection *conn, struct cell_call *call, const struct cell_method *method,
		const void *in, uint64_t timeout_ns);

/* --- for connection.c ---------------------------------------------------------------- */

/* A frame of a call we made. Returns 0 or -EPROTO. */
int client_frame(struct connection *conn, const struct frame *frame, const uint8_t *body,
		 struct cell_error *err);
/* The connection broke. */
void client_broken(struct connection *conn, int code, const char *text);
/* The request CALL_ID has left, all of it. */
void client_sent(struct connection *conn, uint64_t call_id);
/* A higher id for a request of which nothing has left; who waits for it knows. */
uint64_t client_renumber(struct connection *conn, uint64_t call_id);
