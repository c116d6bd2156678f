/* Requests and responses, by the specification GraphQL over HTTP. */
#include "graphql.h"

#include "../files/answer.h"
#include "../gzip.h"
#include "executor.h"
#include "params.h"
#include "run.h"
#include "socket.h"

#include <cell/cell.h>
#include <errno.h>
#include <strings.h>

#define TYPE_JSON    "application/json"
#define TYPE_GRAPHQL "application/graphql-response+json"
#define UTF8         "; charset=utf-8"

struct answering {
	struct cell_call *call;
	struct exchange *exchange;
	bool is_plain_json; /* the client does not accept TYPE_GRAPHQL */
};

/* ---- responses ---- */

static void respond(struct answering *a, unsigned status, const void *body, size_t len)
{
	exchange_add_header(a->exchange, "cache-control", "no-store");
	(void)exchange_reply(a->call, a->exchange, status,
			     a->is_plain_json ? TYPE_JSON UTF8 : TYPE_GRAPHQL UTF8, body,
			     len);
}

/* Answer with the list ERRORS and no data. If that is NULL, the server answers 500. */
static void errors_send(struct answering *a, unsigned status, const char *errors)
{
	const char *text;

	if (!errors)
		return;
	text = cell_arena_printf(cell_arena(a->call), "{\"errors\":%s}", errors);
	if (text)
		respond(a, status, text, strlen(text));
}

/* Returns CODE. */
static int refuse(struct answering *a, unsigned status, int code, const char *why)
{
	const struct refusal refusal = { .status = code, .message = why };

	if (code != -ENOMEM)
		errors_send(a, status, refusal_json(refusal, cell_arena(a->call)));
	return code;
}

/* The rules are those of REST: see serving_choose_coding(). */
static bool should_compress(const struct calls *calls, size_t len)
{
	if (len < GZIP_MIN_BYTES || calls->has_secrets)
		return false;
	if (calls->is_personal && exchange_page(calls->exchange) != PAGE_TRUSTED)
		return false;
	return answer_accepts(exchange_header(calls->exchange, "accept-encoding") ?: "",
			      "gzip");
}

static void response_send(struct answering *a, const struct calls *calls,
			  struct cell_bytes json)
{
	struct strbuf packed = { .arena = cell_arena(a->call) };

	if (!should_compress(calls, json.len)) {
		respond(a, 200, json.at, json.len);
	} else if (gzip_add(&(struct gzip){ 0 }, a->call, &packed, json, true) == 0) {
		exchange_add_header(a->exchange, "content-encoding", "gzip");
		respond(a, 200, packed.text, packed.len);
	}
}

/* ---- requests: a function that fails has answered ---- */

static int type_choose(struct answering *a)
{
	const char *accept = exchange_header(a->exchange, "accept") ?: "";

	a->is_plain_json = !answer_accepts(accept, TYPE_GRAPHQL);
	if (!a->is_plain_json || !*accept || answer_accepts(accept, TYPE_JSON) ||
	    answer_accepts(accept, "*/*") || answer_accepts(accept, "application/*"))
		return 0;
	return refuse(a, 406, CELL_INVALID_ARGUMENT, "accept " TYPE_GRAPHQL " or " TYPE_JSON);
}

/* No form can send this type, so another site's page cannot post without asking first. */
static bool body_is_json(const struct exchange *exchange)
{
	const char *type = exchange_header(exchange, "content-type") ?: "";
	const size_t len = strcspn(type, "; \t");

	if (len != strlen(TYPE_JSON) || strncasecmp(type, TYPE_JSON, len) != 0)
		return false;
	return !strcasestr(type + len, "charset") || strcasestr(type + len, "utf-8") ||
	       strcasestr(type + len, "utf8");
}

static bool is_get(const struct answering *a)
{
	return strcmp(a->exchange->method, "GET") == 0;
}

static int object_read(struct answering *a, json_t **ret_object)
{
	struct cell_error *err = cell_error_slot(a->call);
	struct cell_bytes body;
	int r;

	if (is_get(a))
		return params_parse_url(ret_object, a->exchange->query, cell_arena(a->call),
					err);
	r = exchange_read_all(a->call, a->exchange, &body.at, &body.len);
	return r ?: params_parse_json(ret_object, body, "the body", err);
}

/* With plain JSON, a client cannot tell our 400 from a proxy's. So it gets 200. */
static unsigned bad_document_status(const struct answering *a)
{
	return a->is_plain_json ? 200 : 400;
}

static int request_read(struct answering *a, struct graphql_request *request)
{
	json_auto_t *object = NULL;
	struct params params;
	int r;

	if (!is_get(a) && !body_is_json(a->exchange))
		return refuse(a, 415, CELL_INVALID_ARGUMENT,
			      "send the body in UTF-8, with Content-Type: " TYPE_JSON);
	r = object_read(a, &object) ?: params_read(&params, object, cell_error_slot(a->call));
	if (r == CELL_UNIMPLEMENTED)
		return refuse(a, bad_document_status(a), r, cell_error(a->call)->text);
	if (r < 0)
		return refuse(a, a->exchange->read_status ?: 400, r,
			      cell_error(a->call)->text);
	r = params_encode(request, &params, cell_arena(a->call));
	request->highest = is_get(a) ? GRAPHQL_KIND_QUERY : GRAPHQL_KIND_MUTATION;
	return r;
}

static void kind_refuse(struct answering *a, enum graphql_kind kind)
{
	if (kind == GRAPHQL_KIND_SUBSCRIPTION) {
		(void)refuse(
			a, bad_document_status(a), CELL_INVALID_ARGUMENT,
			"a subscription needs a WebSocket, with the subprotocol " GRAPHQL_PROTOCOL);
		return;
	}
	exchange_add_header(a->exchange, "allow", "POST");
	(void)refuse(a, 405, CELL_INVALID_ARGUMENT, "a mutation needs POST");
}

static void execute(struct answering *a, struct door *door, struct graph *graph,
		    const struct graphql_request *request)
{
	cell_cleanup(calls_deinit) struct calls calls = {
		.door = door, .graph = graph, .exchange = a->exchange, .head = a->exchange
	};
	struct run_result result;
	int r = run_request(&calls, a->call, request, NULL, &result);

	if (r == CELL_CANCELLED)
		return;
	if (r == -ENOMEM)
		(void)refuse(a, 503, CELL_UNAVAILABLE, "the server has no memory");
	else if (r < 0)
		(void)refuse(a, 503, CELL_UNAVAILABLE, RUN_OUTAGE_TEXT);
	else if (result.ending == GRAPHQL_ENDING_RESPONSE)
		response_send(a, &calls, result.json);
	else if (result.ending == GRAPHQL_ENDING_WRONG_KIND)
		kind_refuse(a, result.kind);
	else
		errors_send(a, bad_document_status(a), (const char *)result.json.at);
}

static int graph_admit(struct answering *a, struct door *door, struct graph *graph)
{
	if (executor_judge(door, a->call, graph) < 0)
		return refuse(a, 503, CELL_UNAVAILABLE, RUN_OUTAGE_TEXT);
	if (graph_fault(graph))
		return refuse(a, 503, CELL_UNAVAILABLE, "the server's schema is not valid");
	return 0;
}

void graphql_serve(struct cell_call *call, struct exchange *exchange, struct door *door,
		   struct graph *graph)
{
	struct answering a = { .call = call, .exchange = exchange };
	struct graphql_request request;

	if (graph_admit(&a, door, graph) < 0)
		return;
	if (exchange->wants_websocket)
		socket_serve(call, exchange, door, graph);
	else if (type_choose(&a) == 0 && request_read(&a, &request) == 0)
		execute(&a, door, graph, &request);
}
