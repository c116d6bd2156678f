/* Workflows that are cancelled in their last step. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <string.h>

[[cell::service("shop")]];

struct [[db::table]] tally {
	[[db::key]] const char *what;
	uint64_t n;
};

struct [[cell::message]] order {
	uint64_t id;
	const char *mode;
	const char *delay;
};

static int mark(struct cell_call *call, const char *what)
{
	return tally_put(call, &(struct tally){ .what = what, .n = 1 });
}

/* It lasts until the story switches "open" on. Two other switches then make it fail. */
static int linger(struct cell_call *call)
{
	struct tally row;
	int err = mark(call, "begun");

	while (!err && tally_get(call, "open", &row) == CELL_NOT_FOUND)
		err = cell_sleep_ms(call, 20);
	if (!err && tally_get(call, "busy", &row) == 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "busy");
	if (!err && tally_get(call, "broken", &row) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "broken");
	return err;
}

static int refund(struct cell_call *call, const struct order *)
{
	return mark(call, "refunded");
}

[[jobs::step(undo = refund)]] static int charge(struct cell_call *call,
						const struct order *in)
{
	return strcmp(in->mode, "charge") == 0 ? linger(call) : 0;
}

[[jobs::step]] static int ship(struct cell_call *call, const struct order *)
{
	return linger(call);
}

[[jobs::workflow(retries = 1)]] static int fulfil(struct cell_call *call,
						  const struct order *in)
{
	const int err = charge(call, in);

	if (err || strcmp(in->mode, "ship") != 0)
		return err;
	return ship(call, in);
}

[[cell::handler]] static int withdraw(struct cell_call *call, const struct order *)
{
	return fulfil_cancel(call, "1") ?: mark(call, "cancelled") ?: fulfil_wait(call, "1");
}
