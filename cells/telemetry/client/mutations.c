#include "telemetry.h"

void cell_telemetry_mutation(struct cell_call *call, const void *series,
			     enum cell_write_kind kind)
{
	const char *const *names = series;
	const char *const counters[] = { names[kind], NULL }, *const histograms[] = { NULL };
	uint64_t scope[CELL_TELEMETRY_SCOPE_WORDS] = { 0 };

	cell_telemetry_begin(call, scope);
	(void)cell_telemetry_end(call, scope, 0, NULL, counters, histograms);
}
