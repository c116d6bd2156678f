#include "runtime.h"

#include "callstate.h"
#include "../base/clock.h"
#include "blocking.h"
#include "connection.h"
#include "crash.h"
#include "hooks.h"
#include "large.h"
#include "loop.h"
#include "server.h"
#include "slot.h"
#include "ticket.h"
#include "../transport/wake.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/node.h>
#include <malloc.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#if defined(__x86_64__) || defined(__i386__)
#define cpu_relax() __builtin_ia32_pause()
#elif defined(__aarch64__)
#define cpu_relax() __asm__ volatile("yield")
#else
#define cpu_relax() ((void)0)
#endif

/* Polls of the rings between two looks at the clock while spinning. */
#define POLLS_PER_LOOK 16
/* What a poll takes, until it is known; longer ones were interrupted. */
#define POLL_NS     25u
#define POLL_NS_MAX 200u
/* While we have other work, a server is woken at most once in this time. */
#define WAKE_AGAIN_NS 50000u
/* Large buffers are kept so long for reuse. */
#define TRIM_AFTER_NS 1000000000u

static void flush_or_gather(struct runtime *rt);
static void loop_main(void *userdata);
static void loop_here(struct runtime *rt, struct waiter *waiter, uint64_t deadline_ns);

static struct connection *hot_entry(struct list *node)
{
	return list_entry(node, struct connection, hot);
}

/* --- waiting ------------------------------------------------------------------------- */

static void on_waiter_due(struct wheel_timer *timer)
{
	struct waiter *waiter = list_entry(timer, struct waiter, timer);

	waiter->timed_out = true;
	task_wake(waiter->rt->tasks, &waiter->wait);
}

/* Only before sleeping: nearly all that is waited for comes while we poll. */
static void waiter_arm(struct waiter *waiter, uint64_t deadline_ns)
{
	if (deadline_ns == UINT64_MAX || wheel_timer_is_armed(&waiter->timer) ||
	    waiter->wait.is_ready)
		return;
	waiter->timer.on_due = on_waiter_due;
	wheel_arm(&waiter->rt->wheel, &waiter->timer, deadline_ns);
}

int runtime_wait(struct runtime *rt, struct call_root *root, struct waiter **slot,
		 uint64_t deadline_ns)
{
	struct waiter waiter = { .rt = rt };
	struct runtime_loan *loan = rt->loan;
	struct served *served = root->is_served ? list_entry(root, struct served, root) : NULL;
	int r;

	if (root->is_cancelled)
		return root->cancel_status;
	if (served)
		blocking_check(served, clock_fast_ns());
	if (loan)
		loan->swap(loan);
	*slot = &waiter;
	root->waiter = &waiter;
	rt->epoch++;
	if (!rt->batch.fn) {
		if (root->is_served)
			flush_or_gather(rt);
		else
			runtime_flush(rt);
		loop_here(rt, &waiter, deadline_ns);
	}
	waiter_arm(&waiter, deadline_ns);
	r = task_wait(rt->tasks, &waiter.wait);
	if (loan)
		loan->swap(loan);
	if (served)
		served->resumed_ns = clock_fast_ns();
	rt->epoch++;
	root->waiter = NULL;
	*slot = NULL;
	wheel_disarm(&rt->wheel, &waiter.timer);
	if (r < 0)
		return r;
	if (root->is_cancelled)
		return root->cancel_status;
	return waiter.timed_out ? CELL_DEADLINE_EXCEEDED : 0;
}

void runtime_wake(struct runtime *rt, struct waiter *waiter)
{
	if (waiter)
		task_wake(rt->tasks, &waiter->wait);
}

#define AS_TEXT(number) #number
#define NUMBER(name)    AS_TEXT(name)

const char *runtime_why(int status)
{
	switch (status) {
	case CELL_RESOURCE_EXHAUSTED:
		return NUMBER(CELL_WAITING_HANDLERS_MAX) " handlers of this process wait already";
	case -ENOMEM: return "no memory or address space for one more handler that waits";
	default: return cell_status_name(status);
	}
}

/* --- which connections have work ----------------------------------------------------- */

void runtime_make_hot(struct runtime *rt, struct connection *conn)
{
	if (conn->is_hot || conn->is_broken)
		return;
	if (rt->slept_at_ns && conn->carrier.kind == CARRIER_RING)
		wake_slept(conn->waits_with, clock_now_ns() - rt->slept_at_ns);
	conn->is_hot = true;
	list_append(&rt->hot, &conn->hot);
	rt->n_hot++;
}

void runtime_make_dirty(struct runtime *rt, struct connection *conn)
{
	if (conn->is_dirty)
		return;
	conn->is_dirty = true;
	list_append(&rt->dirty, &conn->dirty);
}

static void make_cold(struct runtime *rt, struct connection *conn)
{
	list_unlink(&conn->hot);
	conn->is_hot = false;
	rt->n_hot--;
}

static __attribute__((noinline)) void flush_one(struct runtime *rt, struct connection *conn)
{
	bool was_blocked = conn->carrier.tx_blocked;
	int r;

	list_unlink(&conn->dirty);
	conn->is_dirty = false;
	r = carrier_flush(&conn->carrier);
	if (r < 0) {
		/* What the peer still said comes first; its end is seen when reading. */
		conn->tx_has_failed = true;
		runtime_make_hot(rt, conn);
		return;
	}
	if (conn->carrier.kind == CARRIER_RING)
		return;
	if (conn->carrier.tx_blocked)
		runtime_io_start(rt, &conn->write_io);
	else if (!list_is_empty(&conn->outgoing))
		runtime_make_hot(rt, conn); /* there is room again for what waits */
	else if (was_blocked)
		runtime_check_drained(rt);
}

void runtime_flush(struct runtime *rt)
{
	while (!list_is_empty(&rt->dirty))
		flush_one(rt, list_entry(rt->dirty.next, struct connection, dirty));
}

static void reap_dead(struct runtime *rt)
{
	while (!list_is_empty(&rt->dead)) {
		struct connection *conn = list_entry(rt->dead.next, struct connection, all);

		list_unlink(&conn->all);
		connection_free(conn);
	}
}

/* --- the outer loop ------------------------------------------------------------------ */

static void spawned_free(struct spawned *spawned)
{
	list_unlink(&spawned->node);
	call_root_deinit(&spawned->root);
	free(spawned);
}

static __attribute__((noinline)) void spawned_run(struct runtime *rt)
{
	struct spawned *spawned = list_entry(rt->spawned.next, struct spawned, node);

	list_unlink(&spawned->node);
	list_append(&rt->tasks_running, &spawned->node);
	spawned->fn(&spawned->root.call, spawned->userdata);
	if (spawned->root.is_traced)
		task_set_trace(rt->tasks, NULL);
	spawned_free(spawned);
	rt->n_serving--;
	runtime_check_drained(rt);
}

/* A socket has nothing to poll; a ring sleeps when there are too many to poll. */
static bool may_go_cold(struct runtime *rt, struct connection *conn)
{
	if (conn->carrier.kind != CARRIER_RING)
		return !conn->is_dirty;
	return rt->n_hot > RUNTIME_HOT_MAX && ring_sleep(&conn->carrier.ring, conn->wants_room);
}

/*
 * Whether CONN, of which N frames were taken, may have more to do at once. A ring that gave
 * less than it might is empty; what comes next is seen by spin() or ring_sleep().
 */
static bool may_have_more(const struct connection *conn, unsigned n)
{
	return n >= RUNTIME_FRAMES_PER_TURN || conn->lifeline_is_ready ||
	       (n > 0 && conn->carrier.kind != CARRIER_RING);
}

static unsigned share_of(const struct connection *conn)
{
	return conn->carrier.kind == CARRIER_RING && !conn->wake->is_on_one_cpu
		       ? RUNTIME_FRAMES_PER_TURN
		       : RUNTIME_FRAMES_PER_LONG_TURN;
}

/* One round over the hot connections. False if there is nothing more to do. */
static bool turn(struct runtime *rt)
{
	uint64_t before = rt->epoch;
	bool worked = !list_is_empty(&rt->spawned);
	unsigned left;

	if (worked)
		spawned_run(rt);
	if (rt->epoch != before)
		return true;
	left = rt->n_hot;
	while (left-- > 0 && !list_is_empty(&rt->hot)) {
		struct connection *conn = hot_entry(rt->hot.next);
		uint64_t epoch = rt->epoch;
		unsigned n;

		if (rt->n_hot > 1) {
			list_unlink(&conn->hot);
			list_append(&rt->hot, &conn->hot);
		}
		connection_ref(conn);
		n = connection_drain(conn, share_of(conn));
		worked = worked || may_have_more(conn, n);
		if (n) {
			rt->frames_since_ev += n;
		} else if (conn->is_hot && rt->epoch == epoch && may_go_cold(rt, conn)) {
			make_cold(rt, conn);
		}
		connection_unref(conn);
		if (rt->epoch != epoch)
			return true;
	}
	return worked;
}

/* Whether the ring has the room that CONN waits for, or is broken. */
static __attribute__((noinline)) bool has_room(struct connection *conn)
{
	bool broken;

	return conn->carrier.kind == CARRIER_RING &&
	       (carrier_room(&conn->carrier, &broken) >= conn->room_needed || broken);
}

static inline bool hot_is_ready(struct runtime *rt, struct connection **ret_conn)
{
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next) {
		struct connection *conn = hot_entry(at);

		if ((!conn->is_choked && carrier_is_ready(&conn->carrier)) ||
		    (CELL_UNLIKELY(conn->wants_room) && has_room(conn))) {
			*ret_conn = conn;
			return true;
		}
	}
	return false;
}

static bool has_calls_for_sleeper(const struct connection *conn)
{
	return conn->n_pending > 0 && conn->carrier.kind == CARRIER_RING &&
	       !ring_peer_is_awake(&conn->carrier.ring);
}

/* Whether the loop will flush again before it polls or sleeps. */
static bool has_more_work(struct runtime *rt)
{
	struct connection *conn;

	return task_has_ready(rt->tasks) || hot_is_ready(rt, &conn);
}

static void wake_or_gather(struct runtime *rt, struct connection *conn)
{
	if (has_more_work(rt) && clock_fast_ns() - conn->woken_at_ns < WAKE_AGAIN_NS)
		return;
	flush_one(rt, conn);
	conn->woken_at_ns = clock_fast_ns(); /* only now: the server may have had our CPU */
}

/*
 * As runtime_flush(), but requests may gather for a server that we have just woken, and that
 * sleeps again. Else many handlers that each make a short call would each wake it.
 */
static __attribute__((noinline)) void flush_or_gather(struct runtime *rt)
{
	struct list *at = rt->dirty.next;

	/* In a drain, flush_one() may also unlink the others. */
	if (rt->is_draining) {
		runtime_flush(rt);
		return;
	}
	while (at != &rt->dirty) {
		struct connection *conn = list_entry(at, struct connection, dirty);

		at = at->next;
		if (has_calls_for_sleeper(conn))
			wake_or_gather(rt, conn);
		else
			flush_one(rt, conn);
	}
}

/* Whether polling could see something on CONN. A server speaks only when it is asked. */
static bool is_worth_polling(const struct connection *conn)
{
	return conn->carrier.kind == CARRIER_RING &&
	       (conn->n_pending > 0 || conn->role != CONNECTION_CLIENT || conn->wants_room);
}

/* Whether every peer we poll for runs on our own CPU by now, and so cannot while we poll. */
static bool peers_moved_here(struct runtime *rt)
{
	uint32_t cpu = wake_own_cpu();

	if (rt->wake_mode == WAKE_MODE_SPIN)
		return false;
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next)
		if (is_worth_polling(hot_entry(at)) &&
		    ring_peer_cpu(&hot_entry(at)->carrier.ring) != cpu)
			return false;
	return true;
}

/*
 * All peers are on our CPU, or not worth polling: let those run that are in the middle of a
 * body. True if something came.
 */
static bool yield_to_peer(struct runtime *rt)
{
	struct connection *conn = NULL, *ready;
	uint64_t started;
	bool is_ready;

	for (struct list *at = rt->hot.next; at != &rt->hot && !conn; at = at->next)
		if (wake_should_yield(hot_entry(at)->waits_with))
			conn = hot_entry(at);
	if (!conn)
		return false;
	started = clock_now_ns();
	(void)sched_yield();
	is_ready = hot_is_ready(rt, &ready);
	if (!is_ready) {
		(void)sched_yield();
		is_ready = hot_is_ready(rt, &ready);
	}
	wake_yielded(conn->waits_with, is_ready, clock_now_ns() - started);
	return is_ready;
}

/*
 * Poll the hot rings as long as the policy of the keenest allows. True if something came.
 */
static bool spin(struct runtime *rt)
{
	uint64_t longest = 0, started, looked, now;
	struct connection *conn;
	uint32_t cpu;

	if (hot_is_ready(rt, &conn))
		return true; /* without a wait that would tell anything */
	/* Polling the rings would not see the thread finish, and would take its CPU. */
	if (rt->n_thread_waits)
		return false;
	cpu = wake_own_cpu();
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next) {
		struct wake *wake;
		uint64_t ns;

		conn = hot_entry(at);
		if (conn->carrier.kind != CARRIER_RING)
			continue;
		ring_set_cpu(&conn->carrier.ring, cpu);
		if (!is_worth_polling(conn))
			continue;
		wake = connection_wake(conn);
		ns = wake_spin_ns(wake, cpu, ring_peer_cpu(&conn->carrier.ring),
				  conn->carrier.has_rung);
		conn->carrier.has_rung = false;
		longest = ns > longest ? ns : longest;
		if (conn->role == CONNECTION_CLIENT && wake_should_nudge(wake))
			wake_nudge();
	}
	if (longest == 0)
		return yield_to_peer(rt);
	started = now = clock_fast_ns();
	do {
		looked = now;
		for (unsigned i = 0; i < POLLS_PER_LOOK; i++) {
			if (hot_is_ready(rt, &conn)) {
				/* Who waits for us waits for no clock: polls are counted. */
				wake_hit(conn->waits_with, looked - started + i * rt->poll_ns);
				return true;
			}
			cpu_relax();
		}
		now = clock_fast_ns();
		if (now - looked <= POLLS_PER_LOOK * POLL_NS_MAX)
			rt->poll_ns = (unsigned)(now - looked) / POLLS_PER_LOOK;
	} while (now - started < longest && !peers_moved_here(rt));
	rt->stats.vain_polls++;
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next)
		if (is_worth_polling(hot_entry(at)))
			wake_miss(hot_entry(at)->waits_with);
	return false;
}

/* Let every hot ring's peer ring the bell from now on. False if one has something. */
static bool go_cold(struct runtime *rt)
{
	struct list *at = rt->hot.next;

	while (at != &rt->hot) {
		struct connection *conn = hot_entry(at);

		at = at->next;
		if (conn->carrier.kind != CARRIER_RING)
			return false;
		if (!ring_sleep(&conn->carrier.ring, conn->wants_room))
			return false;
		make_cold(rt, conn);
	}
	return true;
}

/* Their stacks, and what their calls held: lying between what is kept, that stays ours. */
static void give_back_tasks(struct runtime *rt)
{
	task_pool_trim(rt->tasks);
	(void)malloc_trim(0);
}

/*
 * A burst of waiting handlers left their stacks: they go now, as a process that stays idle
 * is not to be woken for that. Bursts that follow each other within a second map them once:
 * then it is the time-out's work.
 */
static void trim_tasks(struct runtime *rt, uint64_t now_ns)
{
	if (now_ns - rt->tasks_trimmed_ns < TRIM_AFTER_NS) {
		runtime_trim_later(rt);
		return;
	}
	rt->tasks_trimmed_ns = now_ns;
	give_back_tasks(rt);
}

static void sleep_until_event(struct runtime *rt)
{
	runtime_flush(rt);
	reap_dead(rt);
	if (!list_is_empty(&rt->spawned) || task_has_ready(rt->tasks))
		return;
	if (!go_cold(rt)) {
		rt->frames_since_ev++; /* in a row, events get their turn in spite of it */
		return;
	}
	if (task_pool_can_trim(rt->tasks))
		trim_tasks(rt, clock_now_ns());
	if (task_pool_can_trim_idle(rt->tasks))
		runtime_trim_later(rt);
	rt->slept_at_ns = rt->wake_mode == WAKE_MODE_ADAPTIVE ? clock_now_ns() : 0;
	if (ev_is_active(&rt->poll.check))
		runtime_poll_or_sleep(rt);
	else
		runtime_sleep(rt);
	rt->slept_at_ns = 0;
}

static void end_batch(struct runtime *rt)
{
	if (task_has_ready(rt->tasks))
		return;
	task_forbid(rt->tasks);
	if (((cell_batch_fn *)rt->batch.fn)(rt->batch.userdata))
		rt->frames_since_ev = RUNTIME_FRAMES_PER_TURN; /* look for events; no sleep */
	task_allow(rt->tasks);
	runtime_flush(rt);
}

static void loop_main(void *userdata)
{
	struct runtime *rt = userdata;

	for (;;) {
		bool worked = turn(rt);

		if (!rt->batch.fn && rt->n_serving > 0)
			flush_or_gather(rt);
		else if (!rt->batch.fn)
			runtime_flush(rt);
		else if (!worked || rt->frames_since_ev >= RUNTIME_FRAMES_PER_TURN)
			end_batch(rt);
		if (task_switch_ready(rt->tasks))
			continue;
		if (rt->frames_since_ev >= RUNTIME_FRAMES_PER_TURN) {
			runtime_take_events(rt, false);
			worked = true; /* perhaps more than there was before */
		}
		if (!list_is_empty(&rt->dead))
			reap_dead(rt);
		if (!worked && !spin(rt))
			sleep_until_event(rt);
	}
}

/* Whether a turn could find something to do. */
static bool is_worth_a_turn(struct runtime *rt)
{
	struct connection *conn;

	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next)
		if (hot_entry(at)->carrier.kind != CARRIER_RING || hot_entry(at)->lifeline_is_ready)
			return true;
	return hot_is_ready(rt, &conn);
}

/* Whether no handler could start and nobody else go on, had this stack the loop. */
static bool is_alone(const struct runtime *rt)
{
	if (!list_is_empty(&rt->spawned) || task_has_ready(rt->tasks) ||
	    task_is_forbidden(rt->tasks))
		return false;
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next)
		if (hot_entry(at)->role != CONNECTION_CLIENT)
			return false;
	return true;
}

/*
 * The outer loop on the stack that waits, which saves two switches a wait: until what WAITER
 * waits for has come, or something has that is another stack's business.
 */
static void loop_here(struct runtime *rt, struct waiter *waiter, uint64_t deadline_ns)
{
	bool has_news = false; /* from spin(), which changes nothing else */

	while (has_news || (!waiter->wait.is_ready && is_alone(rt))) {
		bool worked = (has_news || is_worth_a_turn(rt)) && turn(rt);

		has_news = false;
		runtime_flush(rt);
		if (waiter->wait.is_ready)
			return;
		if (rt->frames_since_ev >= RUNTIME_FRAMES_PER_TURN) {
			waiter_arm(waiter, deadline_ns);
			runtime_take_events(rt, false);
			continue; /* it may have ended the wait, or brought work */
		}
		if (worked)
			continue;
		has_news = spin(rt);
		if (!has_news) {
			waiter_arm(waiter, deadline_ns);
			sleep_until_event(rt);
		}
	}
}

/* --- life ---------------------------------------------------------------------------- */

static enum wake_mode mode_from_env(const char *text)
{
	if (text && strcmp(text, "sleep") == 0)
		return WAKE_MODE_SLEEP;
	if (text && strcmp(text, "spin") == 0)
		return WAKE_MODE_SPIN;
	return WAKE_MODE_ADAPTIVE;
}

int runtime_new(struct runtime **ret_rt, const char *program, struct cell_error *err)
{
	struct runtime *rt = calloc(1, sizeof *rt);
	int r;

	if (!rt)
		return cell_fail(err, -ENOMEM, "a runtime");
	list_init(&rt->connections);
	list_init(&rt->hot);
	list_init(&rt->dirty);
	large_init(rt);
	list_init(&rt->dead);
	list_init(&rt->control_waiters);
	list_init(&rt->targets);
	list_init(&rt->pools);
	list_init(&rt->spawned);
	list_init(&rt->tasks_running);
	list_init(&rt->taps);
	rt->wheel_timer_at = UINT64_MAX;
	rt->wake_mode = mode_from_env(getenv("CELL_WAKE"));
	rt->connections_max = CELL_CONNECTIONS_MAX;
	rt->calls_max = CELL_CALLS_MAX;
	rt->message_max = CELL_MESSAGE_MAX_BYTES;
	rt->payload_max = CELL_PAYLOAD_MAX_BYTES;
	rt->call_timeout_ns = CELL_CALL_TIMEOUT_MS * 1000000ull;
	rt->drain_timeout_ns = CELL_DRAIN_TIMEOUT_MS * 1000000ull;
	rt->started_ns = rt->health_since_ns = clock_now_ns();
	(void)snprintf(rt->program, sizeof rt->program, "%s", program ? program : "");
	rt->self = (struct cell_peer){ .cell = rt->cell, .node = rt->node, .principal = "",
				       .uid = (uint32_t)getuid(), .is_outside = true };
	wheel_init(&rt->wheel, clock_now_ns());
	rt->stop_fd = -1;
	rt->poll_ns = POLL_NS;
	r = runtime_events_open(rt, err);
	if (r == 0)
		r = task_pool_new(&rt->tasks, loop_main, rt, CELL_WAITING_HANDLERS_MAX, err);
	if (r < 0) {
		runtime_events_close(rt);
		free(rt);
		return r;
	}
	r = server_register_builtin(rt, err);
	if (r < 0) {
		runtime_free(rt);
		return r;
	}
	*ret_rt = rt;
	return 0;
}

void runtime_cancel_tasks(struct runtime *rt)
{
	rt->is_closing = true;
	for (struct list *at = rt->spawned.next; at != &rt->spawned; at = at->next)
		call_root_cancel(&list_entry(at, struct spawned, node)->root, CELL_CANCELLED);
	for (struct list *at = rt->tasks_running.next; at != &rt->tasks_running; at = at->next)
		call_root_cancel(&list_entry(at, struct spawned, node)->root, CELL_CANCELLED);
}

/* Their handlers are cancelled, too. */
static void break_servers(struct runtime *rt)
{
	struct list *at = rt->connections.next;

	while (at != &rt->connections) {
		struct connection *conn = list_entry(at, struct connection, all);

		at = at->next;
		if (role_serves(conn->role))
			connection_break(conn, CELL_CANCELLED, "the program closed it");
	}
}

/* Requests were taken back: what is left are posts and cancels, for which nobody waits. */
static bool has_unsent(const struct runtime *rt)
{
	for (struct list *at = rt->connections.next; at != &rt->connections; at = at->next) {
		const struct connection *conn = list_entry(at, struct connection, all);

		if (conn->role == CONNECTION_CLIENT && !conn->tx_has_failed &&
		    (!list_is_empty(&conn->outgoing) || conn->carrier.tx_blocked))
			return true;
	}
	return false;
}

void runtime_close(struct runtime *rt)
{
	uint64_t until = clock_coarse_ns() + CELL_CLOSE_TIMEOUT_MS * 1000000ull;
	struct call_root closing = { 0 };
	int r = 0;

	cell_arena_init(&closing.arena, 0);
	call_root_init(&closing, rt, &rt->self, UINT64_MAX);
	runtime_cancel_tasks(rt);
	break_servers(rt);
	runtime_flush(rt);
	while (r == 0 && (rt->n_serving > 0 || has_unsent(rt)))
		r = runtime_wait(rt, &closing, &rt->closer, until);
	if (r < 0)
		cell_log(CELL_LOG_WARN, "server", "close_timeout",
			 "handlers=%u unsent=%d reason=\"%s\"", rt->n_serving, has_unsent(rt),
			 cell_status_name(r));
	call_root_deinit(&closing);
}

void runtime_free(struct runtime *rt)
{
	if (!rt)
		return;
	cell_crash_unwatch(rt);
	while (!list_is_empty(&rt->connections))
		connection_break(list_entry(rt->connections.next, struct connection, all),
				 CELL_CANCELLED, "the program closed it");
	targets_free(rt);
	while (!list_is_empty(&rt->spawned))
		spawned_free(list_entry(rt->spawned.next, struct spawned, node));
	server_free(rt);
	if (rt->linked)
		linked_hook.free(rt);
	slots_end(&rt->slots);
	if (rt->recorder)
		recorder_hook.free(rt);
	tickets_free(rt);
	if (rt->tables)
		tables_hook.free(rt);
	free(rt->spare_outgoing);
	reap_dead(rt);
	transports_free(&rt->transports);
	task_pool_free(rt->tasks);
	runtime_events_close(rt);
	free(rt);
}

void runtime_stop(struct runtime *rt, int status)
{
	if (!rt->must_stop)
		rt->stop_status = status;
	rt->must_stop = true;
	runtime_wake(rt, rt->runner);
}

static void on_trim_due(struct wheel_timer *timer)
{
	struct runtime *rt = list_entry(timer, struct runtime, trim_timer);

	server_trim(rt);
	if (task_pool_can_trim(rt->tasks))
		give_back_tasks(rt);
	task_pool_trim_idle(rt->tasks);
	free(rt->spare_outgoing);
	rt->spare_outgoing = NULL;
	rt->spare_outgoing_size = 0;
}

void runtime_trim_later(struct runtime *rt)
{
	rt->trim_timer.on_due = on_trim_due;
	if (!wheel_timer_is_armed(&rt->trim_timer))
		wheel_arm(&rt->wheel, &rt->trim_timer, clock_coarse_ns() + TRIM_AFTER_NS);
}
