/* The services that every gRPC server has: health and reflection. */
#include "../route/dispatch.h"
#include <cell/internal/http/exchange.h>
#include <cell/internal/json/json.h>
#include "flow.h"
#include "grpc.h"
#include "grpc_health.cell.h"
#include "reflection.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>

/* How long a cell has to answer a check, and how often a watch asks it. */
#define HEALTH_MS 5000

#define SERVING     HEALTH_HEALTH_CHECK_RESPONSE_SERVING_STATUS_SERVING
#define NOT_SERVING HEALTH_HEALTH_CHECK_RESPONSE_SERVING_STATUS_NOT_SERVING
#define UNKNOWN     HEALTH_HEALTH_CHECK_RESPONSE_SERVING_STATUS_SERVICE_UNKNOWN

/* Method INDEX of a SERVICE of ours; NULL without memory. */
static const struct schema_method *own_method(const struct cell_service *service,
					      size_t index)
{
	const struct schema *schema;

	return json_schema_of(service->schema, service->schema_len, &schema, NULL) < 0
		       ? NULL
		       : schema_method(schema, service->methods[index].full_name);
}

/* As flow_take(), into a struct and ARENA. */
static int take(struct flow *flow, const struct cell_message_type *type, void *ret_message,
		struct cell_arena *arena)
{
	struct cell_bytes bytes;
	int r = flow_take(flow, true, &bytes);

	return r ? r
		 : message_decode(arena, type, bytes, ret_message,
				  cell_error_slot(flow->call));
}

static int reply(struct flow *flow, struct cell_bytes bytes)
{
	return bytes.at ? flow_send(flow, bytes)
			: no_memory(cell_error_slot(flow->call), "a reply");
}

/* A cell that says that it lacks our method has been started, and answers. */
static int health_of(struct flow *flow, struct route_table *table, const char *service)
{
	struct cell_call *call = flow->call;
	const struct cell_arena_mark mark = cell_mark(call);
	const struct route *route = table->routes, *end = route + table->n_routes;
	const struct reach reach = reach_of(table, flow->exchange);
	struct cell_bytes out;
	int r;

	if (exchange_should_end(flow->exchange))
		return NOT_SERVING;
	if (!*service)
		return cell_is_healthy(call) ? SERVING : NOT_SERVING;
	while (route != end && (route->kind != ROUTE_RPC || !reach_has(&reach, route) ||
				strcmp(route->method->service->name, service) != 0))
		route++;
	if (route == end)
		return UNKNOWN;
	table->n_refs++;
	r = cell_invoke_bytes(cell_within_ms(call, HEALTH_MS), &route->cell->ref,
			      route->raw.channel, "cell.http.Probe/Probe", NULL, 0, &out.at,
			      &out.len);
	route_table_unref(table);
	cell_rewind(call, mark);
	return r == CELL_UNIMPLEMENTED ? SERVING : NOT_SERVING;
}

/* Wait until it is time to check again. A server that stops must not wait that long. */
static int health_wait(struct flow *flow)
{
	int r = 0;

	for (int i = 0; r == 0 && i < 10 && !exchange_should_end(flow->exchange); i++)
		r = cell_sleep_ms(flow->call, HEALTH_MS / 10);
	return r;
}

/* Check and Watch. */
static int health(struct flow *flow, const void *userdata)
{
	struct route_table *const *table = userdata;
	struct cell_arena *arena = cell_arena(flow->call);
	struct health_health_check_request in;
	struct health_health_check_response out = { 0 };
	int r = take(flow, &health_health_check_request_type, &in, arena);

	while (r == 0) {
		const unsigned before = out.status;

		out.status = health_of(flow, *table, in.service);
		if (out.status == UNKNOWN && !flow->method->server_streams)
			return cell_refuse(flow->call, CELL_NOT_FOUND, "no such service");
		if (out.status != before)
			r = reply(flow,
				  message_encode(arena, &health_health_check_response_type,
						 &out));
		if (r < 0 || !flow->method->server_streams)
			break;
		if (out.status == NOT_SERVING && exchange_should_end(flow->exchange))
			return cell_refuse(flow->call, CELL_UNAVAILABLE, "the server stops");
		r = health_wait(flow);
	}
	return r;
}

static int reflect(struct flow *flow, const void *userdata)
{
	struct route_table *table = *(struct route_table *const *)userdata;
	const struct reach reach = reach_of(table, flow->exchange);
	struct reflection shown = { .arena = cell_arena(flow->call) };
	int r = 0;

	table->n_refs++;
	for (size_t i = 0; i < table->n_routes; i++)
		if (table->routes[i].kind == ROUTE_RPC &&
		    reach_has(&reach, &table->routes[i]))
			reflection_add(&shown, table->routes[i].method);
	for (size_t i = 0; i < health_service.n_methods; i++)
		if (own_method(&health_service, i))
			reflection_add(&shown, own_method(&health_service, i));
	while (r == 0) {
		cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
		struct reflection_request in;

		r = take(flow, &reflection_request_type, &in, &arena);
		r = r ? r : reply(flow, reflection_answer(&shown, &in, &arena));
	}
	route_table_unref(table);
	return r == INBOX_END ? 0 : r;
}

static int absent(struct flow *flow, const void *)
{
	return cell_refuse(flow->call, CELL_UNIMPLEMENTED,
			   "no method %.200s is marked http::rpc", flow->exchange->path + 1);
}

bool grpc_serve_other(struct cell_call *call, struct exchange *exchange,
		      struct route_table *const *table)
{
	static const struct {
		const char *path;
		const struct cell_service *service;
		size_t index;
		flow_fn *fn;
	} own[] = {
		{ "/grpc.health.v1.Health/Check", &health_service, 0, health },
		{ "/grpc.health.v1.Health/Watch", &health_service, 1, health },
		{ "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
		  &reflection_server_reflection_service, 0, reflect },
		{ "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
		  &reflection_server_reflection_service, 0, reflect },
	};
	const struct dialect *dialect =
		dialect_find(exchange_header(exchange, "content-type"));

	for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
		const struct schema_method *method =
			strcmp(exchange->path, own[i].path) == 0
				? own_method(own[i].service, own[i].index)
				: NULL;

		if (method) {
			flow_run(call, exchange, method, own[i].fn, table);
			return true;
		}
	}
	/* Connect's clients understand a 404. */
	if (!dialect ||
	    (dialect->protocol != PROTOCOL_GRPC && dialect->protocol != PROTOCOL_WEB))
		return false;
	flow_run(call, exchange, NULL, absent, NULL);
	return true;
}
