#include "load.h"

#include "../base/clock.h"
#include "deployed.h"
#include "server_fault.h"
#include "tally.h"

#include <cell/internal/encode.h>
#include <cell/internal/proxy.h>
#include <cell/internal/memory.h>

/* The caller's time runs out before ours: by the way of its request, and the clock's tick. */
#define CALLER_AHEAD_NS 10000000u
/* And by its wait for the handler: we allow one part in so many of the handler's time. */
#define CALLER_AHEAD_PARTS 3

/* A caller whose deadline passes cancels its call, and that may come first. */
static bool has_timed_out(const struct served *served)
{
	const struct runtime *rt = served->root.rt;
	uint64_t deadline_ns = served->root.call.deadline_ns;
	uint64_t now_ns = rt->batch_ns + rt->late_ahead_ns;

	if (deadline_ns == UINT64_MAX || served->is_one_way)
		return false;
	if (served->root.is_cancelled)
		now_ns += CALLER_AHEAD_NS +
			  (rt->batch_ns - served->started_ns) / CALLER_AHEAD_PARTS;
	return now_ns > deadline_ns;
}

void load_count_trouble(struct served *served, int status)
{
	struct method_stats *stats = &served->entry->stats;

	stats->errors += status < 0;
	if (has_timed_out(served))
		status = CELL_DEADLINE_EXCEEDED;
	else if (status == 0 && served->root.is_cancelled && !served->is_one_way)
		status = served->root.cancel_status;
	else if (status < 0)
		server_fault_note(served, status);
	if (status >= 0)
		return;
	server_fault_excuse(served, status);
	stats->failed[cell_status_to_wire(status)]++;
	served->conn->tally->failed[cell_status_to_wire(status)]++;
}

struct method_stats *figures_of(struct cell_call *call, const struct cell_method *method)
{
	return &server_find(call->root->rt, method->channel, method->hash)->stats;
}

uint64_t figures_now(void)
{
	return clock_fast_ns();
}

uint64_t figures_begin(struct method_stats *stats)
{
	stats->calls++;
	return clock_fast_ns();
}

void figures_end(struct method_stats *stats, uint64_t began_ns, int status)
{
	latency_add(&stats->latency, clock_fast_ns() - began_ns);
	stats->errors += status < 0;
	stats->failed[cell_status_to_wire(status)] += status < 0;
}

static uint64_t ended(const struct method_stats *stats)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < LATENCY_BUCKETS; i++)
		n += stats->latency.counts[i];
	return n;
}

uint64_t load_in_flight(const struct method_stats *stats)
{
	return stats->calls - ended(stats);
}

static void add_statuses(uint64_t calls[static WIRE_STATUSES],
			 const struct method_stats *stats)
{
	calls[0] += ended(stats);
	for (unsigned i = 1; i < WIRE_STATUSES; i++) {
		calls[i] += stats->failed[i];
		calls[0] -= stats->failed[i];
	}
}

static void add_handler_time(const struct method_entry *entry, struct latency *sum)
{
	if (entry->method->flags & (CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM) &&
	    !entry->is_timed)
		return;
	for (unsigned bucket = 0; bucket < LATENCY_BUCKETS; bucket++)
		sum->counts[bucket] += entry->stats.latency.counts[bucket];
	server_fault_recount_time(entry, sum);
}

void load_add_handler_time(const struct runtime *rt, struct latency *sum)
{
	for (unsigned i = 0; i < rt->methods_size; i++)
		if (method_is_load(rt->methods[i]))
			add_handler_time(rt->methods[i], sum);
}

int load_by_status(struct cell_call *call, const struct runtime *rt,
		   struct ops_stats_by_status *out)
{
	struct cell_arena *arena = cell_arena(call);
	struct ops_method_statuses *all =
		cell_arena_calloc(arena, rt->n_methods, sizeof *all);

	if (!all)
		return no_memory(cell_error_slot(call), "statistics");
	out->methods = all;
	for (unsigned i = 0; i < rt->methods_size; i++) {
		const struct method_entry *entry = rt->methods[i];
		uint64_t *calls;

		if (!entry || entry->is_control || ended(&entry->stats) == 0)
			continue;
		calls = cell_arena_calloc(arena, WIRE_STATUSES, sizeof *calls);
		if (!calls)
			return no_memory(cell_error_slot(call), "statistics");
		add_statuses(calls, &entry->stats);
		all[out->n_methods++] = (struct ops_method_statuses){
			.method = entry->method->full_name,
			.n_calls = WIRE_STATUSES,
			.calls = calls,
		};
	}
	return 0;
}

static size_t full_stats_bound(const void *message)
{
	const struct full_stats *stats = message;

	return ops_stats_report_type.bound(&stats->report) +
	       ops_stats_by_status_type.bound(&stats->by_status) +
	       ops_stats_by_caller_type.bound(&stats->by_caller) + stats->more.len;
}

static uint8_t *full_stats_encode(const void *message, uint8_t *out)
{
	const struct full_stats *stats = message;

	out = ops_stats_report_type.encode(&stats->report, out);
	out = ops_stats_by_status_type.encode(&stats->by_status, out);
	out = ops_stats_by_caller_type.encode(&stats->by_caller, out);
	return stats->more.len ? mempcpy(out, stats->more.at, stats->more.len) : out;
}

const struct cell_message_type full_stats_type = {
	.name = "cell.ops.v1.StatsReport",
	.size = sizeof(struct full_stats),
	.bound = full_stats_bound,
	.encode = full_stats_encode,
};

/* When the oldest unary call of CONN began, or OLDEST_NS if that is earlier. */
static uint64_t oldest_call_ns(const struct connection *conn, uint64_t oldest_ns)
{
	if (conn->waiting_id > conn->last_request_id && conn->waiting_ns < oldest_ns)
		oldest_ns = conn->waiting_ns;
	for (unsigned i = 0; i < CONNECTION_SERVED_BUCKETS; i++)
		for (const struct served *at = conn->served[i]; at; at = at->next)
			if (at->is_running && !at->stream && method_is_load(at->entry) &&
			    at->started_ns < oldest_ns && !server_fault_is_excused(at))
				oldest_ns = at->started_ns;
	return oldest_ns;
}

static void report_connections(struct runtime *rt, struct ops_load_report *out)
{
	uint64_t now_ns = clock_fast_ns(), oldest_ns = now_ns, last_id;
	struct connection *conn;

	list_walk(conn, &rt->connections, struct connection, all) {
		if (conn->role != CONNECTION_SERVER)
			continue;
		out->in_flight += carrier_count_requests(&conn->carrier,
							 conn->last_request_id, &last_id);
		oldest_ns = oldest_call_ns(conn, oldest_ns);
	}
	out->oldest_ms = (now_ns - oldest_ns) / 1000000;
}

/* ---- Ops.Load ---- */

/* The key of the field `deliveries` of MoreLoad in proto/deploy.proto. */
#define DELIVERIES_KEY (20 << 3 | 2)
#define VARINT_MAX     10

/* The reply as we send it. Released programs depend on the size of the report's struct. */
struct full_load {
	struct ops_load_report report;
	struct cell_bytes deliveries; /* an encoded report */
};

static size_t full_load_bound(const void *message)
{
	const struct full_load *load = message;

	return ops_load_report_type.bound(&load->report) + 2 * (size_t)VARINT_MAX +
	       load->deliveries.len;
}

static uint8_t *full_load_encode(const void *message, uint8_t *out)
{
	const struct full_load *load = message;

	out = ops_load_report_type.encode(&load->report, out);
	if (!load->deliveries.len)
		return out;
	out = cell_encode_varint(out, DELIVERIES_KEY);
	out = cell_encode_varint(out, load->deliveries.len);
	return mempcpy(out, load->deliveries.at, load->deliveries.len);
}

static const struct cell_message_type full_load_type = {
	.name = "cell.ops.v1.LoadReport",
	.size = sizeof(struct full_load),
	.bound = full_load_bound,
	.encode = full_load_encode,
};

const struct cell_method full_load_method = {
	.name = "Load",
	.full_name = "cell.ops.v1.Ops/Load",
	.hash = 0xa29422c1u,
	.flags = CELL_METHOD_IDEMPOTENT,
	.channel = CELL_CHANNEL_OPS,
	.in = &common_empty_type,
	.out = &full_load_type,
};

/* What some methods have done. */
struct sum {
	uint64_t calls[WIRE_STATUSES];
	struct latency handler_time;
	struct ops_histogram handler;
};

static void sum_add(struct sum *sum, const struct method_entry *entry)
{
	add_statuses(sum->calls, &entry->stats);
	server_fault_recount(entry, sum->calls);
	add_handler_time(entry, &sum->handler_time);
}

static void sum_report(struct sum *sum, struct ops_load_report *out)
{
	sum->handler = (struct ops_histogram){ .n_counts = LATENCY_BUCKETS,
					       .counts = sum->handler_time.counts };
	out->n_calls = WIRE_STATUSES;
	out->calls = sum->calls;
	out->handler = &sum->handler;
}

int load_report(struct cell_call *call, void *self, struct ops_load_report *out)
{
	struct full_load *full = cell_container_of(out, struct full_load, report);
	struct ops_load_report deliveries = { 0 };
	struct runtime *rt = self;
	struct ops_health_report health;
	struct {
		struct sum all, deliveries;
		struct ops_histogram response;
	} *own = cell_arena_calloc(cell_arena(call), 1, sizeof *own);
	int r = ops_may_read_figures(call);

	if (r < 0)
		return r;
	if (!own)
		return no_memory(cell_error_slot(call), "statistics");
	memcpy(own->all.calls, rt->stats.turned_away, sizeof own->all.calls);
	for (unsigned i = 0; i < rt->methods_size; i++) {
		const struct method_entry *entry = rt->methods[i];

		if (!method_is_load(entry))
			continue;
		sum_add(&own->all, entry);
		if (entry->deliverer)
			sum_add(&own->deliveries, entry);
		out->in_flight += load_in_flight(&entry->stats);
	}
	sum_report(&own->all, out);
	sum_report(&own->deliveries, &deliveries);
	full->deliveries = message_encode(cell_arena(call), &ops_load_report_type, &deliveries);
	if (!full->deliveries.at)
		return no_memory(cell_error_slot(call), "statistics");
	own->response = own->all.handler;
	if (rt->deployed)
		own->response.counts = rt->deployed->response.counts;
	report_connections(rt, out);
	(void)ops_handlers.health(call, rt, &health);
	out->response = &own->response;
	out->healthy = health.healthy;
	out->reason = health.healthy ? "" : health.reason;
	return 0;
}
