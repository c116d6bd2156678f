#include "connection.h"

#include "client.h"
#include "../base/clock.h"
#include "large.h"
#include "payload.h"
#include "server.h"
#include "upgrade.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/foreign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* We chose not to read. So its one-way calls must wait, even if the peer ends meanwhile. */
static bool is_held(const struct connection *conn)
{
	return conn->pauses != 0;
}

static void on_writable(struct ev_loop *ev, ev_io *io, int events)
{
	struct connection *conn = io->data;

	(void)events;
	ev_io_stop(ev, &conn->write_io);
	runtime_make_dirty(conn->rt, conn);
	runtime_make_hot(conn->rt, conn);
}

/*
 * The lifeline: payload descriptors while the peer lives, its end when it is gone. While a
 * frame is being taken (IN_FRAME) the end has to wait, as it comes after all frames.
 */
static void lifeline_read(struct connection *conn, bool in_frame)
{
	while (!conn->is_broken) {
		struct sock_packet packet;
		struct cell_error err;
		uint8_t bytes[16];
		int r = sock_recv(conn->carrier.fd, bytes, sizeof bytes, &packet, &err);

		if (r == SOCK_WAIT)
			return;
		if (r == SOCK_END || r == -ECONNRESET) {
			if (in_frame)
				return; /* it is read again */
			/* What it sent before it ended still counts. */
			while (!conn->is_broken && connection_drain(conn, RUNTIME_FRAMES_PER_TURN))
				;
			if (!is_held(conn))
				connection_break(conn, CELL_UNAVAILABLE, "the peer is gone");
			return;
		}
		if (r < 0 || packet.len != sizeof bytes || packet.n_fds != 1 ||
		    conn->n_payloads == CONNECTION_PAYLOADS_MAX) {
			if (r == 0)
				sock_packet_close(&packet);
			conn->rt->stats.broken_peers++;
			connection_break(
				conn, CELL_UNAVAILABLE,
				"the peer broke the protocol on its lifeline socket");
			return;
		}
		conn->payloads[conn->n_payloads++] = (struct waiting_payload){
			.call_id = cell_load_u64(bytes),
			.size = cell_load_u64(bytes + 8),
			.fd = packet.fds[0],
		};
	}
}

static void on_lifeline(struct ev_loop *ev, ev_io *io, int events)
{
	struct connection *conn = io->data;

	(void)ev;
	(void)events;
	/* Its last frames may start handlers: that is the outer loop's work. */
	conn->lifeline_is_ready = true;
	ev_io_stop(ev, io);
	runtime_make_hot(conn->rt, conn);
}

static void on_hello_due(struct wheel_timer *timer)
{
	struct connection *conn = list_entry(timer, struct connection, hello_timer);

	conn->rt->stats.broken_peers++;
	connection_break(conn, CELL_UNAVAILABLE, "the peer said no hello");
}

static int send_hello(struct connection *conn, struct cell_error *err)
{
	uint8_t body[FRAME_HELLO_SIZE + 1];
	struct frame frame = { .kind = FRAME_HELLO };

	frame_hello_encode(&(struct frame_hello){
		.version = FRAME_VERSION,
		.message_max = conn->message_max,
		.calls_max = conn->rt->calls_max,
		.window = CONNECTION_STREAM_WINDOW,
		.payload_max = conn->rt->payload_max, /* a control connection says no hello */
		.schema = conn->rt->schema,
	}, body);
	body[FRAME_HELLO_SIZE] =
		conn->is_foreign ? 0 : FRAME_OFFERS_CONTEXT | FRAME_OFFERS_TICKET;
	if (upgrade_is_offered(conn))
		body[FRAME_HELLO_SIZE] |= UPGRADE_OFFER;
	return connection_send_bytes(conn, &frame, body, sizeof body, err);
}

static int watch(struct connection *conn, struct cell_error *err)
{
	struct runtime *rt = conn->rt;
	bool is_ring = conn->carrier.kind == CARRIER_RING;

	ev_io_init(&conn->lifeline_io, on_lifeline, conn->carrier.fd, EV_READ);
	ev_io_init(&conn->write_io, on_writable, conn->carrier.fd, EV_WRITE);
	conn->lifeline_io.data = conn->write_io.data = conn;
	if (is_ring)
		runtime_io_start(rt, &conn->lifeline_io);
	carrier_prepare_bell(&conn->carrier);
	return runtime_watch(rt, conn, err);
}

static struct transport *transport_of(struct runtime *rt, const struct carrier *carrier,
				      enum connection_role role, const char *node)
{
	enum transport_kind kind = TRANSPORT_STREAM;

	if (role != CONNECTION_CLIENT)
		kind = TRANSPORT_OTHER;
	else if (carrier->kind == CARRIER_RING)
		kind = TRANSPORT_RING;
	else if (*node && strcmp(node, rt->node) != 0)
		kind = TRANSPORT_GATEWAY;
	return transport_get(&rt->transports, kind, node);
}

int connection_new(struct connection **ret_conn, struct runtime *rt, struct carrier *carrier,
		   enum connection_role role, const struct cell_peer *peer,
		   struct cell_error *err)
{
	struct transport *transport = transport_of(rt, carrier, role, peer->node);
	struct connection *conn = transport ? calloc(1, sizeof *conn) : NULL;
	int r;

	if (!conn) {
		carrier_close(carrier);
		return cell_fail(err, -ENOMEM, "a connection");
	}
	conn->rt = rt;
	conn->carrier = *carrier;
	conn->role = role;
	conn->transport = transport;
	conn->refs = 1;
	conn->next_id = 1;
	conn->message_max = rt->message_max;
	conn->theirs = (struct frame_hello){
		.message_max = CELL_MESSAGE_MAX_BYTES, .calls_max = CELL_CALLS_MAX,
		.window = CONNECTION_STREAM_WINDOW, .payload_max = CELL_PAYLOAD_MAX_BYTES,
	};
	conn->peer = *peer;
	conn->is_foreign = foreign_has_prefix(peer->node);
	(void)snprintf(conn->peer_cell, sizeof conn->peer_cell, "%s", peer->cell);
	(void)snprintf(conn->peer_node, sizeof conn->peer_node, "%s", peer->node);
	conn->peer.cell = conn->peer_cell;
	conn->peer.node = conn->peer_node;
	conn->peer.principal = "";
	list_init(&conn->outgoing);
	for (unsigned i = 0; i < CONNECTION_WAKES; i++)
		wake_init(&conn->wakes[i], rt->wake_mode);
	wake_init_bulk(&conn->bulk_wake, rt->wake_mode);
	conn->waits_with = conn->wake = conn->wakes;
	list_append(&rt->connections, &conn->all);
	r = watch(conn, err);
	if (role == CONNECTION_CONTROL)
		conn->has_hello = true; /* Core.Hello takes its place */
	else if (r == 0)
		r = send_hello(conn, err);
	if (r < 0) {
		connection_break(conn, r, "no hello could be sent");
		if (!role_serves(role)) /* that one the runtime held, and let go */
			connection_unref(conn);
		return r;
	}
	if (role == CONNECTION_SERVER) {
		conn->hello_timer.on_due = on_hello_due;
		wheel_arm(&rt->wheel, &conn->hello_timer,
			  clock_coarse_ns() + CELL_HELLO_TIMEOUT_MS * 1000000ull);
	}
	runtime_make_hot(rt, conn);
	*ret_conn = conn;
	return 0;
}

void connection_end(struct connection *conn)
{
	/* Futures hold no reference: until the last of them is answered, all of them hold one. */
	if (conn->n_pending > 0 && !conn->is_broken) {
		connection_ref(conn);
		conn->is_left = conn->is_going_away = true;
		return;
	}
	connection_break(conn, CELL_CANCELLED, "closed");
	list_append(&conn->rt->dead, &conn->all);
}

void connection_free(struct connection *conn)
{
	free(conn->pendings);
	free(conn);
}

void connection_break(struct connection *conn, int code, const char *text)
{
	struct runtime *rt = conn->rt;

	if (conn->is_broken)
		return;
	conn->is_broken = true;
	condition_wake(&conn->hello_came);
	wheel_disarm(&rt->wheel, &conn->hello_timer);
	cell_log(CELL_LOG_DEBUG, "connection", "closed",
		 "connection=%" PRIu64 " peer=%s reason=\"%s\"", conn->id, conn->peer_cell, text);
	conn->peer_head = UINT64_MAX;
	if (conn->carrier.kind == CARRIER_RING)
		conn->peer_head = ring_peer_head(&conn->carrier.ring);

	runtime_unwatch(rt, conn);
	ev_io_stop(rt->ev, &conn->write_io);
	ev_io_stop(rt->ev, &conn->lifeline_io);
	list_unlink(&conn->all);
	list_unlink(&conn->dirty);
	if (conn->is_hot) {
		list_unlink(&conn->hot);
		conn->is_hot = false;
		rt->n_hot--;
	}
	conn->is_dirty = false;
	connection_unsend_all(conn);
	large_leave(conn);
	for (unsigned i = 0; i < conn->n_payloads; i++)
		(void)close(conn->payloads[i].fd);
	conn->n_payloads = 0;
	connection_ref(conn);
	if (conn->on_broken)
		conn->on_broken(conn->userdata, text);
	client_broken(conn, code, text);
	server_broken(conn);
	carrier_close(&conn->carrier);
	runtime_connection_closed(rt, conn);
	if (--conn->refs == 0)
		list_append(&rt->dead, &conn->all);
}

/* --- receiving ----------------------------------------------------------------------- */

int connection_take_descriptor(struct connection *conn, const struct frame *frame,
			       struct waiting_payload *ret_taken, struct cell_error *err)
{
	if (frame->length || frame->flags & FRAME_FLAG_MORE)
		return cell_fail(err, -EPROTO, "a body both in a memfd and in frames");
	for (int pass = 0; pass < 2; pass++) {
		for (unsigned i = 0; i < conn->n_payloads; i++) {
			if (conn->payloads[i].call_id != frame->call_id)
				continue;
			*ret_taken = conn->payloads[i];
			conn->payloads[i] = conn->payloads[--conn->n_payloads];
			return 0;
		}
		/* It was sent before its frame was published: it must be there now. */
		if (conn->carrier.kind == CARRIER_RING && !conn->is_broken)
			lifeline_read(conn, true);
	}
	return cell_fail(err, -EPROTO, "a frame without the payload it announces");
}

struct cell_payload *connection_take_payload(struct connection *conn,
					     const struct frame *frame, uint64_t max,
					     struct cell_error *err)
{
	struct waiting_payload taken = { .fd = -1 };

	if (connection_take_descriptor(conn, frame, &taken, err) < 0)
		return NULL;
	return payload_map(taken.fd, taken.size, max, err);
}

static int hello(struct connection *conn, const struct frame *frame, const uint8_t *body,
		 struct cell_error *err)
{
	uint8_t copy[FRAME_HELLO_SIZE * 4];
	size_t len = frame->length < sizeof copy ? frame->length : sizeof copy;
	int r;

	if (frame->kind != FRAME_HELLO || conn->has_hello)
		return cell_fail(err, -EPROTO, "%s instead of hello",
				 frame_kind_name(frame->kind));
	memcpy(copy, body, len);
	connection_consume(conn, frame);
	r = frame_hello_decode(&conn->theirs, copy, len, err);
	if (r < 0)
		return r;
	if (conn->theirs.version != FRAME_VERSION)
		return cell_fail(err, -EPROTO, "protocol version %u, ours is %u",
				 conn->theirs.version, FRAME_VERSION);
	if (conn->theirs.message_max > FRAME_MESSAGE_MAX)
		conn->theirs.message_max = FRAME_MESSAGE_MAX;
	if (conn->theirs.payload_max > FRAME_PAYLOAD_MAX)
		conn->theirs.payload_max = FRAME_PAYLOAD_MAX; /* so that sums cannot overflow */
	if (conn->theirs.schema && conn->rt->schema && conn->role == CONNECTION_SERVER &&
	    conn->theirs.schema != conn->rt->schema)
		conn->rt->stats.schema_differs++;
	conn->has_hello = true;
	conn->takes_context = len > FRAME_HELLO_SIZE && !conn->is_foreign &&
			      copy[FRAME_HELLO_SIZE] & FRAME_OFFERS_CONTEXT;
	conn->takes_ticket =
		conn->takes_context && copy[FRAME_HELLO_SIZE] & FRAME_OFFERS_TICKET;
	condition_wake(&conn->hello_came);
	wheel_disarm(&conn->rt->wheel, &conn->hello_timer);
	if (len > FRAME_HELLO_SIZE && copy[FRAME_HELLO_SIZE] & UPGRADE_OFFER &&
	    upgrade_is_offered(conn))
		return upgrade_answer(conn, err);
	return 0;
}

static inline bool is_for_client(const struct connection *conn, const struct frame *frame)
{
	switch (frame->kind) {
	case FRAME_REPLY:
	case FRAME_ERROR:
	case FRAME_GOAWAY: return true;
	case FRAME_REQUEST:
	case FRAME_ONE_WAY:
	case FRAME_CANCEL:
		return false;
	default: return !role_serves(conn->role);
	}
}

/* One frame. It is consumed before handlers run. */
static int take_frame(struct connection *conn, const struct frame *frame, const uint8_t *body,
		      struct cell_error *err)
{
	bool for_client;
	int r;

	conn->rt->stats.frames_in++;
	conn->rt->stats.bytes_in += frame->length;
	if (__builtin_expect(!list_is_empty(&conn->rt->taps), 0))
		tap_frame(conn->rt, conn, frame, body, false);
	if (__builtin_expect(!conn->has_hello || frame->kind == FRAME_HELLO, 0))
		return hello(conn, frame, body, err);
	for_client = is_for_client(conn, frame);
	if ((for_client && role_serves(conn->role)) ||
	    (!for_client && conn->role == CONNECTION_CLIENT))
		return cell_fail(err, -EPROTO, "%s from the wrong side",
				 frame_kind_name(frame->kind));
	if (!for_client)
		return server_frame(conn, frame, body, err);
	r = client_frame(conn, frame, body, err);
	if (!conn->is_broken)
		connection_consume(conn, frame);
	return r;
}

static void break_for(struct connection *conn, int r, const struct cell_error *err)
{
	char quoted[256];

	if (r == -ENOMEM) {
		connection_break(conn, CELL_RESOURCE_EXHAUSTED, err->text);
		return;
	}
	conn->rt->stats.broken_peers++;
	cell_log(CELL_LOG_WARN, "connection", "peer_drop",
		 "connection=%" PRIu64 " peer=\"%s\" instance=%" PRIu64 " reason=\"%s\"", conn->id,
		 conn->peer_cell, conn->peer.instance,
		 cell_log_quote(quoted, sizeof quoted, err->text));
	connection_break(conn, CELL_UNAVAILABLE, err->text);
}

/*
 * A client that does not take its answers asks nothing more of us. cellcore treats us in the
 * same way, so we must always read what it sends.
 */
static bool is_choked(const struct connection *conn)
{
	if (CELL_LIKELY(!conn->pauses && !conn->n_outgoing))
		return false;
	return role_serves(conn->role) &&
	       (conn->pauses || conn->n_outgoing >= CONNECTION_OUTGOING_MAX ||
		conn->outgoing_bytes >= CONNECTION_OUTGOING_BYTES_MAX);
}

/* While choked, what lies there unread must not wake us; only room for the answers does. */
static void choke(struct connection *conn, bool is_now)
{
	struct cell_error err;

	if (conn->is_choked == is_now)
		return;
	conn->is_choked = is_now;
	if (conn->carrier.kind == CARRIER_RING)
		ring_pause(&conn->carrier.ring, is_now);
	else if (is_now)
		runtime_unwatch(conn->rt, conn);
	else if (runtime_watch(conn->rt, conn, &err) < 0)
		break_for(conn, err.code, &err);
}

void connection_resume(struct connection *conn)
{
	if (conn->is_broken)
		return;
	if (conn->carrier.kind == CARRIER_RING && !ev_is_active(&conn->lifeline_io))
		conn->lifeline_is_ready = true;
	choke(conn, is_choked(conn));
	runtime_make_hot(conn->rt, conn);
}

void connection_hold(struct connection *conn)
{
	conn->pauses |= CONNECTION_HELD;
}

void connection_release(struct connection *conn)
{
	conn->pauses &= (uint8_t)~CONNECTION_HELD;
	connection_resume(conn);
}

/* The rare work after N frames were taken: queued messages, choking, the lifeline. */
static __attribute__((noinline)) void end_drain(struct connection *conn, unsigned n)
{
	if (!list_is_empty(&conn->outgoing))
		connection_pump(conn);
	if (conn->tx_has_failed && is_choked(conn) && !is_held(conn))
		connection_break(conn, CELL_UNAVAILABLE, "the peer is gone");
	if (conn->is_broken)
		return;
	choke(conn, is_choked(conn));
	if (!conn->lifeline_is_ready || n > 0)
		return;
	conn->lifeline_is_ready = false;
	if (!is_held(conn))
		lifeline_read(conn, false);
	if (!conn->is_broken && !is_held(conn))
		runtime_io_start(conn->rt, &conn->lifeline_io);
}

unsigned connection_drain(struct connection *conn, unsigned budget)
{
	struct runtime *rt = conn->rt;
	uint64_t epoch = rt->epoch;
	unsigned n = 0;

	if (conn->is_broken)
		return 0;
	rt->batch_ns = 0;
	connection_ref(conn);
	while (n < budget && !conn->is_broken && !is_choked(conn)) {
		struct cell_error err;
		const uint8_t *body;
		struct frame frame;
		int r = carrier_peek(&conn->carrier, &frame, &body, &err);

		if (r == CARRIER_EMPTY)
			break;
		if (r == CARRIER_END) {
			connection_break(conn, CELL_UNAVAILABLE, "the peer closed the connection");
			break;
		}
		if (r == 0) {
			if (large_must_wait(conn, &frame))
				break;
			n++;
			r = take_frame(conn, &frame, body, &err);
		}
		if (r < 0)
			break_for(conn, r, &err);
		if (rt->epoch != epoch)
			break;
	}
	/* What it was given room for came first, and was refused. */
	if (CELL_UNLIKELY(conn->granted_bytes != 0) && n > 0 && rt->epoch == epoch)
		large_leave(conn);
	if (!conn->is_broken) {
		/* The last look at whether the peer waits for room: none was sure till now. */
		carrier_release(&conn->carrier);
		if (CELL_UNLIKELY(conn->n_outgoing || conn->pauses || conn->is_choked ||
				  conn->lifeline_is_ready))
			end_drain(conn, n);
	}
	connection_unref(conn);
	return n;
}
