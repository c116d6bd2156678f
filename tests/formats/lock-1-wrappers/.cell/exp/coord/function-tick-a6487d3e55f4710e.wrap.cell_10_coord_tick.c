static int cell_10_coord_tick(struct cell_call *call, void *cell_self, const void *cell_in, void *cell_out)
{
	int cell_err = cell_coord_admit(call, 5u, 1000, "%s.tick", cell_coord_program(call));

	if (cell_err)
		return cell_err;
	return cell_decode_jobs_tick(call, cell_self, cell_in, cell_out);
}
