/*
 * A token bucket, kept as the time at which it is full again. So it needs no refill, and 0 is
 * a full one. For R events a second, an event costs a second divided by R. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* How much is missing from the bucket. */
static inline uint64_t bucket_debt_ns(uint64_t full_ns, uint64_t now_ns)
{
	return full_ns > now_ns ? full_ns - now_ns : 0;
}

/* Take COST_NS out of a bucket that holds DEPTH_NS. False if there is less in it. */
static inline bool bucket_take(uint64_t *full_ns, uint64_t cost_ns, uint64_t depth_ns,
			       uint64_t now_ns)
{
	uint64_t debt_ns = bucket_debt_ns(*full_ns, now_ns) + cost_ns;

	if (debt_ns > depth_ns)
		return false;
	*full_ns = now_ns + debt_ns;
	return true;
}
