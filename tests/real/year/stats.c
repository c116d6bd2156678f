struct [[db::table(replicate = "raft")]] tally {
	[[db::key, db::serial]] int64_t id;
	int64_t sale;
	int64_t cents;
};

struct [[cell::message]] sale {
	int64_t id;
	int64_t total;
};

[[stream::subscribe("orders"), db::atomic]]
static int count(struct cell_call *call, const struct sale *in)
{
	return tally_insert(call, &(struct tally){ .sale = in->id, .cents = in->total });
}

[[cell::handler, http::get("/tally", public = true)]]
static int first(struct cell_call *call)
{
	return tally_get(call, 1, &(struct tally){ 0 });
}
