static int cell_56_coord_work(struct cell_call *call, const struct job *in)
{
	int cell_err = cell_guard_mutex(call, 10, true, "%s.work", cell_coord_program(call));

	if (cell_err)
		return cell_err;
	return cell_guard_leave(call, cell_60_work(call, in));
}
