/* 0, or CELL_INVALID_ARGUMENT naming the first member that is wrong. */
static inline int order_check(struct cell_call *call, const struct order *it)
{
	if (!(it->amount >= 1LL && it->amount <= 9LL))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "amount: %lld is not within 1 and 9", (long long)it->amount);
	(void)call;
	(void)it;
	return 0;
}
