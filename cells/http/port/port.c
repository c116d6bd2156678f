#include "port.h"

#include "../door.h"
#include "../grpc/metadata.h"
#include "../guard/visitor.h"
#include "../route/dispatch.h"
#include "../route/port.h"
#include "spool.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <cell/internal/http/port.h>
#include <cell/internal/memory.h>
#include <cell/internal/own_error.h>
#include <cell/internal/stream_poll.h>
#include <cell/internal/text.h>
#include <cell/log.h>
#include <strings.h>
#include <sys/param.h>

#include <http_port.cell.h>

/*
 * A body up to this size is read before the program hears of the request. So a slow client
 * holds none of its workers, and the request can go to another instance.
 */
#define GATHER_MAX (64u << 10)

#define ATTEMPTS_MAX 3

struct passage {
	const struct door *door;
	struct cell_call *call;
	struct exchange *exchange;
	struct visitor *visitor;
	struct cell_stream *stream;
	struct http_port_piece first;
	struct buffer headers, body; /* of the first piece */
	struct spool spool;          /* then BODY has its current piece */
	bool is_duplex;
	bool has_read_all;  /* of the request, before its first piece left */
	bool is_sending;    /* more of the request is to come */
	bool has_sent_more; /* than the first piece */
	bool is_endless;    /* the reply is a WebSocket or an event stream */
	bool is_grpc;       /* the reply ends with a status in its trailers */
	bool has_reply_ended;
	bool was_refused; /* the instance drains, and has not begun the request */
};

/* ---- the request ---- */

/* Whether the header Connection says that NAME is only for this connection. */
static bool is_listed(const char *connection, const char *name)
{
	const size_t name_len = strlen(name);

	for (size_t len; *(connection += strspn(connection, ", \t")); connection += len) {
		len = strcspn(connection, ", \t");
		if (len == name_len && strncasecmp(connection, name, len) == 0)
			return strcmp(name, "te") != 0;
	}
	return false;
}

static bool is_grpc(const char *type)
{
	const char *rest = text_after(type, "application/grpc");

	return rest && strchr("+;", *rest);
}

/* Whether the program may answer while the client still sends, and the client wait for that.
 */
static bool is_duplex(const struct exchange *exchange, const struct http_port_mark *mark)
{
	const char *type = exchange_header(exchange, "content-type") ?: "";

	if (is_grpc(type) || starts_with(type, "application/connect+"))
		return true;
	for (size_t i = 0; i < mark->n_duplex; i++)
		if (port_prefix_has(mark->duplex[i], exchange->path))
			return true;
	return false;
}

static int body_store(struct passage *passage)
{
	const int r = spool_add(&passage->spool, passage->door->state, &passage->body,
				cell_error_slot(passage->call));

	if (r != SPOOL_FULL)
		return r;
	exchange_refuse(passage->call, passage->exchange, 411,
			"a body of this size needs a Content-Length");
	return cell_refuse(passage->call, CELL_RESOURCE_EXHAUSTED,
			   "a body without a length is over 4 GiB, or the state folder has "
			   "too little room for it");
}

/* Read the whole body. A large one goes to the spool. */
static int body_gather(struct passage *passage)
{
	const uint8_t *bytes;
	size_t len;

	do {
		int r = exchange_read(passage->call, passage->exchange, &bytes, &len);

		if (r < 0)
			return r;
		buffer_add(&passage->body, bytes, len);
		if (passage->body.failed)
			return no_memory(cell_error_slot(passage->call), "a request");
		if (buffer_len(&passage->body) > GATHER_MAX ||
		    (!len && passage->spool.is_open))
			r = body_store(passage);
		if (r < 0)
			return r;
	} while (len);
	passage->has_read_all = true;
	return 0;
}

/* Take what has come of a stream. For most calls of gRPC, that is all. */
static int body_peek(struct passage *passage)
{
	while (!passage->has_read_all && buffer_len(&passage->body) < GATHER_MAX) {
		const uint8_t *bytes;
		size_t len;
		const int r =
			exchange_read_now(passage->call, passage->exchange, &bytes, &len);

		if (r < 0)
			return r == -EAGAIN ? 0 : r;
		buffer_add(&passage->body, bytes, len);
		passage->has_read_all = len == 0;
	}
	return 0;
}

/* In HTTP/1.1, only a body without a length can have trailers. */
static bool length_is_open(const struct exchange *exchange)
{
	return exchange->body_len == EXCHANGE_UNKNOWN ||
	       (exchange->is_http2 && exchange_header(exchange, "trailer"));
}

/* Read as much of the body as must come before the program hears of the request. */
static int body_begin(struct passage *passage)
{
	const struct exchange *exchange = passage->exchange;

	if (exchange->wants_websocket)
		return 0;
	if (exchange->body_len <= GATHER_MAX)
		return body_gather(passage);
	if (!length_is_open(exchange))
		return 0;
	return passage->is_duplex ? body_peek(passage) : body_gather(passage);
}

/* Django under WSGI, for one, takes a body without a length for an empty one. */
static void length_set(struct passage *passage)
{
	struct exchange *exchange = passage->exchange;
	struct http_port_piece *first = &passage->first;

	if (!length_is_open(exchange)) {
		first->has_length = exchange_header(exchange, "content-length");
		first->length = exchange->body_len;
	} else if (!passage->is_duplex && passage->has_read_all) {
		first->has_length = true;
		first->length = passage->spool.len + buffer_len(&passage->body);
	}
	if (passage->has_read_all && exchange_trailers(exchange).len)
		first->has_length = false;
}

static int first_make(struct passage *passage)
{
	struct exchange *exchange = passage->exchange;
	const char *connection = exchange_header(exchange, "connection") ?: "";
	const char *target = exchange_target(exchange);
	struct cell_bytes trailers = { 0 };
	const int r = body_begin(passage);
	const bool is_whole = passage->has_read_all && !passage->spool.is_open;

	if (r < 0)
		return r;
	if (is_whole)
		trailers = exchange_trailers(exchange);
	for (size_t i = 0; i < exchange->n_headers; i++)
		if (!is_listed(connection, exchange->headers[i].name))
			port_header_add(&passage->headers, exchange->headers[i].name,
					exchange->headers[i].value);
	if (!target || passage->headers.failed || passage->body.failed)
		return no_memory(cell_error_slot(passage->call), "a request");
	passage->first = (struct http_port_piece){
		.method = exchange->is_head ? "HEAD" : exchange->method,
		.n_target = strlen(target),
		.target = (const uint8_t *)target,
		.n_host = strlen(exchange->host),
		.host = (const uint8_t *)exchange->host,
		.is_https = strcmp(exchange->scheme, "https") == 0,
		.client = exchange->client,
		.wants_websocket = exchange->wants_websocket,
		.n_headers = buffer_len(&passage->headers),
		.headers = buffer_front(&passage->headers),
		.n_body = buffer_len(&passage->body),
		.body = buffer_front(&passage->body),
		.n_trailers = trailers.len,
		.trailers = trailers.at,
		.is_last = is_whole,
	};
	length_set(passage);
	return 0;
}

/* The program may answer before it has read all. Its reply counts then. */
static int piece_send(struct passage *passage, const struct http_port_piece *piece)
{
	const int r = cell_stream_send(passage->stream, piece);

	return r < 0 && (stream_poll(passage->stream) & STREAM_DONE) ? 0 : r;
}

static int body_next(struct passage *passage, struct http_port_piece *piece)
{
	int r;

	if (!passage->spool.is_open)
		return exchange_read_now(passage->call, passage->exchange, &piece->body,
					 &piece->n_body);
	r = spool_read(&passage->spool, &passage->body, cell_error_slot(passage->call));
	piece->body = buffer_front(&passage->body);
	piece->n_body = buffer_len(&passage->body);
	return r;
}

/* Pass on the next part of the body, or wait for one. */
static int body_move(struct passage *passage)
{
	struct http_port_piece piece = { .method = "", .client = "" };
	int r = body_next(passage, &piece);

	if (r == -EAGAIN)
		return exchange_wait(passage->call, passage->exchange);
	if (r < 0)
		return r;
	if (!piece.n_body) {
		const struct cell_bytes trailers = exchange_trailers(passage->exchange);

		piece.n_trailers = trailers.len;
		piece.trailers = trailers.at;
		piece.is_last = true;
		passage->is_sending = false;
	}
	passage->has_sent_more = true;
	return piece_send(passage, &piece);
}

/* Only the instance knows that its program needs a length. Read the rest, and tell it. */
static int length_send(struct passage *passage)
{
	struct http_port_piece piece = { .method = "", .client = "", .has_length = true };
	int r = 0;

	if (passage->has_sent_more)
		return cell_refuse(passage->call, CELL_INTERNAL,
				   "the instance asks for a length too late");
	/* This frees the first piece's body, so the request cannot go to another instance. */
	passage->has_sent_more = true;
	buffer_clear(&passage->body);
	passage->is_duplex = passage->exchange->may_idle = false;
	if (!passage->has_read_all)
		r = body_gather(passage);
	if (r < 0)
		return r;
	piece.n_body = buffer_len(&passage->body);
	piece.body = buffer_front(&passage->body);
	piece.length = passage->first.n_body + passage->spool.len + piece.n_body;
	piece.is_last = !passage->spool.is_open;
	if (piece.is_last) {
		piece.n_trailers = exchange_trailers(passage->exchange).len;
		piece.trailers = exchange_trailers(passage->exchange).at;
	}
	passage->is_sending = !piece.is_last;
	return piece_send(passage, &piece);
}

/* ---- the reply ---- */

static int reply_refuse(struct passage *passage)
{
	return cell_wrap(cell_error_slot(passage->call), CELL_INTERNAL,
			 "the program's reply");
}

/* Set the headers or trailers FIELDS, but for those that the server sets itself. */
static int fields_set(struct passage *passage, struct cell_bytes fields,
		      const char **ret_type)
{
	struct exchange_header field;

	while (port_header_next(&fields, &field)) {
		if (strcmp(field.name, "transfer-encoding") == 0 &&
		    strcasecmp(field.value, "chunked") != 0)
			return cell_refuse(passage->call, CELL_INTERNAL,
					   "the program's Transfer-Encoding is not chunked");
		if (exchange_owns_header(field.name))
			continue;
		if (exchange_set_header(passage->call, passage->exchange, field.name,
					field.value) < 0)
			return reply_refuse(passage);
		if (ret_type && strcmp(field.name, "content-type") == 0)
			*ret_type = field.value;
	}
	return 0;
}

static bool has_field(struct cell_bytes fields, const char *name)
{
	struct exchange_header field;

	while (port_header_next(&fields, &field))
		if (strcmp(field.name, name) == 0)
			return true;
	return false;
}

static int reply_begin(struct passage *passage, const struct http_port_piece *piece)
{
	const struct cell_bytes headers = { .at = piece->headers, .len = piece->n_headers };
	struct exchange *exchange = passage->exchange;
	uint64_t len = piece->has_length ? piece->length : EXCHANGE_UNKNOWN;
	const char *type = "";
	int r = fields_set(passage, headers, &type);

	if (r < 0)
		return r;
	/* gRPC's "trailers only" must end with its headers. */
	if (!piece->has_length && piece->is_last && !piece->n_body && !exchange->is_head)
		len = 0;
	if (piece->n_trailers || has_field(headers, "trailer"))
		len = EXCHANGE_UNKNOWN;
	passage->is_grpc = exchange->is_http2 && len == EXCHANGE_UNKNOWN && is_grpc(type);
	/* Events that answer a POST have an end, and their client does not ask again. */
	passage->is_endless = len == EXCHANGE_UNKNOWN &&
			      starts_with(type, "text/event-stream") &&
			      strcmp(exchange->method, "GET") == 0;
	passage->is_endless |= piece->status == 101;
	if (passage->is_endless && !exchange->may_idle &&
	    (r = exchange_admit_stream(passage->call, exchange)) < 0)
		return r;
	if (piece->status == 101) {
		r = exchange_switch(passage->call, exchange);
		passage->is_sending = r == 0;
	} else {
		r = exchange_begin(passage->call, exchange, piece->status, NULL, len);
	}
	if (r == 0 && passage->is_endless)
		exchange_set_endless(exchange);
	return r == CELL_INVALID_ARGUMENT ? reply_refuse(passage) : r;
}

static int reply_move(struct passage *passage)
{
	const struct http_port_piece *piece = cell_stream_recv(passage->stream);
	struct exchange *exchange = passage->exchange;
	int r = 0;

	if (!piece || passage->has_reply_ended)
		return cell_refuse(passage->call, CELL_INTERNAL,
				   "a piece of the reply is wrong");
	if (!piece->status && !exchange_has_begun(exchange)) {
		if (piece->wants_length)
			return length_send(passage);
		passage->is_sending = !passage->first.is_last && !exchange->wants_websocket;
		return 0;
	}
	if (!exchange_has_begun(exchange))
		r = reply_begin(passage, piece);
	if (r == 0 && piece->n_body)
		r = exchange_write(passage->call, exchange, piece->body, piece->n_body);
	if (r < 0 || !piece->is_last)
		return r;
	r = fields_set(passage,
		       (struct cell_bytes){ .at = piece->trailers, .len = piece->n_trailers },
		       NULL);
	if (r < 0)
		return r;
	exchange_end(exchange);
	passage->has_reply_ended = true;
	passage->is_sending = false;
	return 0;
}

/* ---- both ---- */

/*
 * Move pieces both ways until the call has ended. Each side is read only while the other has
 * room, so the slower one sets the pace. The end of our task cancels a call that is left.
 */
static int pieces_move(struct passage *passage)
{
	struct cell_event never = { 0 };
	int r = piece_send(passage, &passage->first);

	passage->is_sending = false; /* until the instance asks for more */
	while (r == 0) {
		const unsigned state = stream_poll(passage->stream);

		if (state & STREAM_READABLE) {
			r = reply_move(passage);
		} else if (state & STREAM_DONE) {
			passage->was_refused = state & STREAM_REFUSED;
			return cell_stream_end(passage->stream, NULL);
		} else if ((state & STREAM_LEAVING) && passage->is_endless) {
			/* The client connects again, and then reaches another instance. */
			exchange_abort(passage->exchange);
			passage->has_reply_ended = true;
			return 0;
		} else if (passage->is_sending && (state & STREAM_WRITABLE)) {
			r = body_move(passage);
		} else {
			r = cell_event_wait(passage->call,
					    &never); /* the stream's news end it */
		}
	}
	return r;
}

/*
 * The call for the client's own instance: that with the highest hash of both. So all doors
 * agree, and a new or lost instance moves only its share of the clients.
 */
static struct cell_call *sticky_call(const struct passage *passage)
{
	const struct route *route = passage->visitor->route;
	const char *client = passage->exchange->client;
	const struct route_pin *pin = &route->port->pin;
	const struct witness *best = NULL;
	struct cell_call *any;
	uint64_t most = 0;

	if (follow_pin(passage->door, passage->call, route, &route->port->pin, &any) < 0)
		return passage->call;
	for (size_t i = 0; i < pin->n_instances; i++) {
		const struct witness *it = &pin->instances[i];
		const char *at = strchr(it->place, '@');
		const char *node = at ? at + 1 : passage->door->node;
		const uint64_t hash = hash_bytes(hash_bytes(it->instance, node, strlen(node)),
						 client, strlen(client));

		if (!best || hash > most) {
			best = it;
			most = hash;
		}
	}
	/* The list may change while the call waits. */
	return best ? cell_to(passage->call,
			      cell_arena_strdup(cell_arena(passage->call), best->place) ?: "",
			      best->instance)
		    : any;
}

static unsigned lane_choose(struct route_cell *cell)
{
	return cell->turn++ % MIN(MAX(cell->n_instances, LANES_STREAM), LANES_UNARY);
}

/* Whether the request can go to another instance, after its call has failed with R. */
static bool may_repeat(const struct passage *passage, int r)
{
	if (exchange_has_begun(passage->exchange) || passage->has_sent_more)
		return false;
	return passage->was_refused ||
	       (r == CELL_UNAVAILABLE && port_method_is_safe(passage->first.method));
}

static int forward(struct passage *passage)
{
	struct visitor *visitor = passage->visitor;
	const unsigned lane = lane_choose(visitor->route->cell);
	int r = first_make(passage);

	if (r < 0)
		return r;
	for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
		const bool is_pinned = i == 0 && visitor->route->port->mark.is_sticky;
		struct cell_call *call = is_pinned ? sticky_call(passage) : passage->call;

		passage->was_refused = false;
		passage->stream = route_stream_on(visitor_call(visitor, call), visitor->route,
						  lane + i);
		r = pieces_move(passage);
		if (passage->has_reply_ended)
			return 0;
		if (r == 0)
			return cell_refuse(passage->call, CELL_INTERNAL,
					   "the reply is cut short");
		passage->was_refused |= visitor_has_renewed(visitor, passage->call, r);
		if (!may_repeat(passage, r))
			break;
	}
	return r;
}

/* A client takes a reset stream for INTERNAL, and does not try again. */
static void grpc_cut(struct passage *passage)
{
	if (exchange_set_header(passage->call, passage->exchange, "grpc-status", "14") < 0)
		return;
	(void)exchange_set_header(passage->call, passage->exchange, "grpc-message",
				  "the service is not available");
	exchange_end(passage->exchange);
}

/* Clients of gRPC and of browsers both understand these statuses of a proxy. */
static void failure_answer(struct passage *passage, int r)
{
	const struct visitor *visitor = passage->visitor;
	struct exchange *exchange = passage->exchange;
	struct cell_call *call = passage->call;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	const bool is_clients = r == CELL_INVALID_ARGUMENT || r == CELL_UNAUTHENTICATED ||
				r == CELL_PERMISSION_DENIED;

	if (exchange->read_status == 408 && !passage->is_duplex && length_is_open(exchange))
		exchange_refuse(
			call, exchange, 408,
			"the body comes too slowly; if it is a stream, the service must "
			"list this path in `duplex` under [serves]");
	if (exchange->read_status || cell_call_is_cancelled(call))
		return;
	if (!visitor->code && !(is_clients && error_is_handlers_own(call)))
		cell_log(CELL_LOG_WARN, "route", "pass_failed", "to=%s reason=\"%s\"",
			 visitor->route->cell->ref.cell,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	if (exchange_has_begun(exchange) && passage->is_grpc)
		grpc_cut(passage);
	if (exchange_has_begun(exchange))
		return;
	exchange_clear_headers(exchange);
	r = visitor->code ?: r;
	if (r == CELL_UNAUTHENTICATED && visitor_challenge(visitor))
		exchange_add_header(exchange, "www-authenticate", visitor_challenge(visitor));
	if (visitor->code)
		exchange_refuse(call, exchange, ending_status(r), "%s", visitor->why);
	else if (is_clients && error_is_handlers_own(call))
		exchange_refuse(call, exchange, ending_status(r), "%s",
				cell_error_text(call));
	else if (r == CELL_UNAVAILABLE || r == CELL_RESOURCE_EXHAUSTED)
		exchange_refuse(call, exchange, 503, "the service is not available");
	else
		exchange_refuse(call, exchange, 502, "the service gave no valid reply");
}

/* Returns whether this has refused the request. */
static bool head_refuse(struct cell_call *call, struct exchange *exchange,
			const struct route *route)
{
	const char *why =
		route->port->mark.n_guards ? port_path_ambiguity(exchange->path) : NULL;

	if (why) {
		exchange_refuse(call, exchange, 400,
				"this service has a guard, so a path cannot have %s", why);
		return true;
	}
	if (!route->port->has_all_paths && port_path_climbs(exchange->path)) {
		exchange_refuse(
			call, exchange, 400,
			"this service has a prefix, so a path cannot have the segment '..'");
		return true;
	}
	for (size_t i = 0; i < exchange->n_headers; i++) {
		if (strcmp(exchange->headers[i].name, "transfer-encoding") == 0 &&
		    strcasecmp(exchange->headers[i].value, "chunked") != 0) {
			exchange_refuse(call, exchange, 501,
					"Transfer-Encoding must be chunked");
			return true;
		}
	}
	return false;
}

void port_serve(struct cell_call *call, struct visitor *visitor, const struct door *door)
{
	struct exchange *exchange = visitor->exchange;
	struct passage passage = {
		.door = door, .call = call, .exchange = exchange, .visitor = visitor
	};
	struct cell_metadata metadata = { 0 };
	int r;

	if (head_refuse(call, exchange, visitor->route))
		return;
	visitor->metadata = &metadata;
	exchange->keeps_encoding = true;
	exchange->has_own_cors = !visitor->route->guard.text;
	passage.is_duplex = is_duplex(exchange, &visitor->route->port->mark);
	/* A stream may pause for long. */
	exchange->may_idle = passage.is_duplex && exchange->body_len == EXCHANGE_UNKNOWN;
	r = visitor_admit(visitor, call);
	if (r == 0 && exchange->may_idle)
		r = exchange_admit_stream(call, exchange);
	if (r == 0)
		r = forward(&passage);
	if (r < 0)
		failure_answer(&passage, r);
	visitor->metadata = NULL;
	buffer_clear(&passage.headers);
	buffer_clear(&passage.body);
	spool_close(&passage.spool);
}
