static inline int cell_check_order_take_1(struct cell_call *call, const struct order *it)
{
	for (size_t cell_i = 0; cell_i < it->n_buyers; cell_i++) {
		{
			int cell_err = buyer_check(call, &it->buyers[cell_i]);

			if (cell_err)
				return cell_err;
		}
	}
	(void)call;
	(void)it;
	return 0;
}
