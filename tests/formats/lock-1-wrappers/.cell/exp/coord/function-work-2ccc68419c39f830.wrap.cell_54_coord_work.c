static int cell_54_coord_work(struct cell_call *call, const struct job *in)
{
	bool cell_is_done = false;
	int cell_err = cell_guard_once(call, 10, NULL, &cell_is_done, "job-%s", cell_coord_hex((char[9]){ 0 }, in->id, 4));

	if (cell_err || cell_is_done)
		return cell_err;
	return cell_guard_leave(call, cell_56_coord_work(call, in));
}
