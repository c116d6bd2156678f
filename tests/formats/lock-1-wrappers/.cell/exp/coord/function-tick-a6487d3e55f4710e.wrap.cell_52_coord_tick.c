static int cell_52_coord_tick(struct cell_call *call)
{
	int cell_err = cell_guard_leader(call, 10);

	if (cell_err)
		return cell_err;
	return cell_guard_leave(call, tick(call));
}
