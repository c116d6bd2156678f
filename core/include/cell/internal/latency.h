/*
 * Durations, counted by their size: four buckets to an octave of ns (proto/ops.proto).
 */
#pragma once

#include <stdint.h>

#define LATENCY_BUCKETS 128u

struct latency {
	uint64_t max_ns;
	uint64_t counts[LATENCY_BUCKETS];
};

/* The exponent and two bits below it. */
static inline unsigned latency_bucket(uint64_t ns)
{
	unsigned exponent;

	if (ns < 4)
		return (unsigned)ns;
	exponent = 63 - (unsigned)__builtin_clzll(ns);
	exponent = exponent * 4 + (unsigned)(ns >> (exponent - 2) & 3);
	return exponent < LATENCY_BUCKETS ? exponent : LATENCY_BUCKETS - 1;
}

static inline void latency_add(struct latency *latency, uint64_t ns)
{
	latency->counts[latency_bucket(ns)]++;
	if (ns > latency->max_ns)
		latency->max_ns = ns;
}

/* The upper edge of the bucket in which the Q-th (0 to 1) of them lies; 0: there are none. */
uint64_t latency_quantile(const struct latency *latency, double q);
