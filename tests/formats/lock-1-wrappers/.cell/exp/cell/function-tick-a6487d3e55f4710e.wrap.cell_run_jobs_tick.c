static int cell_run_jobs_tick(const void *handlers, struct cell_call *call, void *self,
		const void *in, void *out)
{
	(void)handlers;
	return cell_10_coord_tick(call, self, in, out);
}
