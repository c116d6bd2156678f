       int old_counted(struct cell_call *call)
{
	static const char *const cell_counters[] = { "old_total", NULL };
	static const char *const cell_histograms[] = { NULL };
	uint64_t cell_scope[10];
	int cell_err;

	cell_telemetry_begin(call, cell_scope);
	cell_err = cell_body_old_counted(call);
	return cell_telemetry_end(call, cell_scope, cell_err, NULL,
			cell_counters, cell_histograms);
}
