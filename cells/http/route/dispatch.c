#include "dispatch.h"

#include "../blobs/blobs.h"
#include "../door.h"
#include "../files/files.h"
#include "../graphql/graphql.h"
#include "../grpc/grpc.h"
#include "../guard/visitor.h"
#include "../port/port.h"
#include "../rest/rest.h"
#include "../site/front.h"
#include "host.h"
#include <cell/extend.h>
#include <cell/internal/http/exchange.h>

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/own_error.h>
#include <cell/internal/proxy.h>
#include <cell/internal/raw.h>
#include <cell/internal/steer.h>
#include <cell/internal/text.h>
#include <cell/internal/trace.h>
#include <sodium.h>
#include <stdio.h>

#define TRACE_BYTES     25
#define TRACEPARENT_LEN 55

/* The next of the N lanes from FIRST on. */
static struct cell_ref *lane_next(struct cell_call *call, struct route_cell *cell,
				  unsigned first, unsigned n)
{
	unsigned lane = first + (n > 1 ? cell->turn++ % n : 0);
	struct cell_ref *ref = &cell->lanes[lane];

	if (!ref->cell) {
		ref->cell = cell->ref.cell;
		ref_set_lane(call, ref, lane);
	}
	return ref;
}

static int method_invoke(struct cell_call *call, struct cell_ref *ref,
			 const struct route *route, const struct cell_method *method,
			 const struct cell_raw *request, struct cell_raw *reply)
{
	if (route->steer.is_near || route->steer.budget_ms)
		return steer_invoke(call, ref, method, route->steer, request, reply);
	return cell_invoke(call, ref, method, request, reply);
}

/* libcell names a method that is missing. A handler that passes an error on names another. */
bool route_missed_handler(struct cell_call *call, const struct route *route, int r)
{
	if (!route->former.full_name || r != CELL_UNIMPLEMENTED || error_is_handlers_own(call))
		return false;
	return strstr(cell_error(call)->text, route->raw.full_name) ||
	       strstr(cell_error(call)->text, route->former.full_name);
}

int route_invoke(struct cell_call *call, const struct route *route, const uint8_t *in,
		 size_t in_len, const uint8_t **ret_bytes, size_t *ret_len)
{
	const unsigned n = route->cell->n_instances;
	struct cell_ref *ref =
		lane_next(call, route->cell, 0, n < LANES_UNARY ? n : LANES_UNARY);
	struct cell_raw request = { .bytes = in, .len = in_len }, reply;
	const struct cell_method *method = &route->raw;
	int r = method_invoke(call, ref, route, method, &request, &reply);

	for (unsigned i = 1; i < ROUTE_ATTEMPTS && route_missed_handler(call, route, r); i++) {
		/* Each name gets two turns, because the instances may take turns, too. */
		if (i % 2)
			method = method == &route->raw ? &route->former : &route->raw;
		r = method_invoke(call, ref, route, method, &request, &reply);
	}
	if (r < 0)
		return r;
	*ret_bytes = reply.bytes;
	*ret_len = reply.len;
	return 0;
}

/* The name of ROUTE's method at the instance behind REF. An upload cannot be repeated. */
static const char *method_ask(struct cell_call *call, struct cell_ref *ref,
			      const struct route *route)
{
	struct ops_schema_report schema;
	struct cell_bytes bytes;

	if (!route->former.full_name || !route_has_former(route, cell_now_ns()) ||
	    cell_invoke_bytes(call, ref, CELL_CHANNEL_HTTP, "cell.ops.v1.Ops/Schema", NULL, 0,
			      &bytes.at, &bytes.len) < 0 ||
	    message_decode(cell_arena(call), &ops_schema_report_type, bytes, &schema, NULL) < 0)
		return route->raw.full_name;
	return route_is_served_by(route, &schema) ? route->raw.full_name
						  : route->former.full_name;
}

struct cell_stream *route_stream(struct cell_call *call, const struct route *route,
				 const uint8_t *in, size_t in_len)
{
	struct cell_ref *ref = lane_next(call, route->cell, LANES_UNARY, LANES_STREAM);

	return cell_stream_open_bytes(call, ref, CELL_CHANNEL_HTTP,
				      method_ask(call, ref, route), route->raw.flags, in, in_len);
}

struct cell_stream *route_stream_on(struct cell_call *call, const struct route *route,
				    unsigned lane)
{
	return cell_stream_open(call, lane_next(call, route->cell, lane % LANES_UNARY, 1),
				&route->raw, NULL);
}

/* "00-TRACE-SPAN-FLAGS" of W3C Trace Context, which wants a wrong one to be ignored. */
static void trace_take(struct cell_call *call, const char *text)
{
	static const uint8_t zeros[16];
	uint8_t bytes[1 + TRACE_BYTES], *trace = bytes + 1;

	if (strlen(text) < TRACEPARENT_LEN)
		return;
	for (size_t i = 0; i < sizeof bytes; i++, text += 2) {
		if (((i == 1 || i == 17 || i == 25) && *text++ != '-') ||
		    strspn(text, "0123456789abcdef") < 2)
			return;
		bytes[i] = (uint8_t)(hex_digit(text[0]) << 4 | hex_digit(text[1]));
	}
	/* A client may ask for sampling. The other flags are ours. */
	trace[TRACE_BYTES - 1] &= TRACE_SAMPLED;
	/* A later version may have more parts. */
	if (bytes[0] != 0xff && (!*text || (bytes[0] && *text == '-')) &&
	    memcmp(trace, zeros, 16) != 0 && memcmp(trace + 16, zeros, 8) != 0)
		cell_call_set_trace(call, trace);
}

void route_count(struct cell_call *call, const struct route *route, uint64_t began_ns,
		 unsigned http_status)
{
	struct route_tally *tally = (struct route_tally *)&route->tally;

	if (!tally->path)
		*tally = (struct route_tally){ route->cell->ref.cell, route->verb,
					       route->path, NULL };
	figures_count_route(call, tally, began_ns, http_status);
}

struct cell_call *route_with_key(struct cell_call *call, const char *key)
{
	size_t len = strlen(key);
	uint8_t hash[crypto_hash_sha256_BYTES];
	char hex[2 * sizeof hash + 1];

	/* The IETF draft has it in quotes; most clients send it bare. */
	if (len >= 2 && *key == '"' && key[len - 1] == '"') {
		key++;
		len -= 2;
	}
	if (len <= CELL_KEY_MAX_BYTES)
		return len ? cell_with_key(call, key, len) : call;
	(void)crypto_hash_sha256(hash, (const uint8_t *)key, len);
	return cell_with_key(call, sodium_bin2hex(hex, sizeof hex, hash, sizeof hash),
			     2 * sizeof hash);
}

/* As in OpenTelemetry, only the server's own failures are errors of its span. */
static void span_end(struct cell_call *call, const struct trace_span *span,
		     const struct exchange *exchange, const struct route *route)
{
	unsigned http_status = exchange_status(exchange) ?: exchange->read_status;
	int status = http_status == 0     ? CELL_CANCELLED
		     : http_status == 503 ? CELL_UNAVAILABLE
		     : http_status == 504 ? CELL_DEADLINE_EXCEEDED
		     : http_status >= 500 ? CELL_INTERNAL
					  : 0;
	char name[256];

	(void)snprintf(name, sizeof name, "%s %s", route->verb, route->path);
	trace_end(call, span, name, status, http_status);
}

static void serve(struct cell_call *call, struct exchange *exchange, struct door *door,
		  const struct match *match, uint64_t began_ns)
{
	struct route_table *table = door->table;
	struct visitor visitor = { &door->passes, exchange, .route = match->route };
	const char *parent = exchange_header(exchange, "traceparent");
	const char *key = exchange_header(exchange, "idempotency-key");
	const struct trace_span *span;

	if (parent)
		trace_take(call, parent);
	span = trace_begin(call);
	if (key && match->route->kind != ROUTE_GRAPHQL && match->route->kind != ROUTE_PORT)
		call = route_with_key(call, key);
	table->n_refs++;
	switch (match->route->kind) {
	case ROUTE_REST: rest_serve(call, &visitor, match); break;
	case ROUTE_RPC: grpc_serve(call, &visitor); break;
	case ROUTE_FILES: files_serve(call, exchange, match, door); break;
	case ROUTE_GRAPHQL: graphql_serve(call, exchange, door, match->route->graph); break;
	case ROUTE_PORT: port_serve(call, &visitor, door); break;
	case ROUTE_RESOLVER: break;
	}
	if (span)
		span_end(call, span, exchange, match->route);
	visitor_deinit(&visitor);
	/* A request whose client has gone without an answer counts as the client's failure. */
	route_count(call, match->route, began_ns, exchange_status(exchange) ?: 400);
	route_table_unref(table);
}

struct reach reach_of(const struct route_table *table, const struct exchange *exchange)
{
	return (struct reach){ .table = table,
			       .host = route_host_find(table, exchange->host),
			       .is_on_site_port = exchange->is_on_site_port };
}

static int find(const struct door *door, struct cell_call *call,
		const struct exchange *exchange, struct match *match)
{
	const struct route_table *table = door->table;
	struct reach reach;

	if (!table->n_hosts && !table->n_ports && !exchange->is_on_site_port)
		return route_match(table->root, exchange->method, exchange->path,
				   cell_arena(call), match);
	reach = reach_of(table, exchange);
	return reach_match(&reach, exchange->method, exchange->path, cell_arena(call), match);
}

/* A preflight has no credential, so the door answers it for a path with a guard. */
bool dispatch_wants_preflight(const struct exchange *exchange, const char *method,
			      void *userdata)
{
	const struct door *door = userdata;
	const struct reach reach = reach_of(door->table, exchange);
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct match match;

	return door->table->n_ports &&
	       reach_match(&reach, method, exchange->path, &arena, &match) == 0 &&
	       match.route->kind == ROUTE_PORT && !match.route->guard.text;
}

static void absent_refuse(struct cell_call *call, struct exchange *exchange,
			  const struct route_table *table)
{
	if (table->n_hosts && !route_host_find(table, exchange->host))
		exchange_refuse(call, exchange, 404, "no route has this host and path");
	else
		exchange_refuse(call, exchange, 404, "no route has this path");
}

void dispatch(struct cell_call *call, struct exchange *exchange, void *userdata)
{
	struct door *door = userdata;
	const uint64_t n_tables = door->n_tables;
	const uint64_t began_ns = figures_begin(door->figures);
	struct match match;
	int r;

	/* The second byte spares most requests the comparison. */
	if ((exchange->path[1] == '.' && front_serve(call, exchange, door)) ||
	    (door->table->n_hosts && front_redirect(call, exchange, door))) {
		figures_end(door->figures, began_ns, 0);
		return;
	}
	if (exchange->path[1] == '.' && blobs_serve(call, exchange, &door->blobs)) {
		figures_end(door->figures, began_ns,
			    exchange_status(exchange) >= 500 ? CELL_INTERNAL : 0);
		return;
	}
	/* The first guard may have come a moment ago. */
	if (door->table->needs_auth && starts_with(exchange->path, "/auth/"))
		(void)follow_auth(door, call);
	r = find(door, call, exchange, &match);
	/* Another instance may have taken the route a moment ago. */
	if (r > 0 && store_load(door, cell_error_slot(call)) == 0 &&
	    door->n_tables != n_tables)
		r = find(door, call, exchange, &match);
	if (r == 0)
		serve(call, exchange, door, &match, began_ns);
	else if (r > 0 && grpc_serve_other(call, exchange, &door->table))
		; /* it has answered */
	else if (r == ROUTE_BAD_PATH)
		exchange_refuse(
			call, exchange, 400,
			"a path is UTF-8 with valid escapes, and has at most %d segments; "
			"none is '.' or '..'",
			ROUTE_SEGMENTS_MAX);
	else if (r == ROUTE_ABSENT)
		absent_refuse(call, exchange, door->table);
	else if (r == ROUTE_WRONG_VERB &&
		 exchange_set_header(call, exchange, "allow", match.allow) == 0)
		exchange_refuse(call, exchange, 405, "this path allows only %s", match.allow);
	figures_end(door->figures, began_ns,
		    exchange_status(exchange) >= 500 ? CELL_INTERNAL : 0);
}
