/* What the instances of a revision did in some span of time. Pure. */
#pragma once

#include "deploy.cell.h"

#include <cell/internal/latency.h>

/* Some of a load's calls. */
struct load_part {
	uint64_t calls, faults;
	struct latency handler;
};

/* As struct deploy_load. A zeroed one is empty. */
struct load {
	uint64_t calls, faults;
	struct latency handler, response;
	struct load_part deliveries;
	uint64_t stuck_ms; /* the highest */
	uint64_t measured_ms, cpu_us;
	double memory_bytes_ms, in_flight_ms;
	bool has_metric;
	double metric;
};

void load_add(struct load *load, const struct deploy_load *reported);

/* The same for a sum. STUCK_MS becomes that of MORE: it is a state, not a count. */
void load_extend(struct load *load, const struct load *more);

/* The calls that are no deliveries. */
struct load_part load_requests(const struct load *load);
