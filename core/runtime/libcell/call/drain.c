#include "loop.h"

#include "../base/clock.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/node.h>

/*
 * How a process that serves stops taking calls without losing one.
 *
 * A first goaway accepts every call, and asks clients to begin no more of them here. What
 * they had sent before they read it is served. A client closes when it has no call left; one
 * that is busy with something else, and does not read, is waited for only so long. A second
 * goaway refuses: it names the last call that was accepted. Clients repeat later ones
 * elsewhere, but for streams, which cannot be repeated.
 */

/* How often we look who has read the first one. */
#define LOOK_AGAIN_MS 5

void connection_say_goaway(struct connection *conn, uint64_t last_id)
{
	struct frame frame = { .kind = FRAME_GOAWAY, .call_id = last_id };

	(void)connection_send_bytes(conn, &frame, NULL, 0, NULL);
	conn->goaway_end = UINT64_MAX;
	if (conn->carrier.kind == CARRIER_RING && list_is_empty(&conn->outgoing))
		conn->goaway_end = conn->carrier.ring.tx_tail;
}

void runtime_say_goaway(struct runtime *rt)
{
	struct list *at = rt->connections.next;

	while (at != &rt->connections) {
		struct connection *conn = list_entry(at, struct connection, all);

		at = at->next;
		if (conn->role != CONNECTION_SERVER || conn->refuses_calls)
			continue;
		if (rt->refuses_calls) {
			conn->refuses_calls = true;
			connection_say_goaway(conn, conn->last_request_id);
		} else if (!conn->goaway_end) {
			connection_say_goaway(conn, UINT64_MAX);
		}
	}
}

/* Whether nobody may still send calls, as clients have read the first goaway, and we them. */
static bool all_have_heard(const struct runtime *rt)
{
	for (struct list *at = rt->connections.next; at != &rt->connections; at = at->next) {
		const struct connection *conn = list_entry(at, struct connection, all);

		if (conn->role == CONNECTION_SERVER &&
		    (conn->carrier.kind != CARRIER_RING || carrier_is_ready(&conn->carrier) ||
		     ring_peer_head(&conn->carrier.ring) < conn->goaway_end))
			return false;
	}
	return true;
}

static bool has_clients(const struct runtime *rt)
{
	for (struct list *at = rt->connections.next; at != &rt->connections; at = at->next)
		if (list_entry(at, struct connection, all)->role == CONNECTION_SERVER)
			return true;
	return false;
}

static void on_look_due(struct wheel_timer *timer)
{
	runtime_check_drained(list_entry(timer, struct runtime, look_timer));
}

/* What a client had begun as it read the goaway is published within the time between two
 * looks. */
static bool may_refuse_calls(struct runtime *rt)
{
	uint64_t now_ns = clock_coarse_ns();
	bool had_heard = rt->clients_have_heard;

	if (!has_clients(rt) || now_ns >= rt->refuses_at_ns)
		return true;
	if (wheel_timer_is_armed(&rt->look_timer))
		return false;
	rt->clients_have_heard = all_have_heard(rt);
	if (had_heard && rt->clients_have_heard)
		return true;
	rt->look_timer.on_due = on_look_due;
	wheel_arm(&rt->wheel, &rt->look_timer, now_ns + LOOK_AGAIN_MS * 1000000ull);
	return false;
}

/* Whether all has left that we said, or never will. */
static bool has_said_all(const struct runtime *rt)
{
	for (struct list *at = rt->connections.next; at != &rt->connections; at = at->next) {
		const struct connection *conn = list_entry(at, struct connection, all);

		if (!list_is_empty(&conn->outgoing) || conn->carrier.tx_blocked)
			return false; /* connection_pump() asks again */
	}
	return true;
}

void runtime_check_drained(struct runtime *rt)
{
	runtime_wake(rt, rt->closer);
	if (!rt->is_draining || rt->n_serving != rt->n_idle || rt->must_stop)
		return;
	if (!rt->refuses_calls) {
		if (!may_refuse_calls(rt))
			return;
		rt->refuses_calls = true;
		runtime_say_goaway(rt);
	}
	if (!has_said_all(rt))
		return;
	runtime_flush(rt);
	cell_log(CELL_LOG_INFO, "server", "drained", NULL);
	runtime_stop(rt, 0);
}

/*
 * A caller on another node cannot ask our cellcore whether we have crashed. Rings are left
 * out: a host that has lent one does not know its last call.
 */
static void say_last_goaway(struct runtime *rt)
{
	struct connection *conn;

	list_walk(conn, &rt->connections, struct connection, all) {
		if (conn->role != CONNECTION_SERVER || conn->refuses_calls ||
		    conn->carrier.kind == CARRIER_RING)
			continue;
		conn->refuses_calls = true;
		connection_say_goaway(conn, conn->last_request_id);
	}
	runtime_flush(rt);
}

static void on_drain_due(struct wheel_timer *timer)
{
	struct runtime *rt = list_entry(timer, struct runtime, drain_timer);

	cell_log(CELL_LOG_WARN, "server", "drain_timeout", "handlers=%u", rt->n_serving);
	say_last_goaway(rt);
	runtime_stop(rt, 0);
}

void cell_before_drain(struct cell_call *call, void (*fn)(struct cell_call *, void *),
		       void *userdata)
{
	if (call->root->rt)
		call->root->rt->before_drain =
			(struct runtime_hook){ (void (*)(void))fn, userdata };
}

void cell_drain_without_grace(struct cell_call *call)
{
	if (call->root->rt)
		call->root->rt->has_no_grace = true;
}

/* A second order to stop does not wait for the program's function. */
static void before_drain_task(struct cell_call *call, void *userdata)
{
	struct runtime *rt = userdata;
	struct runtime_hook hook = rt->before_drain;

	rt->before_drain.fn = NULL;
	if (hook.fn)
		((void (*)(struct cell_call *, void *))hook.fn)(call, hook.userdata);
	runtime_drain(rt, rt->drain_timeout_ns);
}

void runtime_drain(struct runtime *rt, uint64_t timeout_ns)
{
	uint64_t now_ns = clock_coarse_ns();

	if (rt->is_draining)
		return;
	if (rt->before_drain.fn &&
	    cell_spawn_task(&rt->root->call, before_drain_task, rt) == 0) {
		rt->drain_timeout_ns = timeout_ns;
		return;
	}
	rt->is_draining = true;
	condition_wake(&rt->health_changed);
	rt->refuses_calls = rt->has_no_grace;
	rt->refuses_at_ns = now_ns + CELL_GOAWAY_GRACE_MS * 1000000ull;
	cell_log(CELL_LOG_INFO, "server", "drain", "handlers=%u", rt->n_serving);
	runtime_say_goaway(rt);
	taps_wake(rt);
	rt->drain_timer.on_due = on_drain_due;
	wheel_arm(&rt->wheel, &rt->drain_timer, now_ns + timeout_ns);
	runtime_check_drained(rt);
}
