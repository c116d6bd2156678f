/* Pauses that double after each failure, in any one unit of time. Pure. */
#pragma once

#include <stdint.h>

/* The pause that follows LAST, at most MAX. After none (0) comes FIRST. */
static inline uint64_t backoff_next(uint64_t last, uint64_t first, uint64_t max)
{
	if (last == 0)
		return first < max ? first : max;
	return last > max / 2 ? max : 2 * last;
}

/* FIRST, doubled N times, at most MAX. */
static inline uint64_t backoff_nth(uint64_t n, uint64_t first, uint64_t max)
{
	return n >= 64 || first > max >> n ? max : first << n;
}

/* Between half of PAUSE and all of it, so that those who failed together part. */
static inline uint64_t backoff_jitter(uint64_t pause, uint64_t random)
{
	return pause / 2 + random % (pause / 2 + 1);
}
