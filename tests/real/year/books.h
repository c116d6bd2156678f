/* What the cells of the second year have done for each order. The story counts it. */
struct [[db::table(replicate = "raft", shared = "global.books")]] deed {
	[[db::key, db::serial]] int64_t id;
	const char *what;
	int64_t sale;
	int64_t cents;
};

/* The work of such an order waits. */
struct [[db::table(replicate = "raft", shared = "global.books")]] hold {
	[[db::key]] int64_t sale;
};

static int note(struct cell_call *call, const char *what, int64_t sale, int64_t cents)
{
	return deed_insert(call, &(struct deed){ .what = what, .sale = sale, .cents = cents });
}

static bool is_held(struct cell_call *call, int64_t sale)
{
	return hold_get(call, sale, &(struct hold){ 0 }) == 0;
}
