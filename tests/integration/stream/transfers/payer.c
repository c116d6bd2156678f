/*
 * It publishes transfers from transactions. Transfer N, from 0 on, gives 1 + N % 97 cents to the
 * account N % 61. Before every fourth transaction, a copy of it rolls back.
 */
#include "transfer.h"

#define ACCOUNTS        61
#define PER_TRANSACTION 10

struct [[db::table]] progress {
	[[db::key]] uint64_t id;
	uint64_t paid;
};

struct [[cell::service("payer")]] payer {
	bool is_unused;
};

[[db::atomic]]
static int pay_some(struct cell_call *call, uint64_t goal, bool is_doomed, uint64_t *ret_paid)
{
	struct progress progress = { 0 };
	int err = progress_get(call, 0, &progress);

	err = err == CELL_NOT_FOUND ? 0 : err;
	for (int i = 0; !err && i < PER_TRANSACTION && progress.paid < goal; i++) {
		uint64_t n = progress.paid++;

		err = transfer_publish(call, &(struct transfer){ n % ACCOUNTS, n / ACCOUNTS + 1,
								 1 + (int64_t)(n % 97), is_doomed });
	}
	err = err ?: progress_put(call, &progress);
	if (!err && is_doomed)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "doomed");
	*ret_paid = progress.paid;
	return err;
}

/* Go on until so many transfers are committed in all. */
[[cell::handler]]
static int pay(struct cell_call *call, const struct goal *in)
{
	struct cell_arena_mark mark = cell_mark(call);
	uint64_t paid = 0;
	int err = 0;

	for (unsigned i = 0; !err && paid < in->transfers; i++) {
		err = pay_some(call, in->transfers, i % 5 == 0, &paid);
		err = err == CELL_OUT_OF_RANGE ? 0 : err;
		if (!err)
			cell_rewind(call, mark);
	}
	return err;
}
