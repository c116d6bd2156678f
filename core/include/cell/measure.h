/*
 * Spans and metrics of a function's calls, for the run-time library of the attributes that
 * measure. They add up in memory, which the node's collector reads. See cell_measure(3).
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_MEASURE_WORDS 10

/* The caller sets this word of a scope: 0, or 1 more than the share to sample in billionths.
 */
#define CELL_MEASURE_SAMPLE_WORD 9

/*
 * A call of a function begins. SCOPE has CELL_MEASURE_WORDS words. SITE is an address that
 * stands for the function: its first end shows which work its later calls can skip.
 * RECORD is the collector's method for records in messages, for when it cannot read the
 * memory. Never waits.
 */
void cell_measure_begin(struct cell_call *call, uint64_t *scope, const void *site,
			const struct cell_method *record);

/*
 * The call ends with ERR. Record it as SPAN, unless that is NULL, and in each metric of the
 * two NULL-terminated lists. Labels follow a metric's name, each as a newline and
 * "name:value". Waits only to connect, for 20 ms at most. Keeps CALL's error. Returns ERR.
 */
int cell_measure_end(struct cell_call *call, const uint64_t *scope, int err, const char *span,
		     const char *const *counters, const char *const *histograms);

#ifdef __cplusplus
}
#endif
