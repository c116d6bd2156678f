#include "load.h"

static void counts_add(struct latency *latency, const uint64_t *counts, size_t n)
{
	latency->max_ns = UINT64_MAX; /* reports do not have it */
	for (size_t i = 0; i < n && i < LATENCY_BUCKETS; i++)
		latency->counts[i] += counts[i];
}

static void part_add(struct load_part *part, const struct deploy_load *reported)
{
	part->calls += reported->calls;
	part->faults += reported->faults;
	counts_add(&part->handler, reported->handler, reported->n_handler);
}

void load_add(struct load *load, const struct deploy_load *reported)
{
	if (reported->deliveries)
		part_add(&load->deliveries, reported->deliveries);
	load->calls += reported->calls;
	load->faults += reported->faults;
	counts_add(&load->handler, reported->handler, reported->n_handler);
	counts_add(&load->response, reported->response, reported->n_response);
	if (reported->stuck_ms > load->stuck_ms)
		load->stuck_ms = reported->stuck_ms;
	load->measured_ms += reported->measured_ms;
	load->cpu_us += reported->cpu_us;
	load->memory_bytes_ms += reported->memory_bytes_ms;
	load->in_flight_ms += reported->in_flight_ms;
	load->has_metric |= reported->has_metric;
	load->metric += reported->metric;
}

void load_extend(struct load *load, const struct load *more)
{
	const struct deploy_load deliveries = { .calls = more->deliveries.calls,
						.faults = more->deliveries.faults,
						.n_handler = LATENCY_BUCKETS,
						.handler = more->deliveries.handler.counts };

	load_add(load, &(struct deploy_load){ .calls = more->calls,
					      .deliveries = &deliveries,
					      .faults = more->faults,
					      .n_handler = LATENCY_BUCKETS,
					      .handler = more->handler.counts,
					      .n_response = LATENCY_BUCKETS,
					      .response = more->response.counts,
					      .measured_ms = more->measured_ms,
					      .cpu_us = more->cpu_us,
					      .memory_bytes_ms = more->memory_bytes_ms,
					      .in_flight_ms = more->in_flight_ms,
					      .has_metric = more->has_metric,
					      .metric = more->metric });
	load->stuck_ms = more->stuck_ms;
}

/* A report may be wrong. */
static uint64_t rest_of(uint64_t all, uint64_t some)
{
	return all > some ? all - some : 0;
}

struct load_part load_requests(const struct load *load)
{
	const struct load_part *deliveries = &load->deliveries;
	struct load_part rest = { .calls = rest_of(load->calls, deliveries->calls),
				  .faults = rest_of(load->faults, deliveries->faults),
				  .handler.max_ns = load->handler.max_ns };

	for (size_t i = 0; i < LATENCY_BUCKETS; i++)
		rest.handler.counts[i] =
			rest_of(load->handler.counts[i], deliveries->handler.counts[i]);
	return rest;
}
