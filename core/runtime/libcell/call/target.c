/* Which connection a call takes. If there is none yet, cellcore is asked for one. */
#include "../base/clock.h"
#include "../transport/sock.h"
#include "capability.h"
#include "client.h"
#include "control.h"
#include "hooks.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/facts.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/facts.h>
#include <cell/internal/manifest.h>
#include <cell/internal/proxy.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <core.cell.h>

/* Idle connections that are closed when there are too many: each time costs a round trip. */
#define CLOSED_AT_ONCE 32
/* Their servers see it within that. */
#define CLOSED_WITHIN_MS 256

/* Where new calls to a cell (or to one instance of it) go. */
struct target {
	struct list node;
	struct list waiters;     /* who waits for `is_connecting` to end */
	struct connection *conn; /* referenced; NULL: connect first */
	uint64_t instance;       /* 0 = any */
	uint64_t went_away[8];   /* instances that said goaway: not these again */
	unsigned n_went_away;
	unsigned lane;      /* see ref_set_lane() */
	unsigned n_callers; /* in name_connect() */
	bool is_connecting;
	bool is_ambiguous;          /* both a shipped cell and a user's may have its name */
	bool wants_shipped;         /* of those two */
	char cell[TARGET_NAME_MAX]; /* "greeter", or "greeter@node2" */
};

/* References get process-wide numbers; each runtime keeps its own target for each. */
static atomic_uint last_slot;

/* A cellcore that was started anew counts instances from 1 again: these are others. */
void targets_forgive(struct runtime *rt)
{
	for (struct list *at = rt->targets.next; at != &rt->targets; at = at->next)
		list_entry(at, struct target, node)->n_went_away = 0;
}

/* Instances come and go. Only its connection and its callers point to the target of one. */
static void targets_prune(struct runtime *rt)
{
	struct list *at = rt->targets.next;

	while (at != &rt->targets) {
		struct target *target = list_entry(at, struct target, node);

		at = at->next;
		if (!target->instance || target->conn || target->n_callers)
			continue;
		list_unlink(&target->node);
		free(target);
	}
}

static struct target *target_get(struct runtime *rt, const char *cell, uint64_t instance,
				 unsigned lane, bool wants_shipped)
{
	struct target *target;

	for (struct list *at = rt->targets.next; at != &rt->targets; at = at->next) {
		target = list_entry(at, struct target, node);
		if (target->instance == instance && target->lane == lane &&
		    strcmp(target->cell, cell) == 0 &&
		    (!target->is_ambiguous || target->wants_shipped == wants_shipped))
			return target;
	}
	targets_prune(rt);
	target = calloc(1, sizeof *target);
	if (!target)
		return NULL;
	(void)snprintf(target->cell, sizeof target->cell, "%s", cell);
	target->instance = instance;
	target->lane = lane;
	target->is_ambiguous = facts_give_way(facts_shipped(cell));
	target->wants_shipped = target->is_ambiguous && wants_shipped;
	list_init(&target->waiters);
	list_append(&rt->targets, &target->node);
	return target;
}

int runtime_set_target(struct runtime *rt, const char *cell, struct connection *conn)
{
	struct target *target = target_get(rt, cell, 0, 0, false);

	if (!target)
		return -ENOMEM;
	target->is_ambiguous = false;
	target->conn = conn;
	conn->target = target;
	return 0;
}

void targets_free(struct runtime *rt)
{
	while (!list_is_empty(&rt->targets)) {
		struct target *target = list_entry(rt->targets.next, struct target, node);

		list_unlink(&target->node);
		if (target->conn)
			connection_unref(target->conn);
		free(target);
	}
	free(rt->by_slot);
	rt->by_slot = NULL;
	rt->n_slots = rt->n_quick_slots = 0;
	if (rt->control)
		connection_unref(rt->control);
	rt->control = NULL;
}

void target_forget(struct connection *conn)
{
	struct target *target = conn->target;
	const struct runtime *rt = conn->rt;

	if (!target)
		return;
	/* Another node's numbers say nothing here, and it leaves out by itself what ends
	 * there. */
	if (conn->is_going_away && target->instance == 0 &&
	    strcmp(conn->peer.node, rt->node) == 0) {
		unsigned max = sizeof target->went_away / sizeof *target->went_away;

		target->went_away[target->n_went_away++ % max] = conn->peer.instance;
	}
	conn->target = NULL;
	target->conn = NULL;
	connection_unref(conn);
}

/* "CELL" or "CELL@NODE": the cell in OUT, and the node or "". False if it is neither. */
static bool split_name(const char *name, char out[static TARGET_NAME_MAX],
		       const char **ret_node)
{
	size_t len = strcspn(name, "@");

	if (strlen(name) >= TARGET_NAME_MAX)
		return false;
	memcpy(out, name, len);
	out[len] = '\0';
	*ret_node = name[len] ? name + len + 1 : "";
	/* The resolver checks a capability. */
	return (cell_name_is_valid(out) || strchr(out, ':')) && (!name[len] || **ret_node);
}

static int ask_core(struct cell_call *call, const struct core_connect_request *request,
		    uint64_t deadline_ns, struct connection **ret_conn)
{
	struct runtime *rt = call->root->rt;
	struct connection *control;
	struct core_connection answer;
	struct cell_peer peer;
	int fds[SOCK_FDS_MAX];
	size_t n_fds = 0;
	int r;

	r = runtime_control(rt, call, deadline_ns, &control);
	if (r < 0)
		return r;
	r = connection_invoke(control, call, core_method("Connect"), request, &answer,
			      deadline_ns, fds, &n_fds);
	if (r < 0)
		return r;
	peer = control_peer(answer.peer);
	return runtime_adopt(rt, fds, n_fds, n_fds == 1, CONNECTION_CLIENT, &peer,
			     answer.connection, answer.channels, answer.n_channels, ret_conn,
			     &call->root->error);
}

static int ask_for(struct runtime *rt, struct cell_call *call, struct target *target,
		   uint64_t deadline_ns, struct connection **ret_conn)
{
	char cell[TARGET_NAME_MAX];
	struct core_connect_request request = { .cell = cell,
						.instance = target->instance,
						.shipped = target->wants_shipped };
	struct connection *control;
	int r;

	cell_assert(split_name(target->cell, cell, &request.node));
	/* Joining the node names the resolver, and may reset `went_away`. */
	r = runtime_control(rt, call, deadline_ns, &control);
	if (r < 0)
		return r;
	request.not_instances = target->went_away;
	request.n_not_instances = target->n_went_away < 8 ? target->n_went_away : 8;
	if (strchr(cell, ':'))
		return capability_connect(call, &request, ask_core, deadline_ns, ret_conn);
	return ask_core(call, &request, deadline_ns, ret_conn);
}

/*
 * Who asks a thousand instances one after the other has a quota for fewer connections: those
 * to single instances that nobody uses make room, so many at once. False if there are none.
 */
static bool close_idle(struct runtime *rt)
{
	unsigned n = 0;
	struct list *at = rt->targets.next;

	runtime_flush(rt);
	while (at != &rt->targets && n < CLOSED_AT_ONCE) {
		const struct target *target = list_entry(at, struct target, node);
		struct connection *conn = target->conn;

		at = at->next;
		if (!target->instance || !conn || conn->n_pending > 0 ||
		    !list_is_empty(&conn->outgoing) || conn->carrier.tx_blocked)
			continue;
		connection_break(
			conn, CELL_UNAVAILABLE,
			"it was idle, and was closed to make room for another connection");
		n++;
	}
	return n > 0;
}

/* Until the other ends are closed as well, and no longer count. */
static int ask_again(struct runtime *rt, struct cell_call *call, struct target *target,
		     uint64_t deadline_ns, struct connection **ret_conn)
{
	int r = CELL_RESOURCE_EXHAUSTED;

	for (uint64_t ms = 1; r == CELL_RESOURCE_EXHAUSTED && ms <= CLOSED_WITHIN_MS;
	     ms *= 2) {
		r = cell_sleep_ms(call, ms);
		if (r == 0)
			r = ask_for(rt, call, target, deadline_ns, ret_conn);
	}
	return r;
}

static int target_connect(struct runtime *rt, struct cell_call *call, struct target *target,
			  uint64_t deadline_ns, struct connection **ret_conn)
{
	uint64_t connect_by = clock_coarse_ns() + CELL_CONNECT_TIMEOUT_MS * 1000000ull;
	struct connection *conn;
	int r;

	while (!target->conn) {
		if (target->is_connecting) {
			r = control_wait_turn(rt, call->root, &target->waiters,
					      &target->is_connecting, deadline_ns);
			if (r < 0)
				return call_refuse(call, r, "connecting to %s: %s",
						   target->cell, cell_status_name(r));
			continue;
		}
		target->is_connecting = true;
		r = target->instance ? LINKED_NONE
				     : linked_hook.connect(rt, call, target->cell, &conn);
		if (r == LINKED_NONE)
			r = ask_for(rt, call, target, deadline_min(deadline_ns, connect_by),
				    &conn);
		if (r == CELL_RESOURCE_EXHAUSTED && close_idle(rt))
			r = ask_again(rt, call, target, deadline_min(deadline_ns, connect_by),
				      &conn);
		target->is_connecting = false;
		if (r == 0) {
			conn->target = target;
			target->conn = conn;
		}
		control_wake_all(rt, &target->waiters);
		if (r < 0)
			return r;
	}
	*ret_conn = target->conn;
	return 0;
}

static int refuse_name(struct cell_call *call, const char *cell)
{
	return call_refuse(call, CELL_INVALID_ARGUMENT,
			   "'%.40s' is not a valid cell name ([a-z][a-z0-9-]*, at most 63) "
			   "or CELL@NODE",
			   cell);
}

int runtime_connect_stream(struct cell_call *call, const char *cell, int *ret_fd,
			   uint64_t *ret_connection, bool *ret_passes_ticket)
{
	char name[TARGET_NAME_MAX];
	struct core_connect_request request = { .cell = name, .no_rings = true };

	if (!split_name(cell, name, &request.node))
		return refuse_name(call, cell);
	return node_ask_stream(call, core_method("Connect"), &request, ret_fd, ret_connection,
			       ret_passes_ticket);
}

static int name_connect(struct runtime *rt, struct cell_call *call, const char *cell,
			uint64_t instance, bool wants_shipped, uint64_t deadline_ns,
			struct connection **ret_conn)
{
	char name[TARGET_NAME_MAX];
	struct target *target;
	const char *node;
	int r;

	if (strcmp(cell, "core") == 0)
		return runtime_control(rt, call, deadline_ns, ret_conn);
	if (!split_name(cell, name, &node))
		return refuse_name(call, cell);
	target = target_get(rt, cell, instance, 0, wants_shipped);
	if (!target)
		return call_refuse(call, -ENOMEM, "connecting to %s", cell);
	target->n_callers++;
	r = target_connect(rt, call, target, deadline_ns, ret_conn);
	target->n_callers--;
	return error_blame_server(call, r);
}

int runtime_connect(struct runtime *rt, struct cell_call *call, const char *cell,
		    uint64_t instance, uint64_t deadline_ns, struct connection **ret_conn)
{
	return name_connect(rt, call, cell, instance, false, deadline_ns, ret_conn);
}

/* The reference's target, by its number; numbered at first use. */
static struct target *target_of_ref(struct runtime *rt, struct cell_ref *ref,
				    bool wants_shipped)
{
	unsigned slot = __atomic_load_n(&ref->slot, __ATOMIC_RELAXED);

	if (slot == 0) {
		unsigned expected = 0;

		slot = atomic_fetch_add(&last_slot, 1) + 1;
		if (!__atomic_compare_exchange_n(&ref->slot, &expected, slot, false,
						 __ATOMIC_RELAXED, __ATOMIC_RELAXED))
			slot = expected; /* another thread was first */
	}
	if (slot >= rt->n_slots) {
		struct target **grown = realloc(rt->by_slot, (slot + 8) * sizeof *grown);

		if (!grown)
			return NULL;
		memset(grown + rt->n_slots, 0, (slot + 8 - rt->n_slots) * sizeof *grown);
		rt->by_slot = grown;
		rt->n_slots = slot + 8;
		rt->n_quick_slots = rt->is_hooked ? 0 : rt->n_slots;
	}
	if (!rt->by_slot[slot] && strcmp(ref->cell, "core") != 0 &&
	    cell_name_is_valid(ref->cell))
		rt->by_slot[slot] = target_get(rt, ref->cell, 0, 0, wants_shipped);
	return rt->by_slot[slot];
}

static void lane_set(struct runtime *rt, struct cell_ref *ref, unsigned lane,
		     bool wants_shipped)
{
	if (target_of_ref(rt, ref, wants_shipped))
		rt->by_slot[ref->slot] = target_get(rt, ref->cell, 0, lane, wants_shipped);
}

void ref_set_lane(struct cell_call *call, struct cell_ref *ref, unsigned lane)
{
	lane_set(call->root->rt, ref, lane, false);
}

void ref_set_shipped_lane(struct cell_call *call, struct cell_ref *ref, unsigned lane)
{
	lane_set(call->root->rt, ref, lane, true);
}

int call_connect_unhooked(struct cell_call *call, struct cell_ref *ref,
			  const struct cell_method *method, uint64_t deadline_ns,
			  struct connection **ret_conn)
{
	struct runtime *rt = call->root->rt;
	const bool wants_shipped = method->flags & CELL_METHOD_SHIPPED;
	struct target *target;

	if (call->pool)
		return pool_hook.connect(call->pool, call, deadline_ns, ret_conn);
	if (call->to_cell)
		return name_connect(rt, call, call->to_cell, call->to_instance, wants_shipped,
				    deadline_ns, ret_conn);
	target = target_of_ref(rt, ref, wants_shipped);
	if (!target)
		return name_connect(rt, call, ref->cell, 0, wants_shipped, deadline_ns,
				    ret_conn);
	if (target->conn) {
		*ret_conn = target->conn;
		return 0;
	}
	return error_blame_server(call,
				  target_connect(rt, call, target, deadline_ns, ret_conn));
}

static __attribute__((noinline)) int find_connection(struct cell_call *call,
						     struct cell_ref *ref,
						     const struct cell_method *method,
						     uint64_t deadline_ns,
						     struct connection **ret_conn)
{
	struct runtime *rt = call->root->rt;

	if (!rt->records) {
		if (&outgoing_hook && outgoing_hook.add_linked(call, ref) < 0)
			return -ENOMEM;
		rt->records = ref->linked;
		rt->records_end = ref->linked_end;
	}
	return rt->is_hooked
		       ? CALL_IS_HOOKED
		       : call_connect_unhooked(call, ref, method, deadline_ns, ret_conn);
}

/* Nearly every call goes where the last one with its reference went. */
int call_connect(struct cell_call *call, struct cell_ref *ref,
		 const struct cell_method *method, uint64_t deadline_ns,
		 struct connection **ret_conn)
{
	const struct runtime *rt = call->root->rt;
	unsigned slot = __atomic_load_n(&ref->slot, __ATOMIC_RELAXED);
	const struct target *target = slot < rt->n_quick_slots ? rt->by_slot[slot] : NULL;

	if (!target || !target->conn || call->pool || call->to_cell)
		return find_connection(call, ref, method, deadline_ns, ret_conn);
	*ret_conn = target->conn;
	return 0;
}
