const struct cell_linked_method cell_method_jobs_tick = {
	.linked = { CELL_LINKED_METHOD, sizeof(struct cell_linked_method) },
	.service = "jobs",
	.method = {
		.name = "Tick",
		.full_name = "cell.jobs.v1.Jobs/Tick",
		.hash = 0xc383971eu,
		.flags = CELL_METHOD_UNDECODED,
		.channel = CELL_CHANNEL_APP,
		.in = &cell_empty_type,
		.out = &cell_empty_type,
	},
	.invoke = cell_run_jobs_tick,
	.doc = (const char *)0,
};
CELL_LINK(cell_method_jobs_tick_link, cell_method_jobs_tick);
