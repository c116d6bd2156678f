/*
 * What a runtime sleeps on: an epoll set of our own. Bells are in it edge-triggered: who is
 * woken need not read them, which saves a system call of a sleeping side per call; and no
 * layer lies between them and us. So are sockets that frames come by, level-triggered. All
 * else (signals, lifelines) is in libev's set, which is a member of ours. Once the program
 * has the loop too (cell_loop_ev()), with timers that only libev knows, it is the other way
 * round.
 */
#include "runtime.h"

#include "../base/clock.h"
#include "connection.h"
#include "../base/logpipe.h"

#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_AT_ONCE 16
#define SLEEP_MS_MAX   (60u * 60 * 1000)
#define NS_PER_MS      1000000u
#define TELL_AGAIN_MS  20u

/* --- timers -------------------------------------------------------------------------- */

static void on_due(struct wheel_timer *timer)
{
	timer->on_due(timer);
}

static void advance_wheel(struct runtime *rt, uint64_t now_ns)
{
	rt->poll.has_events = true;
	rt->wheel_timer_at = UINT64_MAX;
	rt->wheel.soonest_ns = 0; /* so that what is next is looked for */
	wheel_advance(&rt->wheel, now_ns, on_due);
}

static uint64_t soon(uint64_t at_ns)
{
	uint64_t soon_ns = clock_now_ns() + TELL_AGAIN_MS * NS_PER_MS;

	return at_ns < soon_ns ? at_ns : soon_ns;
}

/*
 * When to look at the wheel next, UINT64_MAX for never. Early is harmless, and so the way to
 * try again to tell of dropped log lines.
 */
static uint64_t wheel_due_at(struct runtime *rt)
{
	uint64_t next;

	if (wheel_is_empty(&rt->wheel)) {
		rt->wheel_timer_at = UINT64_MAX; /* do not wake for what was */
	} else if (rt->wheel.soonest_ns < rt->wheel_timer_at) {
		rt->wheel.soonest_ns = UINT64_MAX;
		if (wheel_next(&rt->wheel, &next) && next < rt->wheel_timer_at)
			rt->wheel_timer_at = next;
	}
	return logpipe_tell() ? rt->wheel_timer_at : soon(rt->wheel_timer_at);
}

/* --- events -------------------------------------------------------------------------- */

static void on_wheel(struct ev_loop *ev, ev_timer *timer, int events)
{
	(void)ev;
	(void)events;
	advance_wheel(timer->data, clock_now_ns());
}

static int wait_for(struct runtime *rt, int fd, uint32_t events, struct connection *conn)
{
	struct epoll_event event = { .events = events, .data.ptr = conn };

	return epoll_ctl(rt->waits, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

/* libev tells its descriptor only to a loop that embeds it. */
static int fd_of(struct ev_loop *ev)
{
	ev_embed embed;
	int fd;

	if (!(ev_backend(ev) & ev_embeddable_backends()))
		return -1;
	ev_embed_init(&embed, NULL, ev);
	ev_embed_start(ev, &embed);
	fd = embed.io.fd;
	ev_embed_stop(ev, &embed);
	return fd;
}

/* A backend that nobody can wait for but itself is slept in, as if the program had it too. */
static void wait_for_ev(struct runtime *rt)
{
	rt->ev_fd = fd_of(rt->ev);
	if (rt->ev_fd < 0 || wait_for(rt, rt->ev_fd, EPOLLIN, NULL) < 0)
		runtime_share_ev(rt);
}

/*
 * libev closes its descriptor and makes another not only after a fork: also when an event
 * comes for one that was closed here while another process still had it open.
 */
static void on_remade(struct ev_loop *ev, ev_fork *watcher, int events)
{
	struct runtime *rt = watcher->data;

	(void)ev;
	(void)events;
	rt->ev_is_remade = true;
}

static void run_ev(struct runtime *rt, int flags)
{
	rt->ev_has_changed = false;
	ev_run(rt->ev, flags);
	if (__builtin_expect(rt->ev_is_remade, 0)) {
		rt->ev_is_remade = false;
		rt->ev_has_changed = true;
		if (!rt->ev_is_shared)
			wait_for_ev(rt);
	}
}

/* What rang, at most within TIMEOUT_MS. */
static void take_bells(struct runtime *rt, int timeout_ms)
{
	struct epoll_event events[EVENTS_AT_ONCE];
	int n = epoll_wait(rt->waits, events, EVENTS_AT_ONCE, timeout_ms);
	bool is_ev = false;

	rt->poll.has_events |= n > 0;
	for (int i = 0; i < n; i++) {
		struct connection *conn = events[i].data.ptr;

		if (conn) {
			carrier_has_news(&conn->carrier);
			runtime_make_hot(rt, conn);
		} else {
			is_ev = true;
		}
	}
	if (is_ev)
		run_ev(rt, EVRUN_NOWAIT);
}

static void on_waits(struct ev_loop *ev, ev_io *io, int events)
{
	(void)ev;
	(void)events;
	take_bells(io->data, 0);
}

/* Sleep in libev, which has timers of others. */
static void take_shared_events(struct runtime *rt, bool may_sleep)
{
	uint64_t due = wheel_due_at(rt), now;

	ev_timer_stop(rt->ev, &rt->wheel_timer);
	if (due != UINT64_MAX) {
		now = clock_now_ns();
		ev_now_update(rt->ev);
		ev_timer_set(&rt->wheel_timer, due > now ? (double)(due - now) / 1e9 : 0.,
			     0.);
		ev_timer_start(rt->ev, &rt->wheel_timer);
	}
	run_ev(rt, may_sleep ? EVRUN_ONCE : EVRUN_NOWAIT);
}

/* Have the watchers called of what has happened; if nothing has and MAY_SLEEP, wait for it.
 */
static void take_own_events(struct runtime *rt, bool may_sleep)
{
	uint64_t due = wheel_due_at(rt), now, ms;
	int timeout_ms = may_sleep ? -1 : 0;

	if (due != UINT64_MAX) {
		now = rt->slept_at_ns ? rt->slept_at_ns : clock_now_ns();
		if (due <= now) {
			advance_wheel(rt, now);
			timeout_ms = 0;
		} else if (may_sleep) {
			ms = (due - now + NS_PER_MS - 1) / NS_PER_MS;
			timeout_ms = (int)(ms < SLEEP_MS_MAX ? ms : SLEEP_MS_MAX);
		}
	}
	if (rt->ev_has_changed) {
		run_ev(rt, EVRUN_NOWAIT);
		timeout_ms = 0;
	}
	take_bells(rt, timeout_ms);
}

void runtime_take_events(struct runtime *rt, bool may_sleep)
{
	task_forbid(rt->tasks);
	if (rt->ev_is_shared)
		take_shared_events(rt, may_sleep);
	else
		take_own_events(rt, may_sleep);
	task_allow(rt->tasks);
	rt->frames_since_ev = 0;
}

void runtime_io_start(struct runtime *rt, ev_io *io)
{
	rt->ev_has_changed = true;
	ev_io_start(rt->ev, io);
}

static int waits_at(const struct connection *conn)
{
	return conn->carrier.kind == CARRIER_RING ? conn->carrier.bell : conn->carrier.fd;
}

int runtime_watch(struct runtime *rt, struct connection *conn, struct cell_error *err)
{
	uint32_t events = conn->carrier.kind == CARRIER_RING ? EPOLLIN | EPOLLET : EPOLLIN;
	int r;

	if (conn->carrier.wakes_by_read)
		events |= EPOLLOUT;
	r = wait_for(rt, waits_at(conn), events, conn);
	return r < 0 ? cell_fail(err, r, "waiting for a peer: %s", strerror(-r)) : 0;
}

/* Explicitly: the peer has the bell open too, so closing it here would not take it out. */
void runtime_unwatch(struct runtime *rt, struct connection *conn)
{
	(void)epoll_ctl(rt->waits, EPOLL_CTL_DEL, waits_at(conn), NULL);
}

void runtime_share_ev(struct runtime *rt)
{
	if (rt->ev_is_shared)
		return;
	rt->ev_is_shared = true;
	(void)epoll_ctl(rt->waits, EPOLL_CTL_DEL, rt->ev_fd, NULL);
	ev_io_init(&rt->waits_io, on_waits, rt->waits, EV_READ);
	rt->waits_io.data = rt;
	ev_io_start(rt->ev, &rt->waits_io);
}

int runtime_events_open(struct runtime *rt, struct cell_error *err)
{
	rt->waits = epoll_create1(EPOLL_CLOEXEC);
	if (rt->waits < 0)
		return cell_fail(err, -errno, "an event loop: %s", strerror(errno));
	rt->ev = ev_loop_new(EVFLAG_AUTO | EVFLAG_NOENV);
	if (!rt->ev)
		return cell_fail(err, -errno, "an event loop");
	ev_timer_init(&rt->wheel_timer, on_wheel, 0., 0.);
	rt->wheel_timer.data = rt;
	ev_fork_init(&rt->remade, on_remade);
	rt->remade.data = rt;
	ev_fork_start(rt->ev, &rt->remade);
	wait_for_ev(rt);
	return 0;
}

void runtime_events_close(struct runtime *rt)
{
	if (rt->ev)
		ev_loop_destroy(rt->ev);
	if (rt->waits >= 0)
		(void)close(rt->waits);
}
