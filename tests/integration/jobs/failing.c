/* Workflows that fail with a transient code. An earlier release can build them, too. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/permanent.h>
#include <string.h>

[[cell::service("shop")]];

struct [[cell::message]] order {
	uint64_t id;
	const char *mode;
	const char *delay;
};

static int refund(struct cell_call *call, const struct order *)
{
	static unsigned n_calls;

	return n_calls++ ? 0 : cell_refuse(call, CELL_UNAVAILABLE, "the bank is away");
}

[[jobs::step(undo = refund)]] static int charge(struct cell_call *, const struct order *)
{
	return 0;
}

[[jobs::step]] static int ship(struct cell_call *call, const struct order *in)
{
	if (strcmp(in->mode, "permanent") == 0)
		return cell_permanent(call,
				      cell_refuse(call, CELL_UNAVAILABLE, "no such road"));
	return cell_refuse(call, CELL_UNAVAILABLE, "no lorry");
}

[[jobs::workflow(retries = 0)]] static int once(struct cell_call *call,
						const struct order *in)
{
	if (strcmp(in->mode, "timeout") == 0)
		return jobs_await(call, "paid", "10ms", NULL);
	return ship(call, in);
}

[[jobs::workflow(retries = 2, backoff = "10ms")]]
static int undone(struct cell_call *call, const struct order *in)
{
	return charge(call, in) ?: ship(call, in);
}
