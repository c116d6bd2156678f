#include "load.h"

static void counts_add(struct latency *latency, const uint64_t *counts, size_t n)
{
	latency->max_ns = UINT64_MAX; /* reports do not have it */
	for (size_t i = 0; i < n && i < LATENCY_BUCKETS; i++)
		latency->counts[i] += counts[i];
}

void load_add(struct load *load, const struct deploy_load *reported)
{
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
	load_add(load, &(struct deploy_load){ .calls = more->calls,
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
