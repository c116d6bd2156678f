/* Bills the orders of front.c. Each VERSION has one schedule that fires, and one that rests. */
#include <cell/cell.h>
#include <cell/jobs.h>

[[cell::service("billing")]];

struct [[cell::message]] placed { uint64_t id; };

struct [[db::table(replicate = "raft")]] invoice {
	[[db::key]] uint64_t id;
	int32_t times;
};

#ifndef RELEASED
struct [[influx::measurement]] sale { uint64_t id; };
#endif

int sale_begin(struct cell_call *call, uint64_t id);

[[stream::subscribe("orders", group = "billing", parallel = 4), db::atomic]]
static int bill(struct cell_call *call, const struct placed *in)
{
	struct invoice invoice = { .id = in->id };
	int err = invoice_get(call, in->id, &invoice);

	if (err && err != CELL_NOT_FOUND)
		return err;
#ifndef RELEASED
	if (in->id % 10 == 0 && (err = sale_write(call, &(struct sale){ .id = in->id })))
		return err;
#endif
#ifdef SALES
	if (in->id % 10 == 0 && (err = sale_begin(call, in->id)))
		return err;
#endif
	invoice.times++;
	return invoice_put(call, &invoice);
}

struct [[db::table(replicate = "raft")]] firing {
	[[db::key]] const char *job;
	[[db::key]] const char *due;
	int32_t times;
};

static int fire(struct cell_call *call, const char *job)
{
	struct firing firing = { .job = job, .due = jobs_id(call) };
	int err = firing_get(call, job, firing.due, &firing);

	if (err && err != CELL_NOT_FOUND)
		return err;
	firing.times++;
	return firing_put(call, &firing);
}

#if VERSION == 1
[[jobs::every("1s"), db::atomic]]
#else
[[jobs::cron("0 3 29 2 *"), db::atomic]]
#endif
static int tick1(struct cell_call *call)
{
	return fire(call, "tick1");
}

#if VERSION == 2
[[jobs::every("1s"), db::atomic]]
#else
[[jobs::cron("0 3 29 2 *"), db::atomic]]
#endif
static int tick2(struct cell_call *call)
{
	return fire(call, "tick2");
}
