/* The file that all processes of a story map. test_clock writes it; see clock.bash. */
#pragma once

#include <cell/internal/fnv.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>

#define CLOCK_SHIFTS_MAX 256

struct clock_state {
	_Atomic int64_t speed;     /* the clocks never run faster than this; 0 means 1 */
	_Atomic int64_t gained_ns; /* all clocks are so far ahead of the machine's */
	_Atomic int64_t date_ns;   /* added to all wall clocks */
	struct clock_shift {
		_Atomic uint64_t key; /* 0 ends the list */
		_Atomic int64_t ns;   /* added to the wall clock */
	} shifts[CLOCK_SHIFTS_MAX];
};

/* The key of a node's CELL, or with "" of all its processes. */
static inline uint64_t clock_key(const char *rundir, const char *cell)
{
	return fnv64(fnv64(FNV64_BASIS, rundir, strlen(rundir) + 1), cell, strlen(cell));
}
