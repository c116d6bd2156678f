#include "connection.h"

#include "client.h"
#include "large.h"
#include "payload.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <stdlib.h>
#include <string.h>

/* Sizes of a buffer that is worth keeping. */
#define SPARE_MIN (64u * 1024)
#define SPARE_MAX (4u * 1024 * 1024)

/* Room that large bodies leave in a carrier for small frames. */
#define HEADROOM (RING_SIZE - 2 * (FRAME_HEADER_SIZE + FRAME_BODY_MAX))

/* One large buffer is kept: given back each time it costs more in page faults than to fill. */
static void outgoing_release(struct runtime *rt, struct outgoing *out)
{
	if (rt->spare_outgoing || out->size < SPARE_MIN || out->size > SPARE_MAX) {
		free(out);
		return;
	}
	rt->spare_outgoing = out;
	rt->spare_outgoing_size = out->size;
	runtime_trim_later(rt);
}

/*
 * Payloads are counted apart: their memory is charged elsewhere, and one that takes long to send
 * must not keep other bodies from beginning, nor us from hearing that it is not wanted.
 */
static void count_started(struct connection *conn, struct outgoing *out)
{
	out->is_started = true;
	if (out->payload) {
		conn->n_started_payloads++;
		conn->started_payload_bytes += out->frame.total;
		return;
	}
	conn->n_started++;
	conn->started_bytes += out->frame.total;
	conn->n_waiting_small -= out->frame.total <= FRAME_BODY_MAX;
}

static void count_ended(struct connection *conn, const struct outgoing *out)
{
	conn->n_outgoing--;
	if (out->payload) {
		conn->n_outgoing_payloads--;
		if (!out->is_started)
			return;
		conn->n_started_payloads--;
		conn->started_payload_bytes -= out->frame.total;
		return;
	}
	conn->outgoing_bytes -= out->frame.total;
	large_sent(conn->rt, out->frame.total);
	if (out->is_started) {
		conn->n_started--;
		conn->started_bytes -= out->frame.total;
	} else if (out->frame.total <= FRAME_BODY_MAX) {
		conn->n_waiting_small--;
	}
}

static void outgoing_free(struct connection *conn, struct outgoing *out)
{
	list_unlink(&out->node);
	count_ended(conn, out);
	/* Else the loop would find room again and again, and never look at its sockets. */
	if (list_is_empty(&conn->outgoing))
		conn->wants_room = false;
	payload_unref(out->payload);
	outgoing_release(conn->rt, out);
}

/*
 * Publishing and waking once per turn is cheapest; but while the peer polls, it may as well
 * begin with the first few frames of a batch, on its own CPU.
 */
#define FRAMES_HELD_BACK 8

static inline void publish_early(struct connection *conn)
{
	if (conn->carrier.kind != CARRIER_RING || ++conn->n_held_back < FRAMES_HELD_BACK)
		return;
	conn->n_held_back = 0;
	if (ring_peer_is_awake(&conn->carrier.ring))
		(void)carrier_flush(&conn->carrier);
}

static inline void count_out(struct connection *conn, const struct frame *frame,
			     const uint8_t *body)
{
	struct runtime *rt = conn->rt;

	rt->stats.frames_out++;
	rt->stats.bytes_out += frame->length;
	publish_early(conn);
	if (__builtin_expect(!list_is_empty(&rt->taps), 0))
		tap_frame(rt, conn, frame, body, true);
}

/*
 * May a new frame of CALL_ID go out now, before those that wait? Large bodies that wait for
 * their turn to begin hold nothing small up; whatever waits for room does.
 */
static bool may_overtake(const struct connection *conn, uint64_t call_id)
{
	if (conn->n_waiting_small > 0)
		return false;
	for (struct list *at = conn->outgoing.next; at != &conn->outgoing; at = at->next)
		if (list_entry(at, struct outgoing, node)->frame.call_id == call_id)
			return false;
	return true;
}

static inline bool may_go_first(const struct connection *conn, uint64_t call_id)
{
	return conn->n_outgoing == 0 || may_overtake(conn, call_id);
}

static inline bool begins_call(const struct frame *frame)
{
	return frame->kind == FRAME_REQUEST || frame->kind == FRAME_ONE_WAY;
}

/*
 * Calls begin with rising ids: a request that was overtaken while it waited, of which nothing
 * has left, gets a new one.
 */
static void begin_call_late(struct connection *conn, struct frame *frame)
{
	uint64_t id = frame->call_id;

	if (!frame->code)
		return; /* a payload, whose metadata began the call */
	frame->call_id = client_renumber(conn, id);
	conn->last_begun_id = frame->call_id;
	for (struct list *at = conn->outgoing.next; at != &conn->outgoing; at = at->next) {
		struct outgoing *out = list_entry(at, struct outgoing, node);

		if (out->frame.call_id == id)
			out->frame.call_id = frame->call_id;
	}
}

static inline void begin_call(struct connection *conn, struct frame *frame)
{
	if (__builtin_expect(frame->call_id > conn->last_begun_id, 1))
		conn->last_begun_id = frame->call_id;
	else
		begin_call_late(conn, frame);
}

/* Whether FRAME is a request or reply that no other is likely to follow in this turn. */
static inline bool is_lone(const struct connection *conn, const struct frame *frame)
{
	if (conn->rt->batch.fn)
		return false;
	if (frame->kind == FRAME_REPLY)
		return ring_is_caught_up(&conn->carrier.ring);
	return frame->kind == FRAME_REQUEST && conn->n_pending == 1;
}

/* The message of LENGTH bytes at AT + FRAME_HEADER_SIZE is complete, and so leaves. */
static inline __attribute__((always_inline)) void
send_whole(struct connection *conn, struct frame *frame, size_t length, uint8_t *at)
{
	if (begins_call(frame))
		begin_call(conn, frame);
	carrier_commit_whole(&conn->carrier, frame, (uint32_t)length, at);
	/* A peer that polls for it need not wait while we clean up and end the turn. */
	if (conn->carrier.kind == CARRIER_RING && is_lone(conn, frame) &&
	    ring_peer_is_awake(&conn->carrier.ring))
		(void)carrier_flush(&conn->carrier);
	else if (!conn->is_dirty)
		runtime_make_dirty(conn->rt, conn);
	count_out(conn, frame, at + FRAME_HEADER_SIZE);
}

static struct outgoing *outgoing_new(struct connection *conn, const struct frame *frame,
				     size_t bound)
{
	struct runtime *rt = conn->rt;
	struct outgoing *out;
	size_t size;

	if (!cell_add(sizeof *out, bound, &size))
		return NULL;
	if (rt->spare_outgoing && size > SPARE_MIN && size <= rt->spare_outgoing_size) {
		out = rt->spare_outgoing;
		size = rt->spare_outgoing_size;
		rt->spare_outgoing = NULL;
	} else {
		out = malloc(size);
		if (!out)
			return NULL;
	}
	out->frame = *frame;
	out->size = size;
	out->sent = 0;
	out->is_started = false;
	out->pieces.n = out->piece = out->piece_at = 0;
	out->payload = NULL;
	out->at = out->bytes;
	return out;
}

static void outgoing_push(struct connection *conn, struct outgoing *out, struct frame *frame,
			  size_t len)
{
	out->frame.total = (uint32_t)len;
	frame->total = (uint32_t)len;
	list_append(&conn->outgoing, &out->node);
	conn->n_outgoing++;
	if (out->payload) {
		conn->n_outgoing_payloads++;
	} else {
		conn->n_waiting_small += len <= FRAME_BODY_MAX;
		conn->outgoing_bytes += len;
		large_sends(conn->rt, len);
	}
	connection_pump(conn);
}

static void break_for_ring(struct connection *conn)
{
	conn->rt->stats.broken_peers++;
	connection_break(conn, CELL_UNAVAILABLE, "the peer broke its ring");
}

static int check_size(const struct connection *conn, size_t len, struct cell_error *err)
{
	uint32_t max = conn->theirs.message_max;

	if (conn->carrier.kind == CARRIER_PACKET)
		max = CARRIER_PACKET_BODY_MAX;
	if (len <= max)
		return 0;
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
			 "a body of %zu bytes, %s takes %u; build larger ones with "
			 "cell_payload_new()",
			 len, *conn->peer_cell ? conn->peer_cell : "its caller", max);
}

/* Copy the next N bytes of the body of OUT to TO. */
static void outgoing_copy(struct outgoing *out, uint8_t *to, size_t n)
{
	while (n > 0) {
		const struct cell_chunk *piece = &out->pieces.items[out->piece];
		size_t part = n;

		if (out->piece == out->pieces.n || out->at < piece->at) {
			if (out->piece < out->pieces.n && part > (size_t)(piece->at - out->at))
				part = (size_t)(piece->at - out->at);
			memcpy(to, out->at, part);
			out->at += part;
		} else {
			if (part > piece->len - out->piece_at)
				part = piece->len - out->piece_at;
			memcpy(to, piece->bytes + out->piece_at, part);
			out->piece_at += part;
			if (out->piece_at == piece->len) {
				out->piece++;
				out->piece_at = 0;
			}
		}
		to += part;
		n -= part;
	}
}

int connection_send(struct connection *conn, struct frame *frame,
		    const struct cell_message_type *type, const void *message,
		    const struct frame_metadata *metadata, bool is_lent,
		    struct cell_error *err)
{
	size_t extra = metadata ? frame_metadata_size(metadata) : 0;
	size_t bound = type->bound(message);
	struct outgoing *out;
	uint8_t *at, *end;
	size_t len;
	bool broken;
	int r;

	if (conn->is_broken)
		return cell_fail(err, CELL_UNAVAILABLE, "the connection to %s is closed",
				 conn->peer_cell);
	if (bound > FRAME_MESSAGE_MAX * 2ul)
		return message_check_ranges(type, message, err)
			       ?: check_size(conn, bound, err);
	if (extra)
		frame->flags |= FRAME_FLAG_METADATA;
	if (bound + extra <= FRAME_BODY_MAX && may_go_first(conn, frame->call_id)) {
		at = carrier_reserve(&conn->carrier, bound + extra, &broken);
		if (at) {
			uint8_t *body = at + FRAME_HEADER_SIZE;

			end = extra ? frame_metadata_encode(metadata, body) : body;
			end = type->encode(message, end);
			send_whole(conn, frame, (size_t)(end - body), at);
			return 0;
		}
		if (broken) {
			break_for_ring(conn);
			return cell_fail(err, CELL_UNAVAILABLE, "%s broke its ring",
					 conn->peer_cell);
		}
	}
	is_lent = is_lent && bound > FRAME_BODY_MAX && type->encode_around;
	out = outgoing_new(conn, frame, (is_lent ? type->bound_around(message) : bound) + extra);
	if (!out)
		return cell_fail(err, -ENOMEM, "a body of %zu bytes", bound);
	end = extra ? frame_metadata_encode(metadata, out->bytes) : out->bytes;
	end = is_lent ? type->encode_around(message, end, &out->pieces)
		      : type->encode(message, end);
	len = (size_t)(end - out->bytes);
	for (size_t i = 0; i < out->pieces.n; i++)
		len += out->pieces.items[i].len;
	r = check_size(conn, len, err);
	if (r < 0) {
		outgoing_release(conn->rt, out);
		return r;
	}
	outgoing_push(conn, out, frame, len);
	return 0;
}

int connection_send_bytes(struct connection *conn, struct frame *frame, const void *bytes,
			  size_t len, struct cell_error *err)
{
	struct outgoing *out;
	uint8_t *at;
	bool broken;
	int r;

	if (conn->is_broken)
		return cell_fail(err, CELL_UNAVAILABLE, "the connection to %s is closed",
				 conn->peer_cell);
	r = check_size(conn, len, err);
	if (r < 0)
		return r;
	if (len <= FRAME_BODY_MAX && may_go_first(conn, frame->call_id)) {
		at = carrier_reserve(&conn->carrier, len, &broken);
		if (at) {
			if (len)
				memcpy(at + FRAME_HEADER_SIZE, bytes, len);
			send_whole(conn, frame, len, at);
			return 0;
		}
	}
	out = outgoing_new(conn, frame, len);
	if (!out)
		return cell_fail(err, -ENOMEM, "a body of %zu bytes", len);
	if (len)
		memcpy(out->bytes, bytes, len);
	outgoing_push(conn, out, frame, len);
	return 0;
}

int connection_send_payload(struct connection *conn, struct frame *frame,
			    struct cell_payload *payload, struct cell_error *err)
{
	struct outgoing *out;
	struct cell_chunk *piece;
	size_t len;

	if (conn->n_outgoing_payloads == CONNECTION_PAYLOADS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s has not taken earlier payloads",
				 conn->peer_cell);
	out = outgoing_new(conn, frame, 0);
	if (!out)
		return cell_fail(err, -ENOMEM, "sending a payload");
	out->frame.flags |= FRAME_FLAG_MEMFD;
	out->payload = payload_ref(payload);
	piece = &out->pieces.items[out->pieces.n++];
	piece->at = out->bytes;
	piece->bytes = payload_message(payload, &piece->len);
	len = piece->len;
	outgoing_push(conn, out, frame, len);
	return 0;
}

void connection_send_status(struct connection *conn, uint8_t kind, uint8_t channel,
			    uint64_t call_id, int code, const char *text)
{
	struct frame frame = {
		.kind = kind, .channel = channel, .call_id = call_id,
		.code = cell_status_to_wire(code),
	};

	(void)connection_send_bytes(conn, &frame, text, strlen(text), NULL);
}

/*
 * Two sides that copy at the same time go on most evenly with a few fragments in the ring;
 * two that take turns on one CPU have the fewest turns with large ones.
 */
static size_t fragment_max(const struct connection *conn, size_t total)
{
	if (total <= FRAME_BODY_MAX || conn->carrier.kind != CARRIER_RING ||
	    conn->bulk_wake.is_on_one_cpu)
		return FRAME_BODY_MAX;
	return FRAME_BODY_MAX / 2;
}

/* Send the next fragment of OUT; false if there is no room for it. */
static bool pump_fragment(struct connection *conn, struct outgoing *out)
{
	size_t total = out->frame.total;
	size_t left = total - out->sent;
	/* A metadata block stays in one frame. */
	size_t max = !out->sent && out->frame.flags & FRAME_FLAG_METADATA
			     ? FRAME_BODY_MAX
			     : fragment_max(conn, total);
	size_t n = left < max ? left : max;
	size_t headroom = total > FRAME_BODY_MAX ? HEADROOM : 0;
	bool broken = false;
	struct frame frame;
	uint8_t *at;

	conn->room_needed = frame_ring_size(n) + headroom;
	at = NULL;
	if (!headroom || carrier_room(&conn->carrier, &broken) >= conn->room_needed)
		at = carrier_reserve(&conn->carrier, n, &broken);
	if (broken)
		break_for_ring(conn);
	if (!at)
		return false;
	outgoing_copy(out, at + FRAME_HEADER_SIZE, n);
	if (!out->is_started && begins_call(&out->frame))
		begin_call(conn, &out->frame);
	frame = out->frame;
	frame.length = (uint32_t)n;
	if (out->sent > 0) {
		frame.total = 0;
		frame.timeout_ns = 0;
		frame.flags &= (uint16_t)~(FRAME_FLAG_METADATA | FRAME_FLAG_MEMFD);
	}
	if (n < left)
		frame.flags |= FRAME_FLAG_MORE;
	carrier_commit(&conn->carrier, &frame);
	count_out(conn, &frame, at + FRAME_HEADER_SIZE);
	if (total > FRAME_BODY_MAX) {
		conn->bulk_waits = CONNECTION_BULK_WAITS;
		/* While we copy the next one, the peer may as well copy this one. */
		if (conn->carrier.kind == CARRIER_RING && ring_peer_is_awake(&conn->carrier.ring))
			(void)carrier_flush(&conn->carrier);
	}
	out->sent += n;
	if (!out->is_started)
		count_started(conn, out);
	if (out->sent < total)
		return true;
	if (begins_call(&out->frame))
		client_sent(conn, out->frame.call_id);
	outgoing_free(conn, out);
	return true;
}

/* Whether something of the same call stands before OUT. */
static bool is_behind(const struct connection *conn, const struct outgoing *out)
{
	for (struct list *at = conn->outgoing.next; at != &out->node; at = at->next)
		if (list_entry(at, struct outgoing, node)->frame.call_id == out->frame.call_id)
			return true;
	return false;
}

/* Whether OUT may not begin before a body that is under way has ended. */
static bool exceeds_limits(const struct connection *conn, const struct outgoing *out)
{
	if (out->payload)
		return conn->n_started_payloads > 0 &&
		       conn->started_payload_bytes + out->frame.total >
			       conn->theirs.payload_max + FRAME_PAYLOAD_PREFIX;
	return out->frame.total > FRAME_BODY_MAX &&
	       (conn->n_started >= CONNECTION_ASSEMBLIES_MAX ||
		(conn->n_started > 0 && conn->started_bytes + out->frame.total >
						CONNECTION_ASSEMBLY_BYTES_MAX));
}

/*
 * One fragment of each body that is under way, in turn; the next large body begins when
 * fewer than the receiver's limits are. Small ones do not wait for that.
 */
void connection_pump(struct connection *conn)
{
	bool any = !list_is_empty(&conn->outgoing);
	bool sent = false;

	while (any && !conn->is_broken) {
		struct list *at = conn->outgoing.next;
		bool is_full[2] = { false, false }; /* bodies, payloads */

		any = false;
		while (at != &conn->outgoing) {
			struct outgoing *out = list_entry(at, struct outgoing, node);

			at = at->next;
			if (!out->is_started && is_behind(conn, out))
				continue; /* the parts of one call stay in order */
			if (!out->is_started &&
			    (out->payload || out->frame.total > FRAME_BODY_MAX)) {
				bool *full = &is_full[out->payload != NULL];

				*full = *full || exceeds_limits(conn, out);
				if (*full)
					continue; /* nor does a later one of them begin before it */
			}
			if (!pump_fragment(conn, out)) {
				any = false;
				goto full;
			}
			any = sent = true;
		}
		any = any && !list_is_empty(&conn->outgoing);
	}
full:
	if (conn->is_broken)
		return;
	conn->wants_room = !list_is_empty(&conn->outgoing);
	if (sent)
		runtime_make_dirty(conn->rt, conn);
	if (!conn->wants_room)
		runtime_check_drained(conn->rt);
	else if (conn->carrier.kind == CARRIER_RING)
		/* It may be asleep with a flag that says nothing of room: it must sleep anew. */
		runtime_make_hot(conn->rt, conn);
}

bool connection_has_begun(const struct connection *conn, uint64_t call_id)
{
	for (struct list *at = conn->outgoing.next; at != &conn->outgoing; at = at->next) {
		const struct outgoing *out = list_entry(at, struct outgoing, node);

		if (out->frame.call_id == call_id && begins_call(&out->frame))
			return out->is_started;
	}
	return true;
}

/* Take back what was not sent of CALL_ID. True if its first fragment had left. */
bool connection_unsend(struct connection *conn, uint64_t call_id)
{
	bool had_left = true;
	struct list *at = conn->outgoing.next;

	while (!conn->is_broken && at != &conn->outgoing) {
		struct outgoing *out = list_entry(at, struct outgoing, node);

		at = at->next;
		if (out->frame.call_id != call_id)
			continue;
		if (out->frame.kind == FRAME_REQUEST && out->frame.code && !out->is_started)
			had_left = false;
		outgoing_free(conn, out);
	}
	return had_left;
}

void connection_unsend_all(struct connection *conn)
{
	while (!list_is_empty(&conn->outgoing))
		outgoing_free(conn, list_entry(conn->outgoing.next, struct outgoing, node));
}

bool connection_unsend_payload(struct connection *conn, uint64_t call_id)
{
	for (struct list *at = conn->outgoing.next; at != &conn->outgoing; at = at->next) {
		struct outgoing *out = list_entry(at, struct outgoing, node);

		if (out->frame.call_id == call_id && out->frame.kind == FRAME_REPLY &&
		    out->payload) {
			outgoing_free(conn, out);
			return true;
		}
	}
	return false;
}
