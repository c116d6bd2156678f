#include "client.h"

#include "../base/clock.h"
#include "context.h"
#include "hooks.h"
#include "outcome.h"
#include "payload.h"
#include "stream.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/lend.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/manifest.h>
#include <cell/internal/raw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* --- calls in flight ----------------------------------------------------------------- */

/*
 * Ids rise and are skipped where their place in the table is taken by a call that is still
 * in flight: so a look-up is one index, and no id is used twice.
 */
static int table_grow(struct connection *conn)
{
	unsigned size = conn->pendings_size ? conn->pendings_size * 2 : 64;
	struct pending **table = calloc(size, sizeof *table);

	if (!table)
		return -ENOMEM;
	for (unsigned i = 0; i < conn->pendings_size; i++)
		if (conn->pendings[i])
			table[conn->pendings[i]->id & (size - 1)] = conn->pendings[i];
	free(conn->pendings);
	conn->pendings = table;
	conn->pendings_size = size;
	return 0;
}

static inline void table_put(struct connection *conn, struct pending *pending)
{
	while (conn->pendings[conn->next_id & (conn->pendings_size - 1)])
		conn->next_id++;
	pending->id = conn->next_id++;
	conn->pendings[pending->id & (conn->pendings_size - 1)] = pending;
}

static inline int pending_insert(struct connection *conn, struct pending *pending)
{
	if (conn->n_pending * 2 >= conn->pendings_size && table_grow(conn) < 0)
		return -ENOMEM;
	pending->conn = conn;
	table_put(conn, pending);
	conn->n_pending++;
	return 0;
}

static inline void pending_remove(struct pending *pending)
{
	struct connection *conn = pending->conn;

	if (!conn)
		return;
	connection_assembly_drop(conn, &pending->assembly);
	if (pending->lends && conn->n_outgoing > 0)
		(void)connection_unsend(conn, pending->id); /* answered before all of it had left */
	conn->pendings[pending->id & (conn->pendings_size - 1)] = NULL;
	conn->n_pending--;
	pending->conn = NULL;
	if (conn->is_going_away && conn->n_pending == 0)
		connection_break(conn, CELL_UNAVAILABLE, "the peer said goaway");
}

static struct pending *pending_find(struct connection *conn, uint64_t id)
{
	struct pending *pending;

	if (!conn->pendings_size)
		return NULL;
	pending = conn->pendings[id & (conn->pendings_size - 1)];
	return pending && pending->id == id ? pending : NULL;
}

/* Where what was sent last ends. */
static inline uint64_t sent_end(const struct connection *conn)
{
	return conn->carrier.kind == CARRIER_RING ? conn->carrier.ring.tx_tail : 0;
}

void client_sent(struct connection *conn, uint64_t call_id)
{
	struct pending *pending = pending_find(conn, call_id);

	if (pending)
		pending->sent_end = sent_end(conn);
}

uint64_t client_renumber(struct connection *conn, uint64_t call_id)
{
	struct pending *pending = pending_find(conn, call_id);

	if (!pending)
		return conn->next_id++; /* one-way: nobody waits */
	conn->pendings[call_id & (conn->pendings_size - 1)] = NULL;
	table_put(conn, pending);
	return pending->id;
}

/* It was answered, or never will be. */
static void count_end(const struct pending *pending, int status)
{
	if (pending->conn)
		transport_end(pending->conn->transport, status,
			      pending->timed_at_ns ? clock_fast_ns() - pending->timed_at_ns : 0);
}

static inline __attribute__((always_inline)) void pending_finish(struct pending *pending,
								 int status, const char *text)
{
	if (pending->done)
		return;
	if (__builtin_expect(status < 0 || pending->timed_at_ns, 0))
		count_end(pending, status);
	pending_remove(pending);
	pending->done = true;
	pending->status = status;
	if (status < 0) {
		pending->failed_at_ns = clock_coarse_ns();
		pending->error_text = cell_arena_strdup(&pending->root->arena, text);
	}
	if (pending->waiter)
		runtime_wake(pending->root->rt, pending->waiter);
	if (pending->stream)
		stream_recv_end(pending->stream);
	if (pending->on_ready)
		pending->on_ready(pending->userdata);
}

void pending_end(struct pending *pending, int status, const char *text)
{
	pending_finish(pending, status, text);
}

void pending_drop(struct pending *pending, bool say)
{
	struct connection *conn = pending->conn;

	list_unlink(&pending->in_root);
	for (size_t i = 0; i < pending->n_fds; i++)
		(void)close(pending->fds[i]);
	pending->n_fds = 0;
	if (!pending->stream) /* a stream reads them later */
		pending_free_parts(pending);
	if (!pending->in && !pending->done)
		outgoing_hook.drop(pending);
	if (!conn)
		return;
	if (connection_unsend(conn, pending->id) && say) {
		struct frame frame = {
			.kind = FRAME_CANCEL, .call_id = pending->id,
			.channel = pending->method->channel,
		};

		(void)connection_send_bytes(conn, &frame, NULL, 0, NULL);
	}
	pending->done = true;
	pending->status = CELL_CANCELLED;
	pending_remove(pending);
}

/* --- requests ------------------------------------------------------------------------ */

static __attribute__((cold)) int refuse_channel(const struct connection *conn,
						uint8_t channel, struct cell_error *err)
{
	char name[CELL_CHANNEL_NAME_MAX];

	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "%s: channel %u is not allowed; add \"%s\" to \"%s = \" under [uses], "
			 "or add that line",
			 conn->peer_cell, channel, cell_channel_name(channel, name),
			 conn->peer_cell);
}

/* Whether METHOD may be called on CONN: 0, or why not. */
static inline int check_method(const struct connection *conn, const struct cell_method *method,
			       struct cell_error *err)
{
	if (!connection_allows(conn, method->channel))
		return refuse_channel(conn, method->channel, err);
	return conn->is_stand_in ? linked_hook.check(conn->rt, method, err) : 0;
}

static inline void request_frame(struct frame *ret_frame, enum frame_kind kind, uint64_t id,
				 const struct cell_method *method, uint64_t timeout_ns)
{
	frame_begin(ret_frame, kind, method->channel,
		    method->flags & CELL_METHOD_IDEMPOTENT ? FRAME_FLAG_IDEMPOTENT : 0, id);
	ret_frame->code = method->hash;
	ret_frame->timeout_ns = timeout_ns;
}

/* A payload has no room for METADATA. So that goes first, as a request of its own. */
static int send_payload(struct pending *pending, struct connection *conn, struct frame *frame,
			const struct frame_metadata *metadata, struct cell_error *err)
{
	struct frame_metadata first = *metadata;
	struct cell_raw raw = { 0 };
	int r;

	if (!conn->takes_context || !frame_metadata_size(metadata))
		return payload_send(conn, pending->payload, frame, err);
	first.payload_follows = conn->theirs.payload_max != 0;
	if (!first.payload_follows)
		raw.bytes = payload_message(pending->payload, &raw.len);
	r = connection_send(conn, frame, &cell_raw_type, &raw, &first, false, err);
	if (r < 0 || !first.payload_follows)
		return r;
	frame_begin(frame, FRAME_REQUEST, frame->channel, 0, pending->id);
	r = payload_send(conn, pending->payload, frame, err);
	if (r < 0)
		pending_drop(pending, true);
	return r;
}

/* Inlined, so that ordinary calls pay nothing for METADATA. */
__attribute__((always_inline)) static inline int
start(struct pending *pending, struct cell_call *call, struct connection *conn, const void *in,
      struct deadline deadline, const struct frame_metadata *metadata)
{
	const struct cell_method *method = pending->method;
	struct cell_error *err = &call->root->error;
	struct frame frame;
	int r;

	pending->root = call->root;
	pending->deadline_ns = deadline.at_ns;
	pending->timeout_ns = deadline.left_ns;
	pending->is_idempotent = method->flags & CELL_METHOD_IDEMPOTENT;
	pending->sent_end = UINT64_MAX;
	if (conn->n_pending >= conn->theirs.calls_max)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%s: %u calls in flight, limit %u", conn->peer_cell,
				   conn->n_pending, conn->theirs.calls_max);
	r = check_method(conn, method, err);
	if (r < 0)
		return error_blame_server(call, r);
	r = pending_insert(conn, pending);
	if (r < 0)
		return cell_fail(err, r, "a call");
	pending->timed_at_ns = 0;
	if (__builtin_expect(transport_begin(conn->transport), 0) && !pending->stream)
		pending->timed_at_ns = clock_fast_ns();
	conn->wake = &conn->wakes[(uintptr_t)method / sizeof *method % CONNECTION_WAKES];
	request_frame(&frame, FRAME_REQUEST, pending->id, method, pending->timeout_ns);
	if (__builtin_expect(pending->payload != NULL, 0))
		r = metadata ? send_payload(pending, conn, &frame, metadata, err)
			     : payload_send(conn, pending->payload, &frame, err);
	else
		r = connection_send(conn, &frame, pending->in, in, metadata, pending->lends,
				    err);
	if (r < 0) {
		if (pending->conn)
			pending_remove(pending);
		return r;
	}
	if (pending->conn && connection_has_sent(conn, pending->id))
		pending->sent_end = sent_end(conn);
	return 0;
}

static __attribute__((noinline)) int start_with_context(struct pending *pending,
							struct cell_call *call,
							struct connection *conn,
							const void *in,
							struct deadline deadline)
{
	bool had_hello = conn->has_hello;
	struct frame_metadata metadata;
	int r;

	/* A short path for the usual case: a ticket alone, to a peer that has said hello. */
	if (call_passes_ticket(call, conn) && conn->takes_ticket && !conn->is_foreign &&
	    conn->role == CONNECTION_CLIENT && !call->context && !call->root->has_trace) {
		metadata = (struct frame_metadata){ .ticket = call->ticket->at,
						    .ticket_len = call->ticket->len };
		return pending_start_with(pending, call, conn, in, deadline, &metadata);
	}
	connection_ref(conn);
	r = context_prepare(&metadata, call, conn, pending->payload != NULL, deadline.at_ns);
	if (r == 0)
		r = pending_start_with(pending, call, conn, in,
				       had_hello ? deadline : deadline_at(deadline.at_ns),
				       &metadata);
	connection_unref(conn);
	return r;
}

int pending_start(struct pending *pending, struct cell_call *call, struct connection *conn,
		  const void *in, struct deadline deadline)
{
	if (call_has_context(call, conn))
		return start_with_context(pending, call, conn, in, deadline);
	return start(pending, call, conn, in, deadline, NULL);
}

int pending_start_with(struct pending *pending, struct cell_call *call, struct connection *conn,
		       const void *in, struct deadline deadline,
		       const struct frame_metadata *metadata)
{
	return start(pending, call, conn, in, deadline, metadata);
}

static inline int post(struct connection *conn, struct cell_call *call,
		       const struct cell_method *method, const void *in, uint64_t timeout_ns,
		       const struct frame_metadata *metadata)
{
	struct cell_error *err = &call->root->error;
	int r = check_method(conn, method, err);
	struct frame frame;

	if (r < 0)
		return error_blame_server(call, r);
	if (conn->n_outgoing >= CONNECTION_OUTGOING_MAX)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%s: %u messages wait already", conn->peer_cell,
				   conn->n_outgoing);
	request_frame(&frame, FRAME_ONE_WAY, conn->next_id++, method, timeout_ns);
	return connection_send(conn, &frame, method->in, in, metadata, false, err);
}

int client_post(struct connection *conn, struct cell_call *call,
		const struct cell_method *method, const void *in, uint64_t timeout_ns)
{
	struct frame_metadata metadata;
	int r;

	if (!call_has_context(call, conn))
		return post(conn, call, method, in, timeout_ns, NULL);
	connection_ref(conn);
	r = context_prepare(&metadata, call, conn, false, call->deadline_ns);
	if (r == 0)
		r = post(conn, call, method, in, timeout_ns, &metadata);
	connection_unref(conn);
	return r;
}

int pending_wait(struct pending *pending)
{
	struct call_root *root = pending->root;
	struct runtime *rt = root->rt;
	int r = 0;

	while (!pending->done && r == 0)
		r = runtime_wait(rt, root, &pending->waiter, pending->deadline_ns);
	if (pending->done)
		return 0;
	if (r == CELL_DEADLINE_EXCEEDED && pending->conn) {
		count_end(pending, r);
		runtime_say_unanswered(rt, pending->conn);
	}
	pending_drop(pending, true);
	return r;
}

/* --- frames for us ------------------------------------------------------------------- */

/* The descriptor that FRAME announces. A lent file counts as an empty payload. */
static __attribute__((noinline)) struct cell_payload *take_memfd(struct pending *pending,
								 const struct frame *frame,
								 struct cell_error *err)
{
	struct connection *conn = pending->conn;
	struct cell_payload *payload;
	struct waiting_payload taken;

	if (!(pending->method->flags & METHOD_BORROWS_FILE))
		return connection_take_payload(conn, frame, conn->rt->payload_max, err);
	if (connection_take_descriptor(conn, frame, &taken, err) < 0)
		return NULL;
	payload = payload_of_descriptor(taken.fd, 0);
	fd_close(&taken.fd);
	if (!payload)
		(void)cell_fail(err, CELL_RESOURCE_EXHAUSTED, "no room for a lent file");
	return payload;
}

/* Nobody waits for FRAME. Its descriptor must not keep one of the connection's places. */
static __attribute__((noinline)) int drop_memfd(struct connection *conn,
						const struct frame *frame,
						struct cell_error *err)
{
	struct waiting_payload taken = { .fd = -1 };
	int r = connection_take_descriptor(conn, frame, &taken, err);

	fd_close(&taken.fd);
	return r;
}

static int take_reply(struct pending *pending, const struct frame *frame, const uint8_t *body,
		      struct cell_error *err)
{
	struct connection *conn = pending->conn;
	struct cell_payload *payload = NULL;
	int r;

	if (connection_is_payload(conn, &pending->assembly, frame)) {
		r = connection_assemble_payload(conn, &pending->assembly, frame, body,
						conn->rt->payload_max, &payload, err);
	} else if (frame->flags & FRAME_FLAG_MEMFD) {
		payload = take_memfd(pending, frame, err);
		r = payload ? 0 : err->code;
	} else {
		r = connection_take_body(conn, &pending->assembly, frame, body, conn->message_max,
					 &pending->root->arena, err);
	}
	if (r == 1)
		return 0;
	if (r == CELL_RESOURCE_EXHAUSTED) {
		pending_finish(pending, r, err->text);
		return 0;
	}
	if (r < 0)
		return r;
	if (payload) {
		pending->payload = payload;
		payload_list(pending->root, payload);
		pending_finish(pending, 0, NULL);
		return 0;
	}
	pending->body = pending->assembly.bytes;
	pending->len = pending->assembly.have;
	if (conn->carrier.kind == CARRIER_PACKET) {
		pending->n_fds = conn->carrier.packet.n_fds;
		memcpy(pending->fds, conn->carrier.packet.fds, sizeof pending->fds);
		conn->carrier.packet.n_fds = 0;
	}
	pending_finish(pending, 0, NULL);
	return 0;
}

/* The status of FRAME, and what its body says of it. */
static int status_of(const struct frame *frame, const uint8_t *body,
		     char text[static CELL_ERROR_TEXT_MAX])
{
	size_t n = frame->length < CELL_ERROR_TEXT_MAX - 1 ? frame->length : CELL_ERROR_TEXT_MAX - 1;
	int status = cell_status_from_wire(frame->code);

	if (n)
		memcpy(text, body, n);
	text[n] = '\0';
	for (size_t i = 0; i < n; i++)
		if ((unsigned char)text[i] < ' ' || text[i] == 0x7f)
			text[i] = '?';
	if (!n)
		(void)snprintf(text, CELL_ERROR_TEXT_MAX, "%s", cell_status_name(status));
	return status ? status : CELL_UNKNOWN;
}

/* A server knows a method that it lacks by its hash alone: TEXT gets the name. */
static void name_method(char text[static CELL_ERROR_TEXT_MAX],
			const struct cell_method *method)
{
	struct cell_error named;
	char hash[9];
	char *at;

	(void)snprintf(hash, sizeof hash, "%08x", method->hash);
	at = strstr(text, hash);
	if (!at)
		return;
	(void)cell_fail(&named, CELL_UNIMPLEMENTED, "%.*s%s%s", (int)(at - text), text,
			method->full_name, at + strlen(hash));
	memcpy(text, named.text, strlen(named.text) + 1);
}

static void take_error(struct pending *pending, const struct frame *frame, const uint8_t *body)
{
	char text[CELL_ERROR_TEXT_MAX];
	int status = status_of(frame, body, text);

	if (status == CELL_UNIMPLEMENTED)
		name_method(text, pending->method);
	pending_finish(pending, status, text);
}

static int take_stream_frame(struct pending *pending, const struct frame *frame,
			     const uint8_t *body, struct cell_error *err)
{
	if (!pending->stream)
		return cell_fail(err, -EPROTO, "%s for a call that is not a stream",
				 frame_kind_name(frame->kind));
	if (frame->kind == FRAME_ITEM)
		return stream_item(pending->stream, frame, body, err);
	if (frame->kind == FRAME_CREDIT)
		stream_credit(pending->stream, frame->code);
	else if (frame->code)
		take_error(pending, frame, body);
	else
		pending_finish(pending, 0, NULL);
	return 0;
}

/*
 * What the server will not take, or need not: calls that have not left yet are sooner served
 * elsewhere. A stream that it does accept goes on here.
 */
static bool goes_elsewhere(const struct connection *conn, const struct pending *pending,
			   uint64_t last)
{
	return pending->id > last ||
	       (!pending->stream && !connection_has_begun(conn, pending->id));
}

static void take_goaway(struct connection *conn, uint64_t last, const char *reason)
{
	conn->is_going_away = true;
	conn->goaway_id = last;
	if (conn->target)
		target_forget(conn);
	for (unsigned i = 0; i < conn->pendings_size && !conn->is_broken; i++) {
		struct pending *pending = conn->pendings[i];

		if (pending && goes_elsewhere(conn, pending, last)) {
			(void)connection_unsend(conn, pending->id);
			pending->must_retry = true;
			pending_finish(pending, CELL_UNAVAILABLE, reason);
		} else if (pending && pending->stream &&
			   pending->method->channel == CELL_CHANNEL_HTTP) {
			stream_wake_reader(pending->stream); /* for STREAM_LEAVING */
		}
	}
	if (conn->n_pending == 0 && !conn->is_broken)
		connection_break(conn, CELL_UNAVAILABLE, "the peer said goaway");
}

/* The higher ids are those of a first goaway, after which the server goes on. */
static void note_cut(struct connection *conn, const struct frame *goaway)
{
	if (goaway->code || goaway->call_id >= UINT64_MAX - 1)
		return;
	for (unsigned i = 0; i < conn->pendings_size; i++)
		if (conn->pendings[i])
			conn->pendings[i]->was_cut = true;
}

int client_frame(struct connection *conn, const struct frame *frame, const uint8_t *body,
		 struct cell_error *err)
{
	struct pending *pending;

	if (frame->kind == FRAME_GOAWAY) {
		char text[CELL_ERROR_TEXT_MAX];
		int status = frame->code ? status_of(frame, body, text) : 0;

		note_cut(conn, frame);
		take_goaway(conn, frame->call_id, status ? text : "the instance retires");
		/* What was accepted is lost on its way. */
		if (status)
			connection_break(conn, status, text);
		return 0;
	}
	pending = pending_find(conn, frame->call_id);
	if (!pending) {
		if (frame->call_id == 0 || frame->call_id >= conn->next_id)
			return cell_fail(err, -EPROTO, "%s for call %" PRIu64 ", which was never made",
					 frame_kind_name(frame->kind), frame->call_id);
		conn->rt->stats.late++; /* timed out, or cancelled, meanwhile */
		if (frame->flags & FRAME_FLAG_MEMFD && conn->carrier.kind == CARRIER_RING)
			return drop_memfd(conn, frame, err);
		return 0;
	}
	switch (frame->kind) {
	case FRAME_REPLY:
		return take_reply(pending, frame, body, err);
	case FRAME_ERROR: take_error(pending, frame, body); return 0;
	case FRAME_END:
	case FRAME_ITEM:
	case FRAME_CREDIT:
		return take_stream_frame(pending, frame, body, err);
	default:
		/* As one more case, it would make a jump table that costs each reply. */
		if (frame->kind == FRAME_CONTEXT)
			return parts_take(pending, frame, body, err);
		return cell_fail(err, -EPROTO, "%s for a client", frame_kind_name(frame->kind));
	}
}

void client_broken(struct connection *conn, int code, const char *text)
{
	char full[CELL_ERROR_TEXT_MAX];

	(void)snprintf(full, sizeof full, "%s: %s", conn->peer_cell[0] ? conn->peer_cell : "peer",
		       text);
	for (unsigned i = 0; i < conn->pendings_size; i++) {
		struct pending *pending = conn->pendings[i];

		if (!pending)
			continue;
		pending->must_retry = pending->sent_end == UINT64_MAX ||
				      pending->sent_end > conn->peer_head;
		pending->was_lost = true;
		if (pending->stream)
			stream_broken(pending->stream);
		pending_finish(pending, code, full);
	}
	free(conn->pendings);
	conn->pendings = NULL;
	conn->pendings_size = conn->n_pending = 0;
}
