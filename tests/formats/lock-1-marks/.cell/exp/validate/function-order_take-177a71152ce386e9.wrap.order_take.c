       int order_take(struct cell_call *call, const struct order *order)
{
	int cell_err;

	cell_err = cell_check_order_take_1(call, order);
	if (cell_err)
		return cell_err;
	return cell_body_order_take(call, order);
}
