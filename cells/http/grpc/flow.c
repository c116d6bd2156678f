#include "flow.h"

#include <cell/internal/http/exchange.h>
#include <cell/internal/json/json.h>
#include "metadata.h"

#include <cell/internal/memory.h>
#include <string.h>
#include <sys/param.h>

/* A shorter reply is not worth packing. */
#define GZIP_MIN_BYTES 1024
/* libcell adds up to a clock tick to a deadline. A handler must not outlast its client. */
#define TICK_MAX_MS 10

static int flow_no_memory(struct flow *flow)
{
	return no_memory(cell_error_slot(flow->call), "a reply");
}

static bool is_bare(const struct flow *flow)
{
	return flow->dialect->protocol == PROTOCOL_CONNECT_UNARY;
}

/* Memory for the next message. A stream has many, so each frees the one before. */
static struct cell_arena *message_arena(struct flow *flow, bool is_item)
{
	if (!is_item)
		return cell_arena(flow->call);
	cell_arena_reset(&flow->scratch);
	return &flow->scratch;
}

/* ---- the request ---- */

static int from_json(const struct schema_message *type, struct cell_bytes *message,
		     struct cell_arena *arena, struct cell_error *err)
{
	json_t *value = NULL;
	int r = json_parse(&value, message->len ? (const char *)message->at : "{}",
			   message->len ?: 2, type->short_name, err);

	if (r == 0)
		r = json_to_bytes(type, value, CELL_JSON_SKIP_UNKNOWN, type->short_name,
				  arena, &message->at, &message->len, err);
	json_decref(value);
	return r == CELL_OUT_OF_RANGE ? (err->code = CELL_INVALID_ARGUMENT) : r;
}

/* Give the inbox more of the body. */
static int inbox_fill(struct flow *flow, bool may_wait)
{
	const uint8_t *bytes;
	size_t len;
	int r = may_wait ? exchange_read(flow->call, flow->exchange, &bytes, &len)
			 : exchange_read_now(flow->call, flow->exchange, &bytes, &len);

	if (r < 0)
		return r == -EAGAIN ? INBOX_WAIT : r;
	flow->inbox.has_ended = !len;
	return len ? inbox_add(&flow->inbox, bytes, len, cell_error_slot(flow->call)) : 0;
}

int flow_take(struct flow *flow, bool may_wait, struct cell_bytes *ret_message)
{
	struct cell_arena *arena = message_arena(flow, flow->method->client_streams);
	struct cell_error *err = cell_error_slot(flow->call);
	int r;

	while ((r = inbox_take(&flow->inbox, ret_message, err)) == INBOX_WAIT) {
		r = inbox_fill(flow, may_wait);
		if (r != 0)
			return r;
	}
	if (r == 0 && flow->dialect->is_json)
		return from_json(flow->method->in, ret_message, arena, err);
	return r;
}

/* Read the headers that change the call. */
static int flow_open(struct flow *flow)
{
	const enum protocol protocol = flow->dialect->protocol;
	const struct protocol_headers *names = &protocol_headers[protocol];
	struct exchange *exchange = flow->exchange;
	const char *timeout = exchange_header(exchange, names->timeout);
	const char *coding = exchange_header(exchange, names->encoding);
	const char *accepted;
	uint64_t ms;

	if (timeout && !dialect_timeout(protocol, timeout, &ms))
		return cell_refuse(flow->call, CELL_INVALID_ARGUMENT,
				   "the header %s is malformed", names->timeout);
	if (timeout)
		flow->call = cell_within_ms(flow->call, ms - MIN(ms / 10, TICK_MAX_MS));
	flow->inbox = (struct inbox){
		.message_max = exchange->body_max,
		.is_single = !flow->method->client_streams,
		.is_bare = is_bare(flow),
		.is_base64 = flow->dialect->is_base64,
		.has_gzip = coding && strcmp(coding, "gzip") == 0,
	};
	if (coding && !flow->inbox.has_gzip && strcmp(coding, "identity") != 0) {
		(void)exchange_set_header(flow->call, exchange, names->accept_encoding,
					  "gzip");
		return cell_refuse(flow->call, CELL_UNIMPLEMENTED,
				   "the compression '%.20s' is unknown; use gzip or identity",
				   coding);
	}
	accepted =
		flow->inbox.has_gzip ? exchange_header(exchange, names->accept_encoding) : "";
	flow->may_gzip = !accepted || strstr(accepted, "gzip");
	exchange->keeps_encoding = is_bare(flow);
	exchange->may_idle = flow->method->client_streams;
	if (flow->method->client_streams || flow->method->server_streams)
		return exchange_admit_stream(flow->call, exchange);
	return 0;
}

/* ---- the reply ---- */

static int lines_send(struct flow *flow, const struct lines *lines)
{
	int r = lines->failed ? flow_no_memory(flow) : 0;

	for (size_t i = 0; r == 0 && i < lines->n; i++)
		r = exchange_set_header(flow->call, flow->exchange, lines->items[i].name,
					lines->items[i].value);
	return r;
}

static int headers_set(struct flow *flow, bool is_gzip)
{
	struct lines lines = { .arena = cell_arena(flow->call) };
	const char *name = protocol_headers[flow->dialect->protocol].encoding;
	int r = is_gzip ? exchange_set_header(flow->call, flow->exchange, name, "gzip") : 0;

	lines_add_entries(&lines, "", flow->metadata.headers);
	if (is_bare(flow))
		lines_add_entries(&lines, "trailer-", flow->metadata.trailers);
	return r < 0 ? r : lines_send(flow, &lines);
}

int flow_begin(struct flow *flow)
{
	int r;

	if (exchange_has_begun(flow->exchange))
		return 0;
	r = headers_set(flow, flow->may_gzip);
	return r < 0 ? r
		     : exchange_begin(flow->call, flow->exchange, 200,
				      flow->dialect->content_type, EXCHANGE_UNKNOWN);
}

static int envelope_send(struct flow *flow, struct cell_bytes message, unsigned flags,
			 struct cell_arena *arena)
{
	struct cell_bytes whole =
		envelope_make(message, flags, flow->dialect->is_base64, arena);
	int r = whole.at ? flow_begin(flow) : flow_no_memory(flow);

	if (r < 0)
		return r;
	r = exchange_write(flow->call, flow->exchange, whole.at, whole.len);
	/* A part may have left, so nothing can follow it. */
	if (r < 0)
		exchange_abort(flow->exchange);
	return r;
}

static int to_json(struct flow *flow, struct cell_bytes *message, struct cell_arena *arena)
{
	struct cell_error *err = cell_error_slot(flow->call);
	struct strbuf text = strbuf_new(arena);
	int r = json_text_from_bytes(&text, flow->method->out, false, message->at,
				     message->len, &(struct json_style){ 0 }, err);

	*message = (struct cell_bytes){ text.len, (const uint8_t *)text.text };
	return r < 0 ? cell_wrap(err, CELL_INTERNAL, "the reply as JSON") : 0;
}

int flow_send(struct flow *flow, struct cell_bytes message)
{
	struct cell_arena *arena = message_arena(flow, flow->method->server_streams);
	int r = flow->dialect->is_json ? to_json(flow, &message, arena) : 0;
	const bool is_gzip = flow->may_gzip && message.len >= GZIP_MIN_BYTES;

	if (r < 0)
		return r;
	if (is_gzip && !(message = envelope_gzip(message, arena)).at)
		return flow_no_memory(flow);
	if (!is_bare(flow))
		return envelope_send(flow, message, is_gzip ? ENVELOPE_GZIP : 0, arena);
	flow->bare_reply = message;
	flow->is_bare_gzip = is_gzip;
	return 0;
}

/* Without any message or header, the trailers are all that gRPC sends. */
static int grpc_end(struct flow *flow, const struct ending *ending)
{
	struct lines lines = { .arena = cell_arena(flow->call) };
	int r = flow->metadata.headers.n ? flow_begin(flow) : 0;

	lines_add_ending(&lines, ending);
	r = r < 0 ? r : lines_send(flow, &lines);
	if (r < 0 || exchange_has_begun(flow->exchange))
		return r;
	return exchange_reply(flow->call, flow->exchange, 200, flow->dialect->content_type,
			      NULL, 0);
}

static int bare_end(struct flow *flow, const struct ending *ending, struct strbuf *text)
{
	struct cell_bytes body = flow->bare_reply;
	int r = headers_set(flow, !ending->code && flow->is_bare_gzip);

	if (ending->code) {
		ending_put_error(text, ending);
		body = (struct cell_bytes){ text->len, (const uint8_t *)text->text };
	}
	if (r < 0 || text->failed)
		return flow_no_memory(flow);
	return exchange_reply(flow->call, flow->exchange, ending_status(ending->code),
			      ending->code ? "application/json" : flow->dialect->content_type,
			      body.at, body.len);
}

static int flow_end(struct flow *flow, int code)
{
	const bool is_web = flow->dialect->protocol == PROTOCOL_WEB;
	struct ending ending = { .code = code, .trailers = flow->metadata.trailers };
	struct strbuf text = { .arena = cell_arena(flow->call) };

	if (code) {
		ending.text = cell_error_text(flow->call);
		ending.details = cell_error_details(flow->call);
	}
	if (flow->dialect->protocol == PROTOCOL_GRPC)
		return grpc_end(flow, &ending);
	if (is_bare(flow))
		return bare_end(flow, &ending, &text);
	(is_web ? ending_put_web : ending_put_connect)(&text, &ending);
	if (text.failed)
		return flow_no_memory(flow);
	return envelope_send(flow,
			     (struct cell_bytes){ text.len, (const uint8_t *)text.text },
			     is_web ? ENVELOPE_WEB_END : ENVELOPE_CONNECT_END, text.arena);
}

void flow_run(struct cell_call *call, struct exchange *exchange,
	      const struct schema_method *method, flow_fn *fn, const void *userdata)
{
	const bool streams = !method || method->client_streams || method->server_streams;
	const struct dialect *dialect =
		dialect_find(exchange_header(exchange, "content-type"));
	const char *connect = streams ? "connect+" : "";
	struct flow flow = {
		.call = call, .exchange = exchange, .method = method, .dialect = dialect
	};
	int r;

	if (strcmp(exchange->method, "POST") != 0) {
		(void)exchange_set_header(call, exchange, "allow", "POST");
		exchange_refuse(call, exchange, 405, "call this method with POST");
		return;
	}
	if (!dialect || dialect->protocol == (streams ? PROTOCOL_CONNECT_UNARY
						      : PROTOCOL_CONNECT_STREAM)) {
		exchange_refuse(
			call, exchange, 415,
			"this method takes application/%sjson, application/%sproto, gRPC and gRPC-Web",
			connect, connect);
		return;
	}
	r = method ? flow_open(&flow) : 0;
	r = r < 0 ? r : fn(&flow, userdata);
	/* The end must leave even after the deadline. If it cannot, the server aborts. */
	flow.call = call;
	if (flow_end(&flow, r) == 0)
		exchange_end(exchange);
	inbox_deinit(&flow.inbox);
	cell_arena_deinit(&flow.scratch);
}
