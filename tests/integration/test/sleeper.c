/* A workflow that sleeps for 30 days, in three parts. With -DWEEKLY, also a schedule. */
#include <cell/cell.h>
#include <cell/jobs.h>

struct [[cell::message]] plan { const char *id; };
struct [[cell::message]] progress { uint32_t n_weeks, n_reminders; int64_t last_us; };

[[cell::service("sleeper")]];

static struct progress progress;

[[jobs::step]]
static int remind(struct cell_call *call)
{
	progress.n_reminders++;
	progress.last_us = cell_time_now();
	return !call;
}

[[jobs::workflow]]
static int trial(struct cell_call *call, const struct plan *in)
{
	(void)in;
	return jobs_sleep(call, "a", "10d") ?: remind(call) ?: jobs_sleep(call, "b", "10d")
		      ?: remind(call) ?: jobs_sleep(call, "c", "10d") ?: remind(call);
}

#ifdef WEEKLY
[[jobs::cron("0 3 * * 1")]]
static int report(struct cell_call *call)
{
	progress.n_weeks++;
	return !call;
}
#endif

[[cell::handler]]
static int begin(struct cell_call *call, struct plan *out)
{
	return trial_start(call, &(struct plan){ 0 }, &out->id);
}

[[cell::handler]]
static int look(struct cell_call *call, struct progress *out)
{
	*out = progress;
	return !call;
}
