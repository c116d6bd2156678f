#include "tally.h"

#include "../base/clock.h"
#include "load.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/proxy.h>
#include <cell/internal/trace.h>
#include <core.cell.h>
#include <intake.cell.h>
#include <stdio.h>

/* Each one becomes series in Prometheus. Further callers share a tally. */
#define CALLERS_MAX 256
/* Routes come and go with deployments. Further ones are not counted. */
#define ROUTES_MAX   2048
#define HTTP_CLASSES 5
#define HAND_OVER_MS 1000

struct caller {
	struct caller *next;
	struct tally *tallies;
	char cell[64], node[64];
};

struct route_figures {
	struct route_figures *next;
	uint64_t requests[HTTP_CLASSES], sum_ns;
	struct latency latency;
	char cell[64], route[256];
};

/* ---- counting ---- */

static struct caller *caller_get(struct runtime *rt, const char *cell, const char *node)
{
	struct caller *caller;
	unsigned n = 0;

	for (caller = rt->callers; caller; caller = caller->next, n++)
		if (strcmp(caller->cell, cell) == 0 && strcmp(caller->node, node) == 0)
			return caller;
	if (n >= CALLERS_MAX && *cell != '*')
		return caller_get(rt, "*", "");
	caller = calloc(1, sizeof *caller);
	if (!caller)
		return NULL;
	(void)snprintf(caller->cell, sizeof caller->cell, "%s", cell);
	(void)snprintf(caller->node, sizeof caller->node, "%s", node);
	caller->next = rt->callers;
	return rt->callers = caller;
}

static struct tally *tally_get(struct connection *conn, const struct method_entry *entry)
{
	const bool is_here = strcmp(conn->peer_node, conn->rt->node) == 0;
	struct tally *tally;

	if (!conn->caller)
		conn->caller =
			caller_get(conn->rt, conn->peer_cell, is_here ? "" : conn->peer_node);
	if (!conn->caller)
		return NULL;
	for (tally = conn->caller->tallies; tally; tally = tally->next)
		if (tally->entry == entry)
			return tally;
	tally = calloc(1, sizeof *tally);
	if (!tally)
		return NULL;
	tally->entry = entry;
	tally->next = conn->caller->tallies;
	return conn->caller->tallies = tally;
}

void tally_choose(struct connection *conn, const struct method_entry *entry)
{
	static _Thread_local struct tally unread;

	conn->tallied = entry;
	conn->tally = (method_is_load(entry) ? tally_get(conn, entry) : NULL) ?: &unread;
}

static struct route_figures *route_get(struct runtime *rt, const struct route_tally *route)
{
	struct route_figures *figures;
	char name[sizeof figures->route];
	unsigned n = 0;

	if (snprintf(name, sizeof name, "%s %s", route->verb, route->path) >=
	    (int)sizeof name)
		return NULL;
	for (figures = rt->routes; figures; figures = figures->next, n++)
		if (strcmp(figures->route, name) == 0 &&
		    strcmp(figures->cell, route->cell) == 0)
			return figures;
	figures = n < ROUTES_MAX ? calloc(1, sizeof *figures) : NULL;
	if (!figures)
		return NULL;
	(void)snprintf(figures->cell, sizeof figures->cell, "%s", route->cell);
	memcpy(figures->route, name, strlen(name));
	figures->next = rt->routes;
	return rt->routes = figures;
}

void figures_count_route(struct cell_call *call, struct route_tally *route, uint64_t began_ns,
			 unsigned http_status)
{
	const uint64_t took_ns = clock_fast_ns() - began_ns;
	const unsigned class = http_status / 100 - 1;

	if (!route->figures)
		route->figures = route_get(call->root->rt, route);
	if (!route->figures)
		return;
	route->figures->requests[class < HTTP_CLASSES ? class : HTTP_CLASSES - 1]++;
	route->figures->sum_ns += took_ns;
	latency_add(&route->figures->latency, took_ns);
}

void tally_free(struct runtime *rt)
{
	for (struct caller *caller; (caller = rt->callers); free(caller)) {
		rt->callers = caller->next;
		for (struct tally *tally; (tally = caller->tallies); free(tally))
			caller->tallies = tally->next;
	}
	for (struct route_figures *figures; (figures = rt->routes); free(figures))
		rt->routes = figures->next;
}

/* ---- reporting ---- */

static bool report_caller(struct cell_arena *arena, const struct caller *caller,
			  struct ops_stats_by_caller *out)
{
	for (const struct tally *tally = caller->tallies; tally; tally = tally->next) {
		uint64_t *calls = arena_copy(arena, tally->failed, sizeof tally->failed);
		struct ops_caller_stats *item =
			(void *)array_push(arena, out->callers, out->n_callers);

		if (!calls || !item)
			return false;
		calls[0] = tally->calls;
		for (unsigned i = 1; i < WIRE_STATUSES; i++)
			calls[0] -= calls[i];
		*item = (struct ops_caller_stats){
			.method = tally->entry->method->full_name,
			.cell = caller->cell,
			.node = caller->node,
			.n_calls = WIRE_STATUSES,
			.calls = calls,
			.sum_ns = tally->sum_ns,
		};
	}
	return true;
}

static bool report_route(struct cell_arena *arena, const struct route_figures *figures,
			 struct ops_stats_by_caller *out)
{
	struct ops_histogram *latency = cell_arena_alloc(arena, sizeof *latency);
	struct ops_route_stats *item = (void *)array_push(arena, out->routes, out->n_routes);

	if (!latency || !item)
		return false;
	*latency = (struct ops_histogram){ .n_counts = LATENCY_BUCKETS,
					   .counts = figures->latency.counts };
	*item = (struct ops_route_stats){
		.route = figures->route,
		.cell = figures->cell,
		.n_requests = HTTP_CLASSES,
		.requests = figures->requests,
		.latency = latency,
		.sum_ns = figures->sum_ns,
	};
	return true;
}

int tally_report(struct cell_call *call, const struct runtime *rt,
		 struct ops_stats_by_caller *out)
{
	bool is_whole = true;

	for (const struct caller *at = rt->callers; at && is_whole; at = at->next)
		is_whole = report_caller(cell_arena(call), at, out);
	for (const struct route_figures *at = rt->routes; at && is_whole; at = at->next)
		is_whole = report_route(cell_arena(call), at, out);
	return is_whole ? 0 : no_memory(cell_error_slot(call), "statistics");
}

/* It names the instance, so that an ending cell never starts one. */
static int hand_over(struct cell_call *call, struct runtime *rt)
{
	static const char name[] = "cell.figures.v1.Final/HandOver";
	static struct cell_ref none = { .cell = "" };
	const struct cell_method method = {
		.name = "HandOver",
		.full_name = name,
		.hash = cell_method_hash(name),
		.channel = INTAKE_CHANNEL,
		.in = &full_stats_type,
		.out = &common_empty_type,
	};
	struct full_stats stats = { 0 };
	struct core_instance_page page;
	struct common_empty nothing;
	int r = core_list_instances(call,
				    &(struct core_list_request){ .cell = intake_ref.cell },
				    &page);

	for (size_t i = 0; r == 0 && i < page.n_instances; i++)
		if (page.instances[i].state == CORE_INSTANCE_STATE_READY)
			r = ops_handlers.stats(call, rt, &stats.report)
				    ?: cell_invoke(cell_to(call, intake_ref.cell,
							   page.instances[i].instance),
						   &none, &method, &stats, &nothing);
	return r;
}

void tally_hand_over(struct cell_call *call, struct runtime *rt)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct cell_error error = *cell_error(call);
	int r;

	if ((!rt->callers && !rt->routes) || strcmp(rt->cell, intake_ref.cell) == 0)
		return;
	r = hand_over(cell_within_ms(call, HAND_OVER_MS), rt);
	if (r < 0)
		cell_log(CELL_LOG_DEBUG, "server", "counts_lost", "status=%s",
			 cell_status_name(r));
	cell_rewind(call, mark);
	*cell_error_slot(call) = error;
}
