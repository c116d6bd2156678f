/*
 * A token bucket, kept as the time at which it is full again. 0 is a full one. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Take COST_NS out of a bucket that holds DEPTH_NS. False if there is less in it. */
static inline bool bucket_take(uint64_t *full_ns, uint64_t cost_ns, uint64_t depth_ns,
			       uint64_t now_ns)
{
	uint64_t then_ns = (*full_ns > now_ns ? *full_ns : now_ns) + cost_ns;

	if (then_ns > now_ns + depth_ns)
		return false;
	*full_ns = then_ns;
	return true;
}
