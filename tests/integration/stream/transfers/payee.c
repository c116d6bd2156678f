/* It books the transfers, and counts each that is doomed, or not the next of its account. */
#include "transfer.h"

struct [[db::table]] account {
	[[db::key]] uint64_t id;
	uint64_t count;
	int64_t balance;
	uint64_t faults;
};

struct [[cell::service("payee")]] payee {
	bool is_unused;
};

/* A kill counts as an attempt, and must not make a dead letter. */
[[stream::subscribe("transfers", group = "books", parallel = 64, retries = 1000, backoff = "20ms"),
  db::atomic]]
static int book(struct cell_call *call, const struct transfer *in)
{
	struct account account = { .id = in->account };
	int err = account_get(call, in->account, &account);

	if (err && err != CELL_NOT_FOUND)
		return err;
	account.faults += in->is_doomed || in->count != ++account.count;
	account.balance += in->cents;
	return account_put(call, &account);
}

/* Wait until so many are booked, and say how many are. */
[[cell::handler]]
static int await(struct cell_call *call, const struct goal *in, struct goal *out)
{
	struct cell_arena_mark mark = cell_mark(call);

	for (;;) {
		struct account_cursor all = account_each(call);
		int err;

		out->transfers = 0;
		for (const struct account *row; (row = account_next(&all));)
			out->transfers += row->count;
		err = account_end(&all);
		if (err || out->transfers >= in->transfers)
			return err;
		cell_rewind(call, mark);
		err = cell_sleep_ms(call, 10);
		if (err)
			return err;
	}
}
