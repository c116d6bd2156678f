/* The handler of cell.http.v1.Port: one request to the program, and its reply back. */
#include "port.h"

#include "../../../runtime/libcell/call/server.h"
#include "../child.h"
#include "head.h"
#include "mark.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/proxy.h>
#include <cell/internal/stream_poll.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>

enum { PASS_WAIT = 1, PASS_DONE };

struct pass {
	struct port *port;
	struct cell_call *call;
	struct cell_stream *stream;
	struct codec_head head;
	const struct http_port_piece *second; /* if it was read for its length */
	struct upstream *upstream;
	uint64_t body_bytes; /* of the request, so far */
	bool has_request_ended, has_reply_begun;
	int fault; /* the status that the reply counts as */
	uint64_t asked_ns, answered_ns;
};

/* ---- guards ---- */

static int guards_check(const struct port *port, struct cell_call *call, const char *target)
{
	const struct http_port_mark *mark = &port->mark;
	const char *ambiguity = mark->n_guards ? port_path_ambiguity(target) : NULL;

	if (ambiguity)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "this service has a guard, so a path cannot have %s",
				   ambiguity);
	for (size_t i = 0; i < mark->n_guards; i++) {
		const struct http_port_guard *guard = &mark->guards[i];

		if (!port_guard_has(guard->prefix, target))
			continue;
		if (!auth_user(call))
			return cell_refuse(call, CELL_UNAUTHENTICATED, "%s needs a user",
					   guard->prefix);
		for (size_t k = 0; k < guard->n_require; k++)
			if (!auth_may(call, guard->require[k]))
				return cell_refuse(call, CELL_PERMISSION_DENIED,
						   "the user lacks '%s'", guard->require[k]);
	}
	return 0;
}

static void user_add(struct buffer *headers, struct cell_call *call)
{
	struct strbuf roles = strbuf_new(cell_arena(call));

	if (!auth_user(call))
		return;
	head_add_escaped(headers, "cell-user", auth_user(call));
	if (auth_name(call))
		head_add_escaped(headers, "cell-user-name", auth_name(call));
	if (auth_email(call))
		head_add_escaped(headers, "cell-user-email", auth_email(call));
	for (const char *const *grant = call_grants(call); *grant; grant++)
		strbuf_put(&roles, "%s%s", roles.len ? "," : "", *grant);
	headers->failed |= roles.failed;
	if (roles.len && !roles.failed)
		head_add_escaped(headers, "cell-user-roles", roles.text);
}

/* ---- the request ---- */

static int piece_write(struct pass *pass, const struct http_port_piece *piece)
{
	cell_cleanup(buffer_clear) struct buffer trailers = { 0 };
	struct cell_error *err = cell_error_slot(pass->call);
	struct codec *codec = pass->upstream->codec;
	int r = 0;

	/* The program would take the rest of a longer body for another request. */
	pass->body_bytes += piece->n_body;
	if (pass->head.has_length && !pass->head.wants_websocket &&
	    (pass->body_bytes > pass->head.length ||
	     (piece->is_last && pass->body_bytes < pass->head.length)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the body differs from its length");
	if (piece->n_body)
		r = codec->ops->write(codec,
				      (struct cell_bytes){ .at = piece->body,
							   .len = piece->n_body },
				      err);
	if (!pass->has_reply_begun)
		pass->asked_ns = figures_now();
	if (r < 0 || !piece->is_last)
		return r;
	pass->has_request_ended = true;
	if (!pass->has_reply_begun && pass->port->silence == PORT_ANSWERED) {
		pass->port->silence = PORT_ASKED;
		cell_event_set(&pass->port->asked);
	}
	r = head_copy_fields(&trailers,
			     (struct cell_bytes){ .at = piece->trailers,
						  .len = piece->n_trailers },
			     err);
	if (r < 0)
		return r;
	return codec->ops->end(codec, port_bytes_of(&trailers), err);
}

/* The first piece's memory ends with the next read. Returns NULL without memory. */
static const struct http_port_piece *first_keep(struct pass *pass,
						const struct http_port_piece *first)
{
	struct cell_arena *arena = cell_arena(pass->call);
	struct http_port_piece *copy = cell_arena_alloc(arena, sizeof *copy);

	if (!copy || message_copy(arena, &http_port_piece_type, first, copy,
				  cell_error_slot(pass->call)) < 0)
		return NULL;
	pass->head.method = copy->method;
	return copy;
}

static bool lacks_length(struct pass *pass)
{
	struct port *port = pass->port;

	if (pass->head.has_length || !pass->head.has_body || pass->head.wants_websocket)
		return false;
	for (size_t i = 0; i < port->n_listed_duplex; i++)
		if (port_prefix_has(port->mark.duplex[i], pass->head.target))
			return false;
	if (!port->knows_server)
		health_greet(port, pass->call);
	return port->needs_length;
}

/* Ask for the rest of the request. Get its length first, if the program needs that. */
static int rest_ask(struct pass *pass, const struct http_port_piece **first)
{
	const struct http_port_piece ask = { .wants_length = lacks_length(pass) };
	int r;

	if ((*first)->is_last && ask.wants_length) {
		pass->head.has_length = true;
		pass->head.length = (*first)->n_body;
	}
	if ((*first)->is_last || (*first)->wants_websocket)
		return 0;
	r = cell_stream_send(pass->stream, &ask);
	if (r < 0 || !ask.wants_length)
		return r;
	*first = first_keep(pass, *first);
	if (!*first)
		return no_memory(cell_error_slot(pass->call), "a request");
	pass->second = cell_stream_recv(pass->stream);
	if (!pass->second)
		return cell_refuse(pass->call, CELL_CANCELLED, "the request is cut short");
	pass->head.has_length = pass->second->has_length;
	pass->head.length = pass->second->length;
	return 0;
}

/* ---- the reply ---- */

/* gRPC tells of a failure in a field of a reply whose status is 200. */
static int fault_of_fields(struct cell_bytes fields)
{
	static const char *const faults[] = { "2", "13", "14", "15" };
	struct exchange_header field;

	while (port_header_next(&fields, &field))
		if (strcmp(field.name, "grpc-status") == 0 &&
		    strings_have(faults, sizeof faults / sizeof *faults, field.value))
			return CELL_INTERNAL;
	return 0;
}

/* Send what the codec has read. Returns 0, PASS_DONE or a status. */
static int reply_send(struct pass *pass)
{
	struct codec_reply *reply = &pass->upstream->codec->reply;
	struct http_port_piece piece = { .n_body = buffer_len(&reply->body),
					 .body = buffer_front(&reply->body),
					 .is_last = reply->is_complete };
	int r;

	if (!reply->status || (pass->has_reply_begun && !piece.n_body && !piece.is_last))
		return 0;
	if (!pass->has_reply_begun) {
		piece.status = reply->status;
		piece.has_length = reply->has_length;
		piece.length = reply->length;
		piece.n_headers = buffer_len(&reply->headers);
		piece.headers = buffer_front(&reply->headers);
		port_hear(pass->port, reply);
		pass->has_reply_begun = true;
		pass->port->silence = PORT_ANSWERED;
		pass->answered_ns = figures_now();
	}
	if (piece.is_last) {
		piece.n_trailers = buffer_len(&reply->trailers);
		piece.trailers = buffer_front(&reply->trailers);
		pass->fault = fault_of_fields(port_bytes_of(&reply->trailers))
				      ?: fault_of_fields(port_bytes_of(&reply->headers));
	}
	r = cell_stream_send(pass->stream, &piece);
	buffer_clear(&reply->body);
	if (r < 0 || !piece.is_last)
		return r;
	if (reply->status >= 500)
		return cell_refuse(pass->call, CELL_INTERNAL, "the program answered %u",
				   reply->status);
	if (pass->fault)
		return cell_refuse(pass->call, pass->fault,
				   "the program answered a gRPC failure");
	return PASS_DONE;
}

/* ---- both ---- */

/* A reply without a length ends with its connection. The program's end looks the same. */
static bool is_cut(const struct pass *pass)
{
	return pass->upstream->has_closed && pass->upstream->codec->reply.status != 101 &&
	       child_is_ending(pass->port->program);
}

/* Each side is read only while the other has room, so the slower one sets the pace. */
static int step(struct pass *pass)
{
	struct cell_error *err = cell_error_slot(pass->call);
	const bool has_room = upstream_flush(pass->upstream);
	const unsigned state = stream_poll(pass->stream);
	const struct http_port_piece *piece;

	if (state & STREAM_WRITABLE) {
		const int r = upstream_read(pass->upstream, err);

		if (r == 0 && is_cut(pass))
			return cell_fail(err, CELL_INTERNAL,
					 "the program ended during a reply without a length");
		if (r == 0)
			return reply_send(pass);
		if (r != -EAGAIN)
			return cell_wrap(err, CELL_INTERNAL,
					 "the program gave no whole reply");
	}
	if (pass->has_request_ended || !has_room ||
	    !(state & (STREAM_READABLE | STREAM_AT_END)))
		return PASS_WAIT;
	piece = cell_stream_recv(pass->stream);
	if (!piece)
		return cell_refuse(pass->call, CELL_CANCELLED, "the request is cut short");
	return piece_write(pass, piece);
}

static int exchange(struct pass *pass, const struct http_port_piece *first)
{
	struct codec *codec = pass->upstream->codec;
	int r;

	pass->body_bytes = 0;
	r = codec->ops->begin(codec, &pass->head, cell_error_slot(pass->call));
	if (r == 0)
		r = piece_write(pass, first);
	if (r == 0 && pass->second)
		r = piece_write(pass, pass->second);
	while (r == 0) {
		r = step(pass);
		if (r == PASS_WAIT)
			r = cell_event_wait(pass->call, &pass->upstream->socket.news);
	}
	return r < 0 ? r : 0;
}

/* The program may have closed an idle connection just as we used it. */
static int exchange_once_more(struct port *port, struct pass *pass,
			      const struct http_port_piece *first)
{
	bool may_repeat = first->is_last && port_method_is_safe(first->method);

	for (bool may_reuse = true;; may_reuse = false) {
		int r = upstream_take(&port->upstreams, pass->call, may_reuse,
				      &pass->upstream);

		if (r < 0)
			return cell_wrap(cell_error_slot(pass->call), CELL_UNAVAILABLE,
					 "the program");
		r = exchange(pass, first);
		may_repeat &= pass->upstream->idle_since && !pass->upstream->has_heard;
		upstream_give(&port->upstreams, pass->upstream);
		if (r != CELL_INTERNAL || !may_repeat)
			return r;
	}
}

/* The client sets the pace of both bodies. So only the wait between them counts as our time.
 */
static void time_count(const struct pass *pass)
{
	struct served *served = list_entry(pass->call->root, struct served, root);

	if (pass->has_reply_begun)
		served->started_ns = figures_now() - (pass->answered_ns - pass->asked_ns);
}

static int on_pass(struct cell_call *call, void *self, struct http_port_piece_source *in,
		   struct http_port_piece_sink *)
{
	cell_cleanup(buffer_clear) struct buffer headers = { 0 };
	const struct http_port_piece *first = http_port_piece_recv(in);
	struct pass pass = { .port = self, .call = call, .stream = (struct cell_stream *)in };
	int r;

	if (!first)
		return cell_refuse(call, CELL_CANCELLED, "there is no request");
	health_report(call);
	r = head_read(&pass.head, &headers, first, cell_arena(call), cell_error_slot(call));
	if (r == 0)
		r = guards_check(self, call, pass.head.target);
	if (r < 0)
		return r;
	user_add(&headers, call);
	if (headers.failed)
		return no_memory(cell_error_slot(call), "headers");
	pass.head.headers = port_bytes_of(&headers);
	r = rest_ask(&pass, &first);
	if (r < 0)
		return r;
	r = exchange_once_more(self, &pass, first);
	time_count(&pass);
	return r;
}

int pass_serve(struct port *port, struct cell_call *call)
{
	static const struct http_port_handlers handlers = { .pass = on_pass,
							    .pass_user = on_pass };
	int r;

	if (!mark_service(&port->service, &port->mark, cell_arena(call)))
		return no_memory(cell_error_slot(call), "the schema");
	r = cell_serve(call, &port->service, &handlers, port);
	for (size_t i = 0; r == 0 && i < port->service.n_methods; i++)
		server_find(call->root->rt, CELL_CHANNEL_APP, port->service.methods[i].hash)
			->is_timed = true;
	return r;
}
