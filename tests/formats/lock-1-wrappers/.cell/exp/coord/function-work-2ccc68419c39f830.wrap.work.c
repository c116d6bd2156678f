       int work(struct cell_call *call, const struct job *in)
{
	int cell_err = cell_coord_admit(call, 5u, 60000, "%lld", (long long)in->size);

	if (cell_err)
		return cell_err;
	return cell_54_coord_work(call, in);
}
