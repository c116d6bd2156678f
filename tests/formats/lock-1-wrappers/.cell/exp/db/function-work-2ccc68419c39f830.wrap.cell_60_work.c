static int cell_60_work(struct cell_call *call, const struct job *in)
{
	struct cell_atomic cell_atomic = cell_atomic_begin(call);
	int cell_err;

	do {
		cell_err = cell_body_work(call, in);
	} while (cell_atomic_again(&cell_atomic, &cell_err));
	return cell_err;
}
