/*
 * Only what generated code calls. Programs use the attributes: telemetry-macros(7).
 *
 * Older expansions bring their own copy of both functions, which then serves the whole
 * program. So these signatures and the size of a scope must stay.
 */
#pragma once

#include <cell/call.h>
#include <cell/observe.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_TELEMETRY_SCOPE_WORDS 10

/*
 * Before a span begins, this word of its scope is 0, or 1 more than `sample` in billionths.
 */
#define CELL_TELEMETRY_SAMPLE_WORD 9

/* Begin to measure a call. SCOPE has CELL_TELEMETRY_SCOPE_WORDS words. */
void cell_telemetry_begin(struct cell_call *call, uint64_t *scope);

/*
 * End it, and record it as SPAN, unless that is NULL, with a sample for each name in the two
 * NULL-terminated lists. Waits only to connect, for 20 ms at most. Keeps CALL's error.
 * Labels follow a name, each as a newline and "name:value". Returns ERR.
 */
int cell_telemetry_end(struct cell_call *call, const uint64_t *scope, int err,
		       const char *span, const char *const *counters,
		       const char *const *histograms);

/* Count a write. SERIES has the name of a counter for each KIND. */
void cell_telemetry_mutation(struct cell_call *call, const void *series,
			     enum cell_write_kind kind);

#ifdef __cplusplus
}
#endif
