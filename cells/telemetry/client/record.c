#include "telemetry.h"

#include "telemetry.cell.h"

#include <assert.h>
#include <cell/measure.h>

static_assert(CELL_TELEMETRY_SCOPE_WORDS == CELL_MEASURE_WORDS, "");
static_assert(CELL_TELEMETRY_SAMPLE_WORD == CELL_MEASURE_SAMPLE_WORD, "");

enum { RECORD }; /* the first method of the service */

/* Released wrappers name their attributes only at the end, so their address must tell. */
__attribute__((noinline)) void cell_telemetry_begin(struct cell_call *call, uint64_t *scope)
{
	cell_measure_begin(call, scope, __builtin_return_address(0),
			   &telemetry_methods[RECORD]);
}

int cell_telemetry_end(struct cell_call *call, const uint64_t *scope, int err,
		       const char *span, const char *const *counters,
		       const char *const *histograms)
{
	return cell_measure_end(call, scope, err, span, counters, histograms);
}
