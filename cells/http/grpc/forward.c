/* A call from outside becomes a call of its route's method. */
#include "../guard/visitor.h"
#include "../route/failure.h"
#include "../route/route.h"
#include <cell/internal/http/exchange.h>
#include <cell/internal/json/json.h>
#include "flow.h"
#include "grpc.h"
#include "metadata.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/stream_poll.h>

/* Bytes of a tag and a length. */
#define FIELD_HEAD_MAX 20

/* As flow_take(). If the method wants the client's address, the message is a copy in ARENA.
 */
static int request_take(struct flow *flow, const struct route *route, bool may_wait,
			struct cell_arena *arena, struct cell_bytes *message)
{
	const char *client = flow->exchange->client;
	struct cell_bytes ignored;
	uint8_t *copy, *end;
	int r = flow_take(flow, may_wait, message);

	if (r != 0 || !route->address)
		return r;
	/* The last value of a field wins. But a field that is cut short would swallow ours.
	 */
	if (!json_bytes_of(route->address, message->at, message->len, &ignored))
		return cell_refuse(flow->call, CELL_INVALID_ARGUMENT,
				   "the request is cut short");
	copy = cell_arena_alloc(arena, message->len + FIELD_HEAD_MAX + strlen(client));
	if (!copy)
		return no_memory(cell_error_slot(flow->call), "a request");
	if (message->len)
		memcpy(copy, message->at, message->len);
	end = cell_encode_varint(copy + message->len, route->address->number << 3 | 2);
	end = cell_encode_bytes(end, client, strlen(client));
	*message = (struct cell_bytes){ .at = copy, .len = (size_t)(end - copy) };
	return 0;
}

/* Pass one item of the request on, if one is there. Returns 0, INBOX_WAIT or a status. */
static int item_forward(struct flow *flow, const struct route *route,
			struct cell_stream *stream)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct cell_bytes item;
	int r = request_take(flow, route, false, &scratch, &item);

	if (r == INBOX_END)
		r = cell_stream_close_send(stream);
	else if (r == 0)
		r = cell_stream_send_bytes(stream, item.at, item.len);
	/* The handler may answer before it has read all items. Its status counts then. */
	return r < 0 && (stream_poll(stream) & STREAM_DONE) ? 0 : r;
}

/*
 * Move items both ways, until the handler has ended the call and the client has all replies.
 * Each side is read only while the other has room, so the slower one sets the pace.
 */
static int items_move(struct flow *flow, const struct route *route,
		      struct cell_stream *stream)
{
	struct cell_event never = { 0 };
	int r = 0;

	while (r == 0) {
		const unsigned state = stream_poll(stream);
		struct cell_bytes item;

		if ((state & STREAM_DONE) && !(state & STREAM_READABLE))
			break;
		if ((state & (STREAM_HEADED | STREAM_READABLE)) &&
		    !exchange_has_begun(flow->exchange)) {
			flow->metadata.headers = cell_stream_headers(stream);
			r = flow_begin(flow);
		} else if (state & STREAM_READABLE) {
			item.at = cell_stream_recv_bytes(stream, &item.len);
			r = flow_send(flow, item);
		} else if (!(state & STREAM_WRITABLE)) {
			r = cell_event_wait(flow->call,
					    &never); /* the stream's news end it */
		} else if ((r = item_forward(flow, route, stream)) == INBOX_WAIT) {
			r = exchange_wait(flow->call, flow->exchange);
		}
	}
	return r;
}

/* Send its reply or error. A text that it only passed on may tell of tables or files. */
static int handler_end(struct flow *flow, struct visitor *visitor, int code,
		       struct cell_bytes reply)
{
	struct failure failure;

	if (code == 0)
		return flow->method->server_streams ? 0 : flow_send(flow, reply);
	code = visitor_verdict(visitor, flow->call, code);
	if (visitor->code)
		return code;
	failure = failure_report(flow->call, flow->method->full_name, code);
	if (failure.is_shown)
		return code;
	return cell_refuse(flow->call, failure.code, "%s", cell_status_name(failure.code));
}

static int forward(struct flow *flow, struct visitor *visitor)
{
	const struct schema_method *method = flow->method;
	struct cell_call *call = flow->call;
	struct cell_bytes request = { 0 }, reply = { 0 };
	struct cell_entries values;
	struct cell_stream *stream;
	int r = metadata_read(flow->exchange->headers, flow->exchange->n_headers,
			      cell_arena(call), &values, cell_error_slot(call));

	if (r == 0 && !method->client_streams)
		r = request_take(flow, visitor->route, true, cell_arena(call), &request);
	if (r < 0)
		return r;
	if (values.n)
		call = cell_with_values(call, values);
	if (!method->client_streams && !method->server_streams) {
		r = visitor_invoke(visitor, call, request, &reply);
		return handler_end(flow, visitor, r, reply);
	}
	stream = visitor_stream(visitor, call, request);
	r = items_move(flow, visitor->route, stream);
	/*
	 * The end of our task cancels the stream. cell_stream_end() would tell the handler
	 * that a broken request is complete.
	 */
	if (r < 0)
		return visitor_verdict(visitor, flow->call, r);
	r = cell_stream_end_bytes(stream, &reply.at, &reply.len);
	return handler_end(flow, visitor, r, reply);
}

static int visit(struct flow *flow, const void *userdata)
{
	struct visitor *visitor = *(struct visitor *const *)userdata;
	int r;

	visitor->metadata = &flow->metadata;
	r = visitor_admit(visitor, flow->call) ?: forward(flow, visitor);
	if (r == CELL_UNAUTHENTICATED && visitor_challenge(visitor) &&
	    !exchange_has_begun(flow->exchange))
		exchange_add_header(flow->exchange, "www-authenticate",
				    visitor_challenge(visitor));
	return visitor->code ? cell_refuse(flow->call, r, "%s", visitor->why) : r;
}

void grpc_serve(struct cell_call *call, struct visitor *visitor)
{
	flow_run(call, visitor->exchange, visitor->route->method, visit, &visitor);
}
