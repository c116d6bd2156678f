/*
 * When a call ends by itself, and how long that is from now: one look at the clock, the coarse
 * one.
 */
#pragma once

#include "clock.h"

struct deadline {
	uint64_t at_ns;   /* UINT64_MAX = never */
	uint64_t left_ns; /* 0 = never */
};

static inline struct deadline deadline_at(uint64_t at_ns)
{
	uint64_t now;

	if (at_ns == UINT64_MAX)
		return (struct deadline){ .at_ns = UINT64_MAX };
	now = clock_coarse_ns();
	return (struct deadline){ .at_ns = at_ns, .left_ns = at_ns > now ? at_ns - now : 1 };
}

/* At AT_NS if that is ever, else TIMEOUT_NS from now. */
static inline struct deadline deadline_after(uint64_t at_ns, uint64_t timeout_ns)
{
	if (at_ns != UINT64_MAX)
		return deadline_at(at_ns);
	return (struct deadline){ .at_ns = clock_coarse_ns() + timeout_ns,
				  .left_ns = timeout_ns };
}

/* The nearer one of two times. */
static inline uint64_t deadline_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}
