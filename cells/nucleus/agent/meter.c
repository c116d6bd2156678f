#include "meter.h"

#include "holding.h"
#include "own_files.h"

#include "ops.cell.h"
#include "ops_metrics.cell.h"
#include "telemetry.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/latency.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <stdlib.h>

#define ASK_MS 500

/* Calls that have ended. */
struct counts {
	uint64_t calls, faults;
	uint64_t handler[LATENCY_BUCKETS];
};

/* An instance's sums, when it was last measured. */
struct sample {
	struct list in_holding;
	uint64_t instance;
	bool is_seen;       /* by the current reading */
	uint64_t uptime_ms; /* then; 0: it was never measured */
	uint64_t silent_ms; /* since when it does not answer; 0: it does */
	uint64_t cpu_us, lent_us, in_flight;
	struct counts all, deliveries;
	uint64_t response[LATENCY_BUCKETS];
};

/* A load under construction. */
struct sum {
	struct deploy_load load, delivered;
	struct counts all, deliveries;
	uint64_t response[LATENCY_BUCKETS];
};

/* What an instance has answered to Ops.Load. */
struct reply {
	struct ops_load_report all;
	struct deploy_more_load more;
};

static struct sample *sample_of(struct holding *holding, uint64_t instance)
{
	struct sample *sample;

	list_walk(sample, &holding->samples, struct sample, in_holding)
		if (sample->instance == instance)
			return sample;
	sample = calloc(1, sizeof *sample);
	if (sample) {
		sample->instance = instance;
		list_append(&holding->samples, &sample->in_holding);
	}
	return sample;
}

/* Free those that the last reading did not see. */
static void samples_sweep(struct holding *holding)
{
	struct sample *sample;

	list_walk(sample, &holding->samples, struct sample, in_holding) {
		if (sample->is_seen) {
			sample->is_seen = false;
			continue;
		}
		list_unlink(&sample->in_holding);
		free(sample);
	}
}

void meter_forget(struct holding *holding)
{
	samples_sweep(holding);
	holding->has_metric = false;
}

/* ---- loads ---- */

/* How far a sum has risen from *LAST, which becomes NOW. */
static uint64_t rise(uint64_t *last, uint64_t now)
{
	uint64_t risen = now > *last ? now - *last : 0;

	*last = now;
	return risen;
}

static void counts_rise(uint64_t *sum, uint64_t *last, const struct ops_histogram *now)
{
	for (size_t i = 0; now && i < now->n_counts && i < LATENCY_BUCKETS; i++)
		sum[i] += rise(&last[i], now->counts[i]);
}

/* The other statuses are answers to what the caller asked. */
static bool is_fault(uint32_t wire_status)
{
	int status = cell_status_from_wire(wire_status);

	return status == CELL_UNKNOWN || status == CELL_DEADLINE_EXCEEDED ||
	       status == CELL_INTERNAL || status == CELL_UNAVAILABLE ||
	       status == CELL_DATA_LOSS;
}

static void add_counts(struct counts *sum, struct counts *last,
		       const struct ops_load_report *reply)
{
	uint64_t calls = 0, faults = 0;

	for (uint32_t i = 0; i < reply->n_calls; i++) {
		calls += reply->calls[i];
		faults += is_fault(i) ? reply->calls[i] : 0;
	}
	sum->calls += rise(&last->calls, calls);
	sum->faults += rise(&last->faults, faults);
	counts_rise(sum->handler, last->handler, reply->handler);
}

static void add_calls(struct sum *sum, struct sample *sample, const struct reply *reply)
{
	add_counts(&sum->all, &sample->all, &reply->all);
	if (reply->more.deliveries)
		add_counts(&sum->deliveries, &sample->deliveries, reply->more.deliveries);
	counts_rise(sum->response, sample->response, reply->all.response);
	sample->in_flight = reply->all.in_flight;
}

static void counts_report(const struct counts *counts, struct deploy_load *load)
{
	load->calls = counts->calls;
	load->faults = counts->faults;
	load->n_handler = LATENCY_BUCKETS;
	load->handler = counts->handler;
}

/* REPLY is NULL if it did not answer: an overloaded instance still counts, by its CPU. */
static void add_instance(struct sum *sum, struct sample *sample,
			 const struct core_instance_info *info,
			 const struct reply *reply, const struct reading *reading)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t cpu_us = rise(&sample->cpu_us, info->cpu_us);
	uint64_t lent_us = rise(&sample->lent_us, reading->lent_us);
	uint64_t span_ms = info->started_ms_ago - sample->uptime_ms, stuck_ms;

	if (reading->lent_us != UINT64_MAX)
		cpu_us += lent_us / reading->n_ready;
	if (reply)
		add_calls(sum, sample, reply);
	sample->silent_ms = reply ? 0 : sample->silent_ms ?: now_ms - ASK_MS;
	stuck_ms = reply ? reply->all.oldest_ms : now_ms - sample->silent_ms;
	if (stuck_ms > sum->load.stuck_ms)
		sum->load.stuck_ms = stuck_ms;
	if (sample->uptime_ms && sample->uptime_ms >= reading->measure->warm_ms) {
		sum->load.measured_ms += span_ms;
		sum->load.cpu_us += cpu_us;
		sum->load.memory_bytes_ms += (double)info->memory_bytes * (double)span_ms;
		sum->load.in_flight_ms += (double)sample->in_flight * (double)span_ms;
	}
	sample->uptime_ms = info->started_ms_ago;
	sample->is_seen = true;
}

/* The metric's series of this cell, since the last reading. */
static void add_metric(struct reading *reading, struct cell_call *call,
		       struct deploy_load *load)
{
	const char *name = reading->measure->metric;
	struct holding *holding = reading->holding;
	struct telemetry_metrics_report report = { 0 };
	bool is_known = false;
	double sum = 0;

	(void)telemetry_metrics(cell_within_ms(call, ASK_MS),
				&(struct telemetry_metrics_query){ name }, &report);
	for (size_t i = 0; i < report.n_series; i++) {
		if (strcmp(report.series[i].name, name) != 0 ||
		    strcmp(report.series[i].cell, holding->cell) != 0)
			continue;
		is_known = true;
		sum += report.series[i].sum;
	}
	load->has_metric = is_known && holding->has_metric;
	/* telemetry counts from 0 again after a restart. */
	load->metric = !load->has_metric        ? 0
		       : sum >= holding->metric ? sum - holding->metric
						: sum;
	holding->has_metric = is_known;
	holding->metric = sum;
}

/* See `cpu-metric` in cell-facts(5). This starts no cell. */
static int lent_add(struct reading *reading, struct cell_call *call,
		    const struct facts *lender)
{
	const char *metric = facts_get(lender, "calls", "cpu-metric");
	struct ops_sample_list list = { 0 };
	struct instances its;
	int err = 0;

	if (!metric || instances_list(call, lender->name, &its) < 0)
		return 0;
	if (its.n && its.all[0].state == CORE_INSTANCE_STATE_READY)
		err = ops_metrics_collect(cell_within_ms(cell_to(call, lender->name,
								 its.all[0].instance),
							 ASK_MS),
					  &list);
	for (size_t i = 0; !err && i < list.n_samples; i++) {
		const struct ops_sample *it = &list.samples[i];

		if (strcmp(it->name, metric) == 0 && it->n_labels >= 2 &&
		    strcmp(it->labels[1], reading->holding->cell) == 0)
			reading->lent_us += (uint64_t)(it->value * 1e6);
	}
	return err;
}

/* ---- the report ---- */

/* The reply has two messages, so it is taken as bytes. */
static struct cell_future load_ask(struct cell_call *call)
{
	static struct cell_method method = { .name = "Load",
					     .full_name = "cell.ops.v1.Ops/Load",
					     .flags = CELL_METHOD_IDEMPOTENT,
					     .channel = CELL_CHANNEL_OPS,
					     .in = &common_empty_type,
					     .out = &cell_raw_type };

	method.hash = cell_method_hash(method.full_name);
	return cell_invoke_start(cell_within_ms(call, ASK_MS), &ops_ref, &method,
				 &(struct common_empty){ 0 });
}

static int load_await(struct cell_future *asked, struct cell_arena *arena, struct reply *reply)
{
	struct cell_raw raw;
	int err = cell_invoke_wait(asked, &raw);

	if (!err)
		err = deploy_more_load_type.decode(&reply->more, raw.bytes, raw.len, 0, arena,
						   NULL);
	if (err)
		return err;
	return ops_load_report_type.decode(&reply->all, raw.bytes, raw.len, 0, arena, NULL);
}

int meter_begin(struct reading *reading, struct cell_call *call)
{
	const struct instances *instances = &reading->instances;
	const char *cell = reading->holding->cell;
	int err = instances_list(call, cell, &reading->instances);

	if (err || !reading->measure)
		return err;
	reading->loads =
		cell_arena_calloc(cell_arena(call), instances->n + 1, sizeof *reading->loads);
	if (!reading->loads)
		return no_memory(cell_error_slot(call), "the loads of %s", cell);
	for (const struct facts *it = NULL; !err && (it = facts_next(it));)
		err = lent_add(reading, call, it);
	if (err)
		reading->lent_us = UINT64_MAX;
	for (size_t i = 0; i < instances->n; i++)
		if (instances->all[i].state == CORE_INSTANCE_STATE_READY &&
		    instance_revision(&instances->all[i])) {
			reading->n_ready++;
			reading->loads[i] =
				load_ask(cell_to(call, cell, instances->all[i].instance));
		}
	return 0;
}

static void count_instance(struct reading *reading, struct cell_call *call, size_t i,
			   struct deploy_revision_report *report, struct sum *sum)
{
	const struct core_instance_info *info = &reading->instances.all[i];
	struct reply reply = { .all.healthy = true };
	struct sample *sample;
	int err;

	report->instances++;
	report->starting += info->state == CORE_INSTANCE_STATE_STARTING;
	if (info->state != CORE_INSTANCE_STATE_READY)
		return;
	if (reading->measure) {
		err = load_await(&reading->loads[i], cell_arena(call), &reply);
		sample = sample_of(reading->holding, info->instance);
		if (sample && (!err || err == CELL_DEADLINE_EXCEEDED))
			add_instance(sum, sample, info, err ? NULL : &reply, reading);
	}
	report->ready += reply.all.healthy;
	if (!reply.all.healthy && !report->failures)
		report->reason = reply.all.reason;
}

static int report_slot(struct reading *reading, struct cell_call *call, struct slot *live,
		       struct deploy_revision_report *report)
{
	struct slot *slot = cell_arena_alloc(cell_arena(call), sizeof *slot);
	struct sum *sum = cell_arena_calloc(cell_arena(call), 1, sizeof *sum);
	const char *refusal =
		cell_arena_strdup(cell_arena(call),
				  holding_refusal(reading->holding, live) ?: "");

	if (!slot || !sum || !refusal)
		return no_memory(cell_error_slot(call), "a report");
	*slot = *live;
	*report = (struct deploy_revision_report){ .number = slot->number,
						   .failures = slot->failures,
						   .reason = slot->reason,
						   .refusal = refusal,
						   .has_bundle = slot->manifest[0],
						   .fetching = slot->is_fetching &&
							       !slot->must_check,
						   .fetched_percent = slot->fetched_percent };
	for (size_t i = 0; i < reading->instances.n; i++)
		if (instance_revision(&reading->instances.all[i]) == slot->number)
			count_instance(reading, call, i, report, sum);
	if (!reading->measure || !report->instances)
		return 0;
	counts_report(&sum->all, &sum->load);
	counts_report(&sum->deliveries, &sum->delivered);
	sum->load.deliveries = &sum->delivered;
	sum->load.n_response = LATENCY_BUCKETS;
	sum->load.response = sum->response;
	report->load = &sum->load;
	live->stuck_ms = sum->load.stuck_ms;
	if (reading->measure->metric[0] && !reading->has_metric)
		add_metric(reading, call, &sum->load);
	reading->has_metric = true;
	return 0;
}

int meter_end(struct reading *reading, struct cell_call *call,
	      struct deploy_cell_report *ret_report)
{
	struct holding *holding = reading->holding;
	size_t n = holding->wanted.n_revisions;
	const struct plan plan =
		plan_make(&holding->nucleus->agent, holding, holding->nucleus->node,
			  instances_have_strays(&reading->instances));
	struct deploy_revision_report *reports =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *reports);
	int err = reports ? 0 : no_memory(cell_error_slot(call), "a report");

	*ret_report = (struct deploy_cell_report){ .cell = holding->cell,
						   .generation = holding->wanted.generation,
						   .n_revisions = n,
						   .revisions = reports };
	ret_report->is_declaring = !plan_equal(&plan, &holding->declaring.tried);
	ret_report->has_files = own_files_exist(call, &holding->wanted);
	if (holding->declaring.trouble.code)
		ret_report->trouble =
			cell_arena_strdup(cell_arena(call), holding->declaring.trouble.text);
	else if (holding->killed.code == CELL_DATA_LOSS ||
		 (holding->killed.code && ret_report->has_files))
		ret_report->trouble =
			cell_arena_strdup(cell_arena(call), holding->killed.text);
	ret_report->has_local_data = holding_is_tied_here(holding, holding->nucleus->node);
	ret_report->has_has_local_data = ret_report->has_local_data;
	if (strcmp(holding->kept.node, holding->nucleus->node) != 0)
		ret_report->former_node =
			cell_arena_strdup(cell_arena(call), holding->kept.node);
	for (size_t i = 0; !err && i < n; i++)
		err = report_slot(reading, call, &holding->slots[i], &reports[i]);
	for (size_t i = 0; i < reading->instances.n; i++) {
		uint64_t number = instance_revision(&reading->instances.all[i]);

		ret_report->others +=
			number ? !holding_slot(holding, number) : holding->is_registered;
	}
	samples_sweep(holding);
	holding->has_metric &= reading->has_metric;
	return err;
}
