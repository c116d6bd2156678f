/* Jobs that give up, as their request says. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <string.h>
#include <unistd.h>

[[cell::service("shop")]];

struct [[cell::message]] order {
	uint64_t id;
	const char *mode;
	const char *delay;
};

static bool is(const struct order *in, const char *mode)
{
	return strcmp(in->mode, mode) == 0;
}

/* A good run lasts longer than one that crashes. */
static int work(struct cell_call *call, const struct order *in)
{
	if (is(in, "broken"))
		return cell_refuse(call, CELL_INTERNAL, "no printer");
	if (is(in, "declined"))
		return cell_permanent(call,
				      cell_refuse(call, CELL_UNAVAILABLE, "it is void"));
	if (is(in, "refused"))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "no such street");
	if (is(in, "crash") && cell_sleep_ms(call, 300) == 0)
		_exit(1);
	return is(in, "slow") ? cell_sleep_ms(call, 1000) : 0;
}

[[jobs::task(retries = 0)]] static int pack(struct cell_call *call, const struct order *in)
{
	return work(call, in);
}

#ifndef WITHOUT_JOBS
[[jobs::task(retries = 1, backoff = "10ms")]]
static int ship(struct cell_call *call, const struct order *in)
{
	return work(call, in);
}

[[jobs::cron("0 3 1 1 *")]] static int report(struct cell_call *call)
{
	return cell_refuse(call, CELL_INTERNAL, "no printer");
}

static int refund(struct cell_call *, const struct order *)
{
	return 0;
}

[[jobs::step(undo = refund)]] static int charge(struct cell_call *, const struct order *)
{
	return 0;
}

[[jobs::step]] static int send_off(struct cell_call *call, const struct order *in)
{
	return work(call, in);
}

[[jobs::workflow(retries = 1, backoff = "10ms", keep = "4s")]]
static int fulfil(struct cell_call *call, const struct order *in)
{
	if (is(in, "timeout"))
		return jobs_await(call, "paid", "10ms", NULL);
	if (is(in, "body"))
		return cell_refuse(call, CELL_INTERNAL, "no paper");
	return charge(call, in) ?: send_off(call, in);
}
#endif
