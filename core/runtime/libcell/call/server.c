#include "server.h"

#include "../base/arena_private.h"
#include "../base/clock.h"
#include "blocking.h"
#include "context.h"
#include "guard.h"
#include "large.h"
#include "load.h"
#include "outcome.h"
#include "payload.h"
#include "stream.h"
#include "tracer.h"
#include "share.h"
#include "server_fault.h"
#include "tally.h"

#include <cell/cell.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/raw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* In so much time the two cheap clocks move apart by far less than a tick. */
#define LATE_LOOK_NS 10000000u

static struct served **bucket_of(struct connection *conn, uint64_t id)
{
	return &conn->served[id & (CONNECTION_SERVED_BUCKETS - 1)];
}

static struct served *served_find(struct connection *conn, uint64_t id)
{
	struct served *served = *bucket_of(conn, id);

	while (served && served->id != id)
		served = served->next;
	return served;
}

/*
 * The clock while frames are taken in a row: how long a handler took is read as it ends, and
 * then the next one begins.
 */
static inline uint64_t batch_fast_ns(struct runtime *rt)
{
	if (!rt->batch_ns)
		rt->batch_ns = clock_fast_ns();
	return rt->batch_ns;
}

/*
 * As late as clock_coarse_ns() may be: by that one the caller has told what is left. The time is
 * read now and then, and carried on by the other clock.
 */
static inline uint64_t batch_late_ns(struct runtime *rt)
{
	uint64_t now = batch_fast_ns(rt);

	if (now - rt->late_read_ns > LATE_LOOK_NS) {
		rt->late_read_ns = now;
		rt->late_ahead_ns = clock_now_ns() + clock_tick_ns() - now;
	}
	return now + rt->late_ahead_ns;
}

static struct served *served_new(struct connection *conn, const struct frame *frame)
{
	struct runtime *rt = conn->rt;
	struct served *served = rt->served_free;
	struct served **bucket = bucket_of(conn, frame->call_id);

	if (served) {
		rt->served_free = served->next;
		rt->n_served_free--;
	} else {
		served = calloc(1, sizeof *served);
		if (!served)
			return NULL;
		cell_arena_init(&served->root.arena, 0);
		served->root.is_served = true;
		served->has_small_arena = rt->n_serving >= RUNTIME_SERVED_KEPT;
		if (served->has_small_arena)
			arena_start_small(&served->root.arena);
	}
	call_root_init(&served->root, rt, &conn->peer, UINT64_MAX);
	if (frame->timeout_ns && frame->timeout_ns < UINT64_MAX / 4)
		served->root.call.deadline_ns = batch_late_ns(rt) + frame->timeout_ns;
	served->conn = conn;
	served->id = frame->call_id;
	served->channel = frame->channel;
	served->flags = frame->flags;
	served->entry = NULL;
	served->assembly = (struct assembly){ 0 };
	served->large = large_take(conn, frame);
	served->payload = served->reply_payload = NULL;
	served->stream = NULL;
	served->is_running = served->is_reply_raw = false;
	served->is_one_way = frame->kind == FRAME_ONE_WAY;
	served->n_fds = 0;
	served->next = *bucket;
	*bucket = served;
	connection_ref(conn);
	conn->n_served++;
	return served;
}

static void served_free(struct served *served)
{
	struct connection *conn = served->conn;
	struct runtime *rt = conn->rt;
	struct served **at = bucket_of(conn, served->id);
	size_t large = served->large;

	while (*at != served)
		at = &(*at)->next;
	*at = served->next;
	conn->n_served--;
	connection_assembly_drop(conn, &served->assembly);
	for (size_t i = 0; i < served->n_fds; i++)
		if (served->fds[i] >= 0)
			(void)close(served->fds[i]);
	if (served->stream)
		stream_free(served->stream);
	if (rt->n_served_free < RUNTIME_SERVED_KEPT) {
		call_root_reset(&served->root);
		if (CELL_UNLIKELY(served->has_small_arena)) {
			cell_arena_deinit(&served->root.arena);
			served->has_small_arena = false;
		}
		if (served->root.arena.spare)
			runtime_trim_later(rt);
		served->next = rt->served_free;
		rt->served_free = served;
		rt->n_served_free++;
	} else {
		call_root_deinit(&served->root);
		free(served);
	}
	large_give(rt, large);
	connection_unref(conn);
}

void server_trim(struct runtime *rt)
{
	for (struct served *served = rt->served_free; served; served = served->next)
		cell_arena_trim(&served->root.arena);
}

void server_free(struct runtime *rt)
{
	while (rt->served_free) {
		struct served *served = rt->served_free;

		rt->served_free = served->next;
		call_root_deinit(&served->root);
		free(served);
	}
	tally_free(rt);
	server_methods_free(rt);
	tracer_free(rt);
	free(rt->deployed);
}

/* Count a request whose handler never begins. */
static void count_turned_away(const struct connection *conn, uint8_t channel, int code)
{
	if (conn->role == CONNECTION_SERVER && channel != CELL_CHANNEL_OPS)
		conn->rt->stats.turned_away[cell_status_to_wire(code)]++;
}

/* End a request whose handler has not begun. */
static void refuse(struct served *served, int code, const char *text)
{
	struct connection *conn = served->conn;
	bool is_one_way = served->is_one_way;
	uint8_t channel = served->channel;
	uint64_t id = served->id;

	count_turned_away(conn, channel, code);
	/* What is sent may break the connection, and that ends those that are left. */
	connection_ref(conn);
	served_free(served);
	if (!is_one_way)
		connection_send_status(conn, FRAME_ERROR, channel, id, code, text);
	connection_unref(conn);
}

static void send_end(struct served *served, int status)
{
	struct connection *conn = served->conn;
	const struct cell_error *error = &served->root.error;
	const char *text = error->code == status ? error->text : cell_status_name(status);
	uint8_t kind = status < 0 ? FRAME_ERROR : FRAME_END;

	connection_send_status(conn, kind, served->channel, served->id, status,
			       status < 0 ? text : "");
}

/* The handler has succeeded, but its reply cannot be sent. */
static __attribute__((cold)) void reply_fail(struct served *served, int status,
					     const char *why)
{
	(void)cell_fail(&served->root.error, status, "%s", why);
	(void)error_blame_server(&served->root.call, status);
	if (served->root.outcome)
		outcome_send(served, status);
	send_end(served, status);
}

static void send_reply(struct served *served, const void *out)
{
	struct connection *conn = served->conn;
	const struct cell_message_type *type = served->entry->method->out;
	struct cell_error err;
	struct frame frame;
	int r = 0;

	if (CELL_UNLIKELY(served->is_reply_raw))
		type = &cell_raw_type;
	if (CELL_UNLIKELY(conn->rt->large.is_automatic) && !served->reply_payload)
		r = large_wait(&served->root, type->bound(out));
	if (conn->is_broken)
		return;
	if (r < 0) {
		connection_send_status(conn, FRAME_ERROR, served->channel, served->id, r,
				       "waiting for room for the answer");
		return;
	}
	frame_begin(&frame, FRAME_REPLY, served->channel, 0, served->id);
	if (served->reply_payload)
		r = payload_send(conn, served->reply_payload, &frame, &err);
	else
		r = connection_send(conn, &frame, type, out, NULL, false, &err);
	if (r < 0 && !conn->is_broken)
		reply_fail(served, r, err.text);
}

/* The request's bytes, and what decoding may do to them. */
static struct cell_undecoded *undecoded(struct served *served)
{
	struct cell_undecoded *bytes = &served->undecoded;

	if (served->payload) {
		bytes->bytes = payload_message(served->payload, &bytes->len);
		bytes->flags = CELL_DECODE_BYTES_STAY;
	} else {
		bytes->bytes = served->assembly.bytes;
		bytes->len = served->assembly.have;
		bytes->flags = CELL_DECODE_IN_PLACE;
	}
	if (served->entry->method->flags & CELL_METHOD_RAW) {
		bytes->flags = CELL_DECODE_BYTES_STAY;
		served->root.raw = bytes;
	}
	return bytes;
}

const uint8_t *cell_request_bytes(const struct cell_call *call, size_t *ret_len)
{
	const struct cell_undecoded *raw = call->root->raw;

	*ret_len = raw ? raw->len : 0;
	return raw ? raw->bytes : NULL;
}

int server_refuse_positive(struct served *served, int result)
{
	const char *method = served->entry->method->full_name;

	cell_log(CELL_LOG_ERR, "server", "positive_result", "method=%s result=%d", method,
		 result);
	return cell_fail(&served->root.error, CELL_INTERNAL, "%s returned %d", method,
			 result);
}

static int handle(struct served *served, const void **ret_out)
{
	struct method_entry *entry = served->entry;
	const struct cell_method *method = entry->method;
	struct call_root *root = &served->root;
	bool client_streams = method->flags & CELL_METHOD_CLIENT_STREAM;
	bool server_streams = method->flags & CELL_METHOD_SERVER_STREAM;
	void *in, *out;
	int r = 0;

	if (client_streams || server_streams) {
		served->stream = stream_for_served(served);
		if (!served->stream)
			return cell_fail(&root->error, -ENOMEM, "no memory for a stream");
		/* It may need to hear more of its caller, whose next request must not wait
		 * for it. */
		if (root->rt->large.is_automatic) {
			large_give(root->rt, served->large);
			served->large = 0;
		}
	}
	/* It may wait, so the stream must be there for the items that come meanwhile. */
	if (CELL_UNLIKELY(entry->guard || root->call.ticket))
		r = guard_enter(served, batch_late_ns(root->rt));
	if (r < 0)
		return r;
	if (CELL_UNLIKELY(entry->deliverer != NULL))
		return delivery_handle(served, undecoded(served), ret_out);
	if (client_streams)
		in = served->stream;
	else if (method->flags & CELL_METHOD_UNDECODED)
		in = undecoded(served);
	else
		in = cell_arena_alloc(&root->arena, method->in->size);
	out = server_streams ? served->stream : cell_arena_calloc(&root->arena, 1, method->out->size);
	if (!in || !out)
		return cell_fail(&root->error, -ENOMEM, "no memory for a call");
	if (!client_streams && !(method->flags & CELL_METHOD_UNDECODED))
		r = request_decode(root, method, in, undecoded(served));
	if (r < 0)
		return r;
	r = entry->invoke(entry->handlers, &root->call, entry->self, in, out);
	if (r > 0)
		return server_refuse_positive(served, r);
	*ret_out = out;
	return r;
}

static void run_handler(struct served *served)
{
	struct runtime *rt = served->root.rt;
	struct method_entry *entry = served->entry;
	struct connection *conn = served->conn;
	const void *out = NULL;
	int status;

	served->is_running = true;
	served->started_ns = served->resumed_ns = batch_fast_ns(rt);
	entry->stats.calls++;
	rt->n_serving++;
	if (tracer_is_needed(served))
		tracer_enter(served);
	status = handle(served, &out);
	rt->batch_ns = clock_fast_ns();
	blocking_check(served, rt->batch_ns);
	latency_add(&entry->stats.latency, rt->batch_ns - served->started_ns);
	tally_add(conn, entry, rt->batch_ns - served->started_ns);
	if (CELL_UNLIKELY(entry->deliverer != NULL))
		server_fault_excuse_time(served, rt->batch_ns - served->started_ns);
	if (CELL_UNLIKELY(status < 0 || served->root.is_cancelled ||
			  rt->batch_ns + rt->late_ahead_ns > served->root.call.deadline_ns)) {
		if (served->hold)
			status = hold_status(served, status);
		load_count_trouble(served, status);
		if (status < 0)
			guard_tell_failure(served, status);
		if (status == 0 && served->root.is_cancelled)
			status = served->root.cancel_status;
	}
	if (!served->is_one_way && !conn->is_broken) {
		if (CELL_UNLIKELY(served->root.outcome != NULL))
			outcome_send(served, status);
		if (status < 0 || entry->method->flags & CELL_METHOD_SERVER_STREAM)
			send_end(served, status);
		else
			send_reply(served, out);
	} else if (rt->closer) {
		runtime_wake(rt, rt->closer);
	}
	if (CELL_UNLIKELY(served->root.is_traced))
		tracer_leave(served, status);
	/* The reply may point into the ticket. */
	if (CELL_UNLIKELY(served->root.ticket || served->root.user))
		guard_leave(served);
	served_free(served);
	rt->n_serving--;
	if (rt->is_draining)
		runtime_check_drained(rt);
}

/* Returns 0, 1 if the request's body is still to come, or an error. */
static int read_metadata(struct served *served, struct cell_error *err)
{
	struct assembly *assembly = &served->assembly;
	struct call_root *root = &served->root;
	struct frame_metadata metadata;
	size_t used;
	int r = frame_metadata_decode(&metadata, &used, assembly->bytes, assembly->have, err);

	if (r < 0)
		return r;
	assembly->bytes += used;
	assembly->have -= used;
	assembly->total -= used;
	if (metadata.trace) {
		/* The handler may run on another stack, so this one's log lines get no id. */
		memcpy(root->trace, metadata.trace, sizeof root->trace);
		root->has_trace = true;
	}
	if (served->conn->is_foreign)
		metadata.idempotency_key = metadata.values = NULL;
	if (metadata.ticket && connection_allows(served->conn, CELL_CHANNEL_TICKET)) {
		root->sent_ticket = (struct cell_bytes){ .at = metadata.ticket,
							 .len = metadata.ticket_len };
		root->call.ticket = &root->sent_ticket;
	}
	root->idempotency_key = metadata.idempotency_key;
	root->idempotency_key_len =
		metadata.idempotency_key ? metadata.idempotency_key_len : 0;
	if (metadata.principal && served->conn->speaks_for) {
		root->own_peer = served->conn->peer;
		root->own_peer.principal = cell_arena_strndup(&root->arena, metadata.principal,
							      metadata.principal_len);
		if (!root->own_peer.principal)
			return -ENOMEM;
		root->peer = &root->own_peer;
	}
	if (metadata.values)
		r = context_receive(root,
				    (struct cell_bytes){ .at = metadata.values,
							 .len = metadata.values_len },
				    err);
	if (r < 0 || !metadata.payload_follows)
		return r;
	served->flags &= (uint16_t)~FRAME_FLAG_METADATA;
	*assembly = (struct assembly){ 0 };
	return 1;
}

/* CONN's other side does not have CHANNEL here. */
static int refuse_channel(const struct connection *conn, unsigned channel,
			  struct cell_error *why)
{
	const char *cell = conn->peer_cell, *node = conn->peer_node, *here = conn->rt->cell;

	/* Who was let look at this cell, and may not call it. */
	if (channel == CELL_CHANNEL_APP && *node && strcmp(node, conn->rt->node) != 0 &&
	    !(conn->rt->confines_fellows && strcmp(cell, here) == 0))
		return cell_fail(
			why, CELL_PERMISSION_DENIED,
			"%s.cell does not serve %s of node %s; add \"remote = %s/%s\" "
			"under [serves]",
			here, *cell ? cell : "programs", node, node, *cell ? cell : "*");
	return cell_fail(why, CELL_PERMISSION_DENIED, "%s may not use channel %u of %s",
			 *cell ? cell : "this client", channel, here);
}

/* What forbids this request: 0 if nothing does, else a status, and WHY. */
static int why_refused(const struct connection *conn, const struct frame *frame,
		       const struct method_entry *entry, struct cell_error *why)
{
	struct runtime *rt = conn->rt;

	if (conn->role != CONNECTION_CONTROL && !connection_allows(conn, frame->channel))
		return refuse_channel(conn, frame->channel, why);
	if (!entry) {
		rt->stats.unknown++;
		entry = server_find(rt, CELL_CHANNEL_DELIVER, frame->code);
		if (entry && entry->deliverer)
			return cell_fail(why, CELL_PERMISSION_DENIED,
					 "only the cell %s calls %s; see cell-%s(1)",
					 entry->deliverer, entry->method->name,
					 entry->deliverer);
		if (frame->channel > CELL_CHANNEL_DELIVER && frame->channel < 0x80)
			return cell_fail(why, CELL_UNIMPLEMENTED, "channel %u is reserved",
					 frame->channel);
		return cell_fail(why, CELL_UNIMPLEMENTED,
				 "%s serves no method %08x on channel %u", rt->program,
				 frame->code, frame->channel);
	}
	if (conn->role != CONNECTION_CONTROL && conn->n_served >= rt->calls_max) {
		rt->stats.refused++;
		return cell_fail(why, CELL_RESOURCE_EXHAUSTED,
				 "%u calls in flight on this connection, limit %u",
				 conn->n_served, rt->calls_max);
	}
	return 0;
}

/* The memfd that FRAME announces: a payload, or memory to share. It may break the connection.
 */
static __attribute__((noinline)) int take_memfd(struct served *served,
						const struct frame *frame,
						struct cell_error *err)
{
	struct connection *conn = served->conn;
	struct waiting_payload taken;
	int r = connection_take_descriptor(conn, frame, &taken, err);

	if (r < 0)
		return r;
	if (served->entry->method->flags & METHOD_SHARES_MEMORY) {
		served->fds[0] = taken.fd;
		served->n_fds = 1;
		return 0;
	}
	served->payload = payload_map(taken.fd, taken.size, conn->rt->payload_max, err);
	return served->payload ? 0 : err->code;
}

/* Take one more frame of a request; the last one runs its handler. */
static inline int take_request(struct served *served, const struct frame *frame,
			       const uint8_t *body, struct cell_error *err)
{
	struct connection *conn = served->conn;
	int r;

	if (connection_is_payload(conn, &served->assembly, frame)) {
		r = connection_assemble_payload(conn, &served->assembly, frame, body,
						conn->rt->payload_max, &served->payload, err);
		connection_consume(conn, frame);
	} else if (frame->flags & FRAME_FLAG_MEMFD && served->assembly.total == 0) {
		connection_consume(conn, frame);
		r = take_memfd(served, frame, err);
		if (conn->is_broken)
			return 0; /* the lifeline broke it, and this call ended with it */
	} else {
		r = connection_take_body(conn, &served->assembly, frame, body,
					 conn->rt->message_max, &served->root.arena, err);
		connection_consume(conn, frame);
		if (r == 0 && served->flags & FRAME_FLAG_METADATA)
			r = read_metadata(served, err);
	}
	if (r == 1)
		return 0;
	if (r == 0) {
		if (served->payload)
			payload_list(&served->root, served->payload);
		run_handler(served);
		return 0;
	}
	if (r == CELL_RESOURCE_EXHAUSTED) {
		conn->rt->stats.refused++;
		refuse(served, r, err->text);
		return 0;
	}
	served_free(served);
	return r;
}

/* Step over a frame of a request that is refused. Its payload must not wait for ever. */
static void skip_request(struct connection *conn, const struct frame *frame)
{
	struct cell_error ignored;

	connection_consume(conn, frame);
	if (frame->flags & FRAME_FLAG_MEMFD && conn->carrier.kind == CARRIER_RING)
		payload_unref(connection_take_payload(conn, frame, conn->rt->payload_max,
						      &ignored));
}

/*
 * The call that a first or only fragment begins. NULL, and the frame is consumed, if there is
 * none: *RET is what the frame was worth then.
 */
static struct served *begin_request(struct connection *conn, const struct frame *frame, int *ret,
				    struct cell_error *err)
{
	struct cell_error why;
	struct method_entry *entry;
	struct served *served;
	int code;

	*ret = 0;
	if (frame->call_id <= conn->last_request_id) {
		/* Only the rest of a body we refused may come under an old id. */
		if ((frame->total != 0 || frame->length == 0) &&
		    (frame->code || !(frame->flags & FRAME_FLAG_MEMFD)))
			*ret = cell_fail(err, -EPROTO, "call id %" PRIu64 " after %" PRIu64,
					 frame->call_id, conn->last_request_id);
		else
			conn->rt->stats.late++;
		skip_request(conn, frame);
		return NULL;
	}
	conn->last_request_id = frame->call_id;
	if (conn->refuses_calls) {
		skip_request(conn, frame); /* it goes elsewhere */
		return NULL;
	}
	entry = conn->last_method;
	if (!entry || entry->method->hash != frame->code ||
	    entry->method->channel != frame->channel)
		entry = conn->last_method = server_find(conn->rt, frame->channel, frame->code);
	if (entry && entry->is_control != (conn->role >= CONNECTION_CONTROL))
		entry = NULL;
	code = why_refused(conn, frame, entry, &why);
	served = code ? NULL : served_new(conn, frame);
	if (!served) {
		count_turned_away(conn, frame->channel,
				  code ? code : CELL_RESOURCE_EXHAUSTED);
		/* First: what is sent may break the connection. */
		skip_request(conn, frame);
		if (frame->kind == FRAME_REQUEST)
			connection_send_status(conn, FRAME_ERROR, frame->channel,
					       frame->call_id,
					       code ? code : CELL_RESOURCE_EXHAUSTED,
					       code ? why.text : "no memory for a call");
		return NULL;
	}
	served->entry = entry;
	if (conn->carrier.kind == CARRIER_PACKET) {
		served->n_fds = conn->carrier.packet.n_fds;
		memcpy(served->fds, conn->carrier.packet.fds, sizeof served->fds);
		conn->carrier.packet.n_fds = 0;
	}
	return served;
}

static void cancel(struct served *served)
{
	if (served->is_running) {
		call_root_cancel(&served->root, CELL_CANCELLED);
		if (served->stream)
			stream_broken(served->stream);
		return;
	}
	refuse(served, CELL_CANCELLED, "cancelled before it was complete");
}

int server_frame(struct connection *conn, const struct frame *frame, const uint8_t *body,
		 struct cell_error *err)
{
	struct served *served = served_find(conn, frame->call_id);
	int r = 0;

	if (frame->kind == FRAME_REQUEST || frame->kind == FRAME_ONE_WAY) {
		if (!served)
			served = begin_request(conn, frame, &r, err);
		else if (served->is_running)
			return cell_fail(err, -EPROTO,
					 "more data for a request that is complete");
		return served ? take_request(served, frame, body, err) : r;
	}
	if (!served && frame->kind == FRAME_CANCEL &&
	    connection_unsend_payload(conn, frame->call_id)) {
		/* The rest of a gigabyte that nobody wants need not be sent. */
		connection_send_status(conn, FRAME_ERROR, frame->channel, frame->call_id,
				       CELL_CANCELLED, "cancelled before all of it was sent");
	} else if (!served) {
		/* The call has ended meanwhile. */
		if (frame->call_id > conn->last_request_id)
			r = cell_fail(err, -EPROTO, "%s for call %" PRIu64 ", which never began",
				      frame_kind_name(frame->kind), frame->call_id);
		conn->rt->stats.late++;
	} else if (frame->kind == FRAME_CANCEL) {
		cancel(served);
	} else if (!served->stream) {
		r = cell_fail(err, -EPROTO, "%s for a call that is not a stream",
			      frame_kind_name(frame->kind));
	} else if (frame->kind == FRAME_ITEM) {
		r = stream_item(served->stream, frame, body, err);
	} else if (frame->kind == FRAME_CREDIT) {
		stream_credit(served->stream, frame->code);
	} else if (frame->kind == FRAME_END) {
		stream_recv_end(served->stream);
	} else {
		r = cell_fail(err, -EPROTO, "%s for a server", frame_kind_name(frame->kind));
	}
	if (!conn->is_broken)
		connection_consume(conn, frame);
	return r;
}

void server_broken(struct connection *conn)
{
	for (unsigned i = 0; i < CONNECTION_SERVED_BUCKETS; i++) {
		struct served *served = conn->served[i];

		while (served) {
			struct served *next = served->next;

			if (served->is_running) {
				call_root_cancel(&served->root, CELL_CANCELLED);
				if (served->stream)
					stream_broken(served->stream);
			} else {
				served_free(served);
			}
			served = next;
		}
	}
}
