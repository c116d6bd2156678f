struct [[db::table]] ring {
	[[db::key, db::serial]] int64_t id;
	int64_t sale;
	int64_t cents;
};

struct [[cell::message]] key {
	int64_t id;
};

[[cell::handler, http::post("/ring/{id}", public = true)]]
static int add(struct cell_call *call, const struct key *in)
{
	return ring_insert(call, &(struct ring){ .sale = in->id, .cents = in->id * 10 });
}
