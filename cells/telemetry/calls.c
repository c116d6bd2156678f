#include "calls.h"

#include <cell/internal/text.h>
#include <stdio.h>
#include <string.h>

#define STATUSES     17 /* on the wire */
#define HTTP_CLASSES 5

static const struct family calls_total = { "cell_calls_total",
					   TELEMETRY_KIND_COUNTER,
					   "Calls that have ended.",
					   { "cell", "version", "method", "caller",
					     "status" } };
static const struct family call_duration = { "cell_call_duration_seconds",
					     TELEMETRY_KIND_HISTOGRAM,
					     "The time of handlers.",
					     { "cell", "version", "method" } };
static const struct family in_flight = { "cell_calls_in_flight",
					 TELEMETRY_KIND_GAUGE,
					 "Handlers that run or wait now.",
					 { "cell", "version" } };
static const struct family refused_total = { "cell_calls_refused_total",
					     TELEMETRY_KIND_COUNTER,
					     "Calls that a limit kept from their handler.",
					     { "cell", "version" } };
static const struct family requests_total = { "cell_http_requests_total",
					      TELEMETRY_KIND_COUNTER,
					      "Requests at the front door.",
					      { "cell", "route", "status" } };
static const struct family request_duration = {
	"cell_http_request_duration_seconds",
	TELEMETRY_KIND_HISTOGRAM,
	"The time from a request's head to its reply's end.",
	{ "cell", "route" }
};
static const struct family breakers_open = { "cell_breakers_open",
					     TELEMETRY_KIND_GAUGE,
					     "Instances whose breaker is not closed.",
					     { "cell", "version", "breaker" } };
static const struct family breaker_refused = { "cell_breaker_refused_total",
					       TELEMETRY_KIND_COUNTER,
					       "Calls that a breaker has refused.",
					       { "cell", "version", "breaker" } };

/* What one reply is added with. */
struct taking {
	struct sheet *total;
	struct counted *instance;
	const struct figures_stats *stats;
};

static void rise(const struct taking *taking, const struct family *family,
		 const char *const *labels, const struct reading *now)
{
	sheet_rise(taking->total, &taking->instance->last, family, labels, now);
}

static void rise_calls(const struct taking *taking, const char *method, const char *caller,
		       uint32_t status, uint64_t n)
{
	const struct counted *instance = taking->instance;

	if (n)
		rise(taking, &calls_total,
		     LABELS(instance->cell, instance->version, method, caller,
			    cell_status_name(cell_status_from_wire(status))),
		     &(struct reading){ .value = (double)n });
}

/* Count the calls of METHOD whose caller is known, and take them off LEFT. Returns their
 * time. */
static uint64_t take_callers(const struct taking *taking, const char *method,
			     uint64_t left[static STATUSES])
{
	uint64_t sum_ns = 0;

	for (size_t i = 0; i < taking->stats->n_callers; i++) {
		const struct ops_caller_stats *it = &taking->stats->callers[i];
		char caller[160];

		if (strcmp(it->method, method) != 0)
			continue;
		sum_ns += it->sum_ns;
		if (*it->cell == '*')
			continue;
		(void)snprintf(caller, sizeof caller, "%s%s%s",
			       *it->cell ? it->cell : "outside", *it->node ? "@" : "",
			       it->node);
		for (uint32_t status = 0; status < it->n_calls && status < STATUSES;
		     status++) {
			rise_calls(taking, method, caller, status, it->calls[status]);
			left[status] -= it->calls[status] < left[status] ? it->calls[status]
									 : left[status];
		}
	}
	return sum_ns;
}

/* An older libcell tells no callers and no sum; the oldest only how many calls failed. */
static void take_method(const struct taking *taking, const struct ops_method_stats *method)
{
	const struct counted *instance = taking->instance;
	const struct figures_stats *stats = taking->stats;
	uint64_t left[STATUSES] = { 0 }, n, sum_ns;
	struct reading took = { 0 };

	n = reading_of_latency(&took, method->latency->counts, method->latency->n_counts);
	if (n == 0)
		return;
	left[cell_status_to_wire(CELL_UNKNOWN)] = method->errors;
	left[0] = n > method->errors ? n - method->errors : 0;
	for (size_t i = 0; i < stats->n_statuses; i++)
		if (stats->statuses[i].n_calls >= STATUSES &&
		    strcmp(stats->statuses[i].method, method->method) == 0)
			memcpy(left, stats->statuses[i].calls, sizeof left);
	sum_ns = take_callers(taking, method->method, left);
	for (uint32_t status = 0; status < STATUSES; status++)
		rise_calls(taking, method->method, "unknown", status, left[status]);
	took.value = sum_ns ? (double)sum_ns / 1e9 : reading_guess_sum(&took);
	rise(taking, &call_duration,
	     LABELS(instance->cell, instance->version, method->method), &took);
}

static void take_route(const struct taking *taking, const struct ops_route_stats *route)
{
	static const char *const classes[HTTP_CLASSES] = { "1xx", "2xx", "3xx", "4xx",
							   "5xx" };
	struct reading took = { .value = (double)route->sum_ns / 1e9 };

	for (size_t i = 0; i < route->n_requests && i < HTTP_CLASSES; i++)
		if (route->requests[i])
			rise(taking, &requests_total,
			     LABELS(route->cell, route->route, classes[i]),
			     &(struct reading){ .value = (double)route->requests[i] });
	if (route->latency &&
	    reading_of_latency(&took, route->latency->counts, route->latency->n_counts))
		rise(taking, &request_duration, LABELS(route->cell, route->route), &took);
}

static void take_breaker(const struct taking *taking, struct sheet *now,
			 const struct resilience_breaker *breaker)
{
	char name[128];
	const char *const *labels =
		LABELS(taking->instance->cell, taking->instance->version, name);

	(void)snprintf(name, sizeof name, breaker->is_client ? "to %s" : "%s", breaker->name);
	sheet_add(now, &breakers_open, labels, strcmp(breaker->state, "closed") != 0);
	rise(taking, &breaker_refused, labels,
	     &(struct reading){ .value = (double)breaker->refused });
}

void calls_take(struct sheet *total, struct sheet *now, struct counted *instance,
		const struct figures_stats *stats)
{
	const struct taking taking = { total, instance, stats };
	const char *const *labels = LABELS(instance->cell, instance->version);

	rise(&taking, &refused_total, labels,
	     &(struct reading){ .value = (double)stats->refused });
	for (size_t i = 0; i < stats->n_methods; i++) {
		const struct ops_method_stats *method = &stats->methods[i];

		/* What every cell serves is not its work. */
		if (!method->latency || starts_with(method->method, "cell.ops."))
			continue;
		sheet_add(now, &in_flight, labels, (double)method->in_flight);
		take_method(&taking, method);
	}
	for (size_t i = 0; i < stats->n_breakers; i++)
		take_breaker(&taking, now, &stats->breakers[i]);
	/* These series name other cells, so only the front door is believed. */
	for (size_t i = 0; i < stats->n_routes && strcmp(instance->cell, "http") == 0; i++)
		take_route(&taking, &stats->routes[i]);
}
