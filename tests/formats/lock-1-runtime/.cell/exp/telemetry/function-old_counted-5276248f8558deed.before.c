/* cell_scope: struct cell_telemetry_scope, which only the runtime looks into. */
void cell_telemetry_begin(struct cell_call *call, uint64_t *cell_scope);
int cell_telemetry_end(struct cell_call *call, const uint64_t *cell_scope, int err,
		const char *span, const char *const *counters, const char *const *histograms);
