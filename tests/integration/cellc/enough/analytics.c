struct [[cell::message]] order {
	uint64_t total;
};

[[analytics::track("ordered")]] int buy(struct cell_call *call, const struct order *order)
{
	return !call || !order;
}
