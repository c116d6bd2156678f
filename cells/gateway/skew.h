/* Comparing the clocks of nodes. Pure. */
#pragma once

#include <cell/error.h>
#include <stddef.h>
#include <stdint.h>

struct skew_clock {
	const char *node;
	int64_t offset_us; /* its time, less this machine's time since boot */
};

/*
 * The offset of a clock that showed TIME_US at some moment from ASKED_US to ANSWERED_US. Of
 * all that are possible, it is the nearest to OWN_US. So a slow answer is not taken for skew.
 */
int64_t skew_offset(int64_t time_us, int64_t asked_us, int64_t answered_us, int64_t own_us);

/*
 * Sort the N > 0 CLOCKS, and return their median; of two, the earlier. *ret_fault names the
 * clock that is farthest from it, or is zeroed if all agree.
 */
int64_t skew_judge(struct skew_clock *clocks, size_t n, struct cell_error *ret_fault);

/* How many of the N CLOCKS agree with OFFSET_US. */
size_t skew_count_agreeing(const struct skew_clock *clocks, size_t n, int64_t offset_us);

#define SKEW_SPAN_SIZE 48
/* Such as "90s" or "8h 0m". Returns TEXT. */
const char *skew_span_print(char text[static SKEW_SPAN_SIZE], int64_t span_us);
