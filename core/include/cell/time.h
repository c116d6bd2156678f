/*
 * Points in time, for members of messages and tables (cell_time(3)).
 *
 * On the wire a cell_time is a google.protobuf.Timestamp. Code that is generated from a
 * schema has that message as a struct with seconds and nanos; the functions here convert.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Microseconds since 1970 UTC, without leap seconds. */
typedef int64_t cell_time;

#define CELL_TIME_SECOND INT64_C(1000000)
/* The start of the year 1, and the end of the year 9999. */
#define CELL_TIME_MIN (-62135596800 * CELL_TIME_SECOND)
#define CELL_TIME_MAX (253402300800 * CELL_TIME_SECOND - 1)

/* By this machine's clock, which may be set back. */
cell_time cell_time_now(void);

static inline bool cell_time_is_valid(cell_time at)
{
	return at >= CELL_TIME_MIN && at <= CELL_TIME_MAX;
}

/* The members of a Timestamp. Its nanos are never negative. */
static inline int64_t cell_time_seconds(cell_time at)
{
	return at / CELL_TIME_SECOND - (at % CELL_TIME_SECOND < 0);
}

static inline int32_t cell_time_nanos(cell_time at)
{
	return (int32_t)((at % CELL_TIME_SECOND + CELL_TIME_SECOND) % CELL_TIME_SECOND *
			 1000);
}

/* The way back, rounded down to a microsecond. Returns 0 or CELL_OUT_OF_RANGE. */
int cell_time_from(int64_t seconds, int32_t nanos, cell_time *ret_time);

#ifdef __cplusplus
}
#endif
