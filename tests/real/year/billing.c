struct [[cell::message]] sale {
	int64_t id;
	int64_t total;
};

[[stream::subscribe("orders", group = "billing", retries = 100, backoff = "5m"), db::atomic]]
static int bill(struct cell_call *call, const struct sale *in)
{
	if (is_held(call, in->id))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "on hold");
	return note(call, "bill", in->id, in->total);
}
