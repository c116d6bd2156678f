/* Publishes from a transaction, and adds up the messages in another. */
#include <cell/cell.h>

struct [[db::table]] total {
	[[db::key]] uint64_t id;
	int64_t cents;
};

struct [[cell::message, stream::topic("paid")]] paid {
	int64_t cents;
};

[[cell::service("ledger")]];

/* A negative amount is published, and then rolled back. */
[[cell::handler, db::atomic]]
static int pay(struct cell_call *call, const struct paid *in)
{
	int err = paid_publish(call, in);

	return err || in->cents > 0 ? err : cell_refuse(call, CELL_OUT_OF_RANGE, "no refunds");
}

[[cell::handler, db::atomic, stream::publish("paid")]]
static int twice(struct cell_call *, const struct paid *in, struct paid *out)
{
	out->cents = 2 * in->cents;
	return 0;
}

[[cell::handler]]
static int sum(struct cell_call *call, struct paid *out)
{
	struct total total = { 0 };
	int err = total_get(call, 1, &total);

	out->cents = total.cents;
	return err == CELL_NOT_FOUND ? 0 : err;
}

[[stream::subscribe("paid", backoff = "10ms"), db::atomic]]
static int add(struct cell_call *call, const struct paid *in)
{
	struct total total = { .id = 1 };
	int err = total_get(call, 1, &total);

	total.cents += in->cents;
	return err && err != CELL_NOT_FOUND ? err : total_put(call, &total);
}
