/*
 * Decides whether a cell's instances on this node have more calls than they can serve. Pure.
 *
 * By Little's law, the time that calls have spent in a state, over the time that has passed,
 * is the average number of calls in that state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The pause between two samples; a longer one follows a sample with little work. */
#define BUSY_PAUSE_MS       1000
#define BUSY_QUIET_PAUSE_MS 3000
/* The instances count as busy for so long after the last sign of it. */
#define BUSY_HOLD_MS 5000

/* Sums over the ready instances, since they started. */
struct busy_sample {
	uint64_t at_ms;
	uint64_t n_instances;
	uint64_t id_sum; /* ids only rise, so it changes when an instance is replaced */
	double calls;
	double handler_ms;
	double response_ms; /* the same, plus the waits before the handlers */
	double cpu_ms;
};

/* A zeroed one is ready for use. */
struct busy {
	struct busy_sample last;
	uint64_t due_ms;      /* of the next sample */
	uint64_t until_ms;    /* the instances are busy before that */
	double calls_per_ms;  /* when they were last overloaded */
	uint64_t response_us; /* the average at that time */
};

/* Take the next SAMPLE. N_SHARING instances, with those here, have shared this node's calls.
 */
void busy_step(struct busy *busy, const struct busy_sample *sample, size_t n_sharing);

/* The sum of the N durations that COUNTS has in the buckets of <cell/internal/latency.h>. */
double busy_sum_ms(const uint64_t *counts, size_t n);
