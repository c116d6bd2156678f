extern const struct cell_linked_method cell_method_jobs_tick;
static int cell_decode_jobs_tick(struct cell_call *call, void *self, const void *in,
		void *out)
{
	(void)self;
	(void)in;
	(void)out;
	return cell_52_coord_tick(call);
}
