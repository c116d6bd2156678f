/* Methods that stream: uploads, server-sent events, downloads and WebSockets. */
#include "serving.h"

#include "../route/dispatch.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/stream_poll.h>
#include <cell/internal/text.h>

/* A refusal within this time is the status of the reply. A later one is an event. */
#define EVENTS_HEAD_MS 1000
/* Proxies close a connection that is silent for long, and a write shows who has gone. */
#define EVENTS_QUIET_MS 15000
/* After a WebSocket's close, its handler has this long for the messages that it has not read.
 */
#define SOCKET_END_MS 5000
/* When their cell drains, events and WebSockets have this long to end by themselves. */
#define LEAVE_MS 2000
/* A client may send a whole live document at once. Its cell checks the exact limit. */
#define DOCUMENT_MESSAGE_MAX (9u << 20)

/* ---- items to the handler ---- */

int stream_item_send(struct serving *s)
{
	int r = serving_complete(s);

	if (r < 0)
		return r;
	if (!s->stream)
		s->stream = visitor_stream(s->visitor, s->call, (struct cell_bytes){ 0 });
	r = cell_stream_send_bytes(s->stream, s->e.bytes, s->e.len);
	s->e.len = 0;
	return r < 0 ? STREAM_OVER : 0;
}

int stream_upload_end(struct serving *s, struct cell_bytes *ret_reply)
{
	int r = s->e.len || !s->stream ? stream_item_send(s) : 0;

	return r < 0 ? r : cell_stream_end_bytes(s->stream, &ret_reply->at, &ret_reply->len);
}

/* ---- items to the client ---- */

/* Wait until STREAM has one of the STATES, or MS have passed. Returns 1, 0, or a failure. */
static int stream_await(struct serving *s, unsigned states, uint64_t ms)
{
	uint64_t now_ns, until_ns = cell_now_ns() + ms * 1000000;
	int r = 0;

	while (r == 0 && !(stream_poll(s->stream) & states)) {
		now_ns = cell_now_ns();
		if (now_ns >= until_ns)
			return 0;
		r = cell_sleep_ms(s->call, (until_ns - now_ns) / 1000000 + 1);
	}
	return r ?: 1;
}

/* How long the stream may wait, up to MS. 0: it must end, as its cell drains. */
static uint64_t stream_time(struct serving *s, uint64_t ms)
{
	uint64_t now_ms;

	if (!(stream_poll(s->stream) & STREAM_LEAVING))
		return ms;
	now_ms = cell_now_ns() / 1000000;
	s->leaves_ms = s->leaves_ms ?: now_ms + LEAVE_MS;
	return s->leaves_ms > now_ms ? s->leaves_ms - now_ms : 0;
}

/* Returns 1 if a read would not wait, 0 if it would, or a failure. */
static int event_await(struct serving *s)
{
	const unsigned any = STREAM_READABLE | STREAM_AT_END;
	const uint64_t ms = stream_time(s, EVENTS_QUIET_MS);
	int r = ms ? stream_await(s, any | (s->leaves_ms ? 0 : STREAM_LEAVING), ms)
		   : CELL_UNAVAILABLE;

	return r < 0 ? r : !!(stream_poll(s->stream) & any);
}

/* "data: ..." needs no escapes: our JSON has no line ends. */
static int event_write(struct serving *s, const char *head, const void *data, size_t len)
{
	return exchange_write(s->call, s->exchange, head, strlen(head))
		       ?: exchange_write(s->call, s->exchange, data, len)
				  ?: exchange_write(s->call, s->exchange, "\n\n", 2);
}

static int piece_write(struct serving *s, struct cell_bytes piece, bool is_last,
		       struct cell_arena *arena)
{
	int r = s->is_compressed ? serving_compress(s, &piece, is_last, arena) : 0;

	return r ?: exchange_write(s->call, s->exchange, piece.at, piece.len);
}

static bool is_utf8(struct cell_bytes text)
{
	for (size_t at = 0, n; at < text.len; at += n) {
		n = utf8_read((const char *)text.at + at, text.len - at, NULL);
		if (!n)
			return false;
	}
	return true;
}

static int message_write(struct serving *s, struct cell_bytes body, bool is_text)
{
	const struct websocket_message message = { .bytes = body.at,
						   .len = body.len,
						   .is_text = is_text };

	/* A browser would drop the connection, and nobody would learn why. */
	if (is_text && s->plan->out.raw && !is_utf8(body))
		return cell_fail(s->e.err, -EPROTO,
				 "a text frame of the handler is not UTF-8");
	return websocket_write(s->call, s->exchange, &message);
}

/* Pass one reply on to the client. */
static int item_write(struct serving *s, struct cell_bytes item)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const char *head = "data: ";
	struct reply_frame frame;
	struct cell_bytes body;

	if (reply_body_make(&body, s->plan, item, &scratch, s->e.err) < 0 ||
	    reply_frame_make(&frame, s->plan, item, &scratch, s->e.err) < 0)
		return -EPROTO;
	if (s->plan->kind == REST_DOWNLOAD)
		return piece_write(s, body, false, &scratch);
	if (s->plan->kind == REST_SOCKET)
		return message_write(s, body, frame.is_text);
	if (frame.id)
		head = cell_arena_printf(&scratch, "id: %s\ndata: ", frame.id);
	if (!head)
		return no_memory(s->e.err, "an event");
	return event_write(s, head, body.at, body.len);
}

/* The next item. After the last one its bytes are NULL, and this returns the stream's status.
 */
static int item_read(struct serving *s, struct cell_bytes *item)
{
	item->at = cell_stream_recv_bytes(s->stream, &item->len);
	if (item->at)
		return 0;
	item->len = 0;
	return cell_stream_end_bytes(cell_steal(&s->stream), NULL, NULL);
}

/* Send the status and headers of the FIRST reply. Returns STREAM_OVER if no body follows. */
static int replies_begin(struct serving *s, struct cell_bytes first)
{
	struct reply_head head;
	struct cell_bytes piece;
	int r = serving_head(
		s, (struct cell_bytes){ first.len, first.at ?: (const uint8_t *)"" }, &head);

	if (r == 0 && s->plan->kind == REST_EVENTS) {
		head.type = "text/event-stream";
		head.len = EXCHANGE_UNKNOWN;
		/* nginx holds a reply back until its buffer is full, unless it is told this.
		 */
		r = exchange_set_header(s->call, s->exchange, "cache-control", "no-cache")
			    ?: exchange_set_header(s->call, s->exchange, "x-accel-buffering",
						   "no");
	}
	if (r == 0 && s->plan->out.raw &&
	    json_bytes_of(s->plan->out.raw, first.at, first.len, &piece))
		serving_choose_coding(s, &head, piece.len);
	if (r == 0 && head.etag)
		r = serving_tag(s, &head);
	if (r == 0 && (head.status == 204 || head.status == 205 || head.status == 304))
		return exchange_reply(s->call, s->exchange, head.status, NULL, NULL, 0)
			       ?: STREAM_OVER;
	if (s->is_compressed)
		exchange_add_header(s->exchange, "content-encoding", "gzip");
	r = r ? r : exchange_begin(s->call, s->exchange, head.status, head.type, head.len);
	if (r < 0 || !s->exchange->is_head)
		return r;
	exchange_end(s->exchange);
	return STREAM_OVER;
}

/* Write ITEM, if there is one, and all that follow. */
static int replies_write(struct serving *s, struct cell_bytes item)
{
	int r = item.at ? item_write(s, item) : 0;

	while (r == 0 && s->stream) {
		r = s->plan->kind == REST_EVENTS ? event_await(s) : 1;
		if (r == 0)
			r = event_write(s, ":", "", 0);
		else if (r > 0 && (r = item_read(s, &item)) == 0 && item.at)
			r = item_write(s, item);
	}
	if (r == 0 && s->is_compressed)
		r = piece_write(s, (struct cell_bytes){ 0 }, true, cell_arena(s->call));
	return r;
}

/* Open the stream. Events need not wait for the FIRST reply, unless it has the headers. */
static int replies_open(struct serving *s, struct cell_bytes *first)
{
	const unsigned any = STREAM_READABLE | STREAM_AT_END;
	int r;

	s->stream = visitor_stream(s->visitor, s->call,
				   (struct cell_bytes){ s->e.len, s->e.bytes });
	if (s->plan->kind != REST_EVENTS || s->plan->out.bound->n_fields)
		return item_read(s, first);
	r = stream_await(s, any | STREAM_HEADED, EVENTS_HEAD_MS);
	if (r <= 0)
		return r;
	return stream_poll(s->stream) & any ? item_read(s, first) : 0;
}

int stream_replies(struct serving *s)
{
	const struct route *route = s->match->route;
	bool is_events = s->plan->kind == REST_EVENTS;
	struct cell_bytes first = { 0 };
	const char *text;
	int r = replies_open(s, &first);

	for (unsigned i = 1; i < ROUTE_ATTEMPTS && route_missed_handler(s->call, route, r); i++)
		r = replies_open(s, &first);
	if (r == 0 && s->stream && (first.at || (stream_poll(s->stream) & STREAM_HEADED)))
		s->metadata.headers = cell_stream_headers(s->stream);
	r = r ? r : replies_begin(s, first);
	if (r)
		return r < 0 ? r : 0;
	r = replies_write(s, first);
	if (r < 0 && !s->leaves_ms)
		r = visitor_verdict(s->visitor, s->call, r);
	if (r == CELL_UNAVAILABLE &&
	    (s->leaves_ms || (is_events && s->visitor->may_reconnect))) {
		exchange_end(s->exchange); /* with no last event, so a page connects again */
		return 0;
	}
	text = r < 0 ? serving_problem(s, r) : "{}";
	/* A browser connects again after any end, unless the page stops it at these events.
	 */
	if (is_events)
		r = event_write(s,
				r < 0 ? "event: error\ndata: " : "event: end\ndata: ", text,
				strlen(text));
	if (r == 0)
		exchange_end(s->exchange);
	else
		exchange_abort(s->exchange);
	return 0;
}

/* ---- both ways ---- */

/* Pass on a message of the client. Returns -EAGAIN if there is none, or WEBSOCKET_CLOSED. */
static int message_pass(struct serving *s)
{
	struct websocket_message message;
	int r = websocket_read_now(s->call, s->exchange, &message);

	if (r != 0)
		return r;
	r = s->plan->in.raw
		    ? json_add_bytes(&s->e, s->plan->in.raw, message.bytes, message.len)
		    : request_add_json(&s->e, s->plan,
				       (struct cell_bytes){ message.len, message.bytes });
	if (r == 0 && message.is_text && s->plan->in.text_frame)
		r = rest_flag_set(&s->e, s->plan->in.text_frame);
	r = r ? r : stream_item_send(s);
	return r < 0 ? r : 0;
}

static int socket_run(struct serving *s)
{
	int r = 0;

	while (r == 0 && s->stream) {
		unsigned state = stream_poll(s->stream);
		bool has_reply = state & (STREAM_READABLE | STREAM_AT_END);
		const uint64_t ms = stream_time(s, LEAVE_MS);
		struct cell_call *call = s->leaves_ms ? cell_within_ms(s->call, ms) : s->call;
		struct cell_bytes item;

		if (!ms)
			return CELL_UNAVAILABLE;
		r = state & STREAM_WRITABLE ? message_pass(s) : -EAGAIN;
		if (r == -EAGAIN)
			r = has_reply ? 0 : exchange_wait(call, s->exchange);
		if (r == CELL_DEADLINE_EXCEEDED && s->leaves_ms)
			return CELL_UNAVAILABLE;
		if (r == 0 && has_reply && (r = item_read(s, &item)) == 0 && item.at)
			r = item_write(s, item);
	}
	return r;
}

/* The client has closed. Let the handler see that as the end of its requests. */
static void socket_finish(struct serving *s)
{
	uint64_t until_ns = cell_now_ns() + SOCKET_END_MS * UINT64_C(1000000);
	size_t len;

	(void)cell_stream_close_send(s->stream);
	while (cell_now_ns() < until_ns &&
	       stream_await(s, STREAM_READABLE | STREAM_AT_END, SOCKET_END_MS) > 0 &&
	       cell_stream_recv_bytes(s->stream, &len))
		continue;
}

/* Tell the client and the handler which subprotocol the route has chosen. */
static int protocol_answer(struct serving *s)
{
	const char *protocol = s->visitor->protocol;

	if (!protocol && s->plan->n_protocols &&
	    exchange_header(s->exchange, "sec-websocket-protocol"))
		return serving_refuse(s, CELL_INVALID_ARGUMENT, 400,
				      cell_arena_printf(cell_arena(s->call),
							"offer one of these subprotocols: %s",
							s->match->route->mark.protocols));
	if (!protocol)
		return 0;
	exchange_add_header(s->exchange, "sec-websocket-protocol", protocol);
	if (!s->plan->in.protocol)
		return 0;
	return json_add_bytes(&s->e, s->plan->in.protocol, protocol, strlen(protocol));
}

/* Its client gives up after a close code from 4400 to 4499, and tries again after all others.
 */
static bool is_live_document(const struct serving *s)
{
	return strcmp(s->plan->method->in->name, "cell.collab.v1.SocketRequest") == 0;
}

/* The user's login may go on, so the next credential may be good. */
static bool needs_renewal(const struct serving *s)
{
	return s->problem.code == CELL_UNAUTHENTICATED && s->visitor->ticket &&
	       !s->visitor->stream.is_revoked;
}

static void socket_fail(struct serving *s, int r)
{
	(void)serving_problem(s, r);
	if (is_live_document(s) && needs_renewal(s)) {
		websocket_close(s->exchange, 4503, "the credential has ended; renew it");
		return;
	}
	/* Without a text, neither the guard nor the handler has refused the client. */
	if (is_live_document(s) && !s->problem.detail && !s->problem.n_faults) {
		websocket_close(s->exchange, 4503, "");
		return;
	}
	websocket_close(s->exchange, 4000 + s->problem.status,
			problem_message(&s->problem, cell_arena(s->call)));
}

int stream_socket(struct serving *s)
{
	int r;

	if (!s->exchange->wants_websocket)
		return serving_refuse(s, CELL_FAILED_PRECONDITION, 426,
				      "this is a WebSocket: connect with ws:// or wss://");
	r = protocol_answer(s);
	if (r < 0)
		return r;
	if (is_live_document(s))
		s->exchange->body_max = DOCUMENT_MESSAGE_MAX;
	if (websocket_accept(s->call, s->exchange) < 0)
		return 0;
	if (is_live_document(s))
		websocket_set_fault_code(s->exchange, 4400);
	s->stream = visitor_stream(s->visitor, s->call, (struct cell_bytes){ 0 });
	if (s->e.len || s->plan->in.bound->n_fields)
		(void)stream_item_send(s);
	r = socket_run(s);
	if (r == WEBSOCKET_CLOSED) {
		socket_finish(s);
	} else if (r == CELL_UNAVAILABLE && s->leaves_ms) {
		websocket_close(s->exchange, 1001, "");
	} else if (r < 0) {
		socket_fail(s, r);
	} else {
		websocket_close(s->exchange, 1000, "");
	}
	return 0;
}
