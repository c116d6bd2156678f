/* Names a handler that keeps the loop's thread for long. `cell dev` asks for that. */
#pragma once

#include "server.h"

#define BLOCKING_MIN_NS UINT64_C(100000000)

void blocking_report(const struct served *served, uint64_t held_ns);

/* The handler of SERVED waits or has returned at NOW_NS, of clock_fast_ns(). */
static inline void blocking_check(const struct served *served, uint64_t now_ns)
{
	if (CELL_UNLIKELY(now_ns > served->resumed_ns + BLOCKING_MIN_NS))
		blocking_report(served, now_ns - served->resumed_ns);
}
