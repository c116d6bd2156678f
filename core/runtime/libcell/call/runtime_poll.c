/* Polls for events before a sleep, in the processes that ask for it: see busy_poll.h. */
#include "runtime.h"

#include "../base/clock.h"
#include "callstate.h"

#include <cell/internal/node.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

/* It runs before the other watchers, so they are still pending. */
static void on_check(struct ev_loop *ev, ev_check *watcher, int)
{
	list_entry(watcher, struct runtime, poll.check)->poll.has_events |=
		ev_pending_count(ev) > 0;
}

static bool has_one_cpu(void)
{
	cpu_set_t mask;

	return sched_getaffinity(0, sizeof mask, &mask) == 0 && CPU_COUNT(&mask) < 2;
}

void cell_loop_busy_poll(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;

	if (!rt || rt->wake_mode == WAKE_MODE_SLEEP || ev_is_active(&rt->poll.check) ||
	    strcmp(getenv("CELL_BUSY_POLL") ?: "", "0") == 0)
		return;
	rt->poll.is_forced = rt->wake_mode == WAKE_MODE_SPIN;
	if (!rt->poll.is_forced && has_one_cpu())
		return;
	ev_check_init(&rt->poll.check, on_check);
	ev_set_priority(&rt->poll.check, EV_MAXPRI);
	ev_check_start(rt->ev, &rt->poll.check);
}

/* Take events without sleeping. False if none came in time. */
static bool poll_events(struct runtime *rt)
{
	struct runtime_poll *poll = &rt->poll;
	uint64_t until_ns = poll->began_ns + (poll->is_forced ? WAKE_SPIN_NS : BUSY_POLL_NS);
	uint64_t before_ns, now_ns;

	poll->has_events = false;
	do {
		runtime_take_events(rt, false);
		if (poll->has_events)
			return true;
		before_ns = clock_now_ns();
		(void)sched_yield();
		now_ns = clock_now_ns();
		busy_poll_yielded(&poll->policy, now_ns - before_ns);
	} while (now_ns < until_ns);
	return false;
}

void runtime_poll_or_sleep(struct runtime *rt)
{
	struct runtime_poll *poll = &rt->poll;
	bool is_new = !poll->began_ns;

	if (is_new)
		poll->began_ns = clock_now_ns();
	if (!is_new || !(poll->policy.is_on || poll->is_forced))
		runtime_sleep(rt);
	else if (!poll_events(rt))
		return; /* only the loop can tell that it is still safe to sleep */
	busy_poll_waited(&poll->policy, clock_now_ns() - poll->began_ns);
	poll->began_ns = 0;
}
