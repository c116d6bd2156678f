/*
 * How many parts of a large transaction are appended at once. Pure.
 *
 * All other writers of the database wait until the last part is committed, so a round trip
 * for each part is too slow. But heartbeats share the stream and wait behind a burst. So a
 * burst must end well within the election timeout, which is 300 ms by default.
 */
#pragma once

#include <stdint.h>

/* A request that fits one frame keeps its place. Larger ones may overtake each other. */
#define BURST_PART_BYTES ((size_t)28 << 10)
/* A stream carries so many in one round trip. */
#define BURST_PARTS_MIN 4
/* Raft has about so many bytes in flight to a member. */
#define BURST_PARTS_MAX 64
#define BURST_MAX_MS    160

/* A burst of N parts has taken TOOK_MS. Returns the size of the next one. */
static inline unsigned burst_next(unsigned n, uint64_t took_ms)
{
	if (took_ms > BURST_MAX_MS && n > BURST_PARTS_MIN)
		return n / 2;
	if (2 * took_ms < BURST_MAX_MS && n < BURST_PARTS_MAX)
		return 2 * n;
	return n;
}
