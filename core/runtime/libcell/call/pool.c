#include "pool_inside.h"

#include "../base/clock.h"
#include "hooks.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/backoff.h>
#include <cell/internal/namesake.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <core.cell.h>

/* Nodes count as equally near that are no further than half again the nearest, and this. */
#define NEAR_SLACK_US 1000u

/* The longest rest of a member that is not reached, which each failure doubles. */
#define REST_MAX_MS 1000

/* Calls stay on this node while it has an instance, and do not go further than they must. */
static bool is_near(const struct pool_member *member, bool has_local, uint64_t nearest_us)
{
	if (member->rests_until_ns)
		return false;
	if (has_local || !member->node)
		return !member->node;
	return member->node->rtt_us <= nearest_us + nearest_us / 2 + NEAR_SLACK_US;
}

void pool_order(struct cell_pool *pool)
{
	uint64_t nearest_us = UINT32_MAX, now_ns = clock_coarse_ns();
	bool has_local = false;

	pool->wakes_at_ns = UINT64_MAX;
	for (size_t i = 0; i < pool->n_members; i++) {
		struct pool_member *member = &pool->members[i];
		const struct pool_node *node = member->node;

		if (member->rests_until_ns > now_ns) {
			pool->wakes_at_ns = deadline_min(pool->wakes_at_ns, member->rests_until_ns);
			continue;
		}
		member->rests_until_ns = 0;
		has_local |= !node;
		if (node && node->rtt_us < nearest_us)
			nearest_us = node->rtt_us;
	}
	pool->n_near = 0;
	for (size_t i = 0; i < pool->n_members; i++) {
		struct pool_member member = pool->members[i];

		if (!is_near(&member, has_local, nearest_us))
			continue;
		pool->members[i] = pool->members[pool->n_near];
		pool->members[pool->n_near++] = member;
	}
}

static void member_remove(struct cell_pool *pool, size_t i)
{
	if (pool->members[i].conn)
		connection_unref(pool->members[i].conn);
	pool->members[i] = pool->members[--pool->n_members];
	pool_order(pool);
}

/* It may be back before anybody tells us, as when only the way there was lost. */
static void member_rest(struct cell_pool *pool, size_t i)
{
	struct pool_member *member = &pool->members[i];

	member->rest_ms = backoff_next(member->rest_ms, CELL_RETRY_MIN_MS, REST_MAX_MS);
	member->rests_until_ns = clock_coarse_ns() + member->rest_ms * UINT64_C(1000000);
	pool_order(pool);
}

void pool_member_event(struct cell_pool *pool, const struct pool_node *node, uint64_t instance,
		       bool is_ready)
{
	for (size_t i = 0; i < pool->n_members; i++) {
		if (pool->members[i].instance != instance || pool->members[i].node != node)
			continue;
		pool->members[i].is_doubtful = false;
		if (!is_ready)
			member_remove(pool, i);
		return;
	}
	if (!is_ready || pool->n_members == POOL_MEMBERS_MAX)
		return;
	pool->members[pool->n_members++] = (struct pool_member){
		.serial = ++pool->serial, .instance = instance, .node = node };
	pool_order(pool);
}

static void pools_event(struct runtime *rt, const char *cell, uint64_t instance, int state)
{
	for (struct list *at = rt->pools.next; at != &rt->pools; at = at->next) {
		struct cell_pool *pool = list_entry(at, struct cell_pool, node);

		if (strcmp(pool->cell, cell) != 0)
			continue;
		pool->has_lost |= state != CORE_INSTANCE_STATE_READY &&
				  state != CORE_INSTANCE_STATE_STARTING;
		pool_member_event(pool, NULL, instance, state == CORE_INSTANCE_STATE_READY);
	}
}

static void forget_local(struct cell_pool *pool)
{
	for (size_t i = 0; i < pool->n_members;) {
		if (pool->members[i].node) {
			i++;
			continue;
		}
		member_remove(pool, i);
		i = 0; /* those who are left stand in another order */
	}
}

static void pools_forget(struct runtime *rt, const char *cell)
{
	for (struct list *at = rt->pools.next; at != &rt->pools; at = at->next) {
		struct cell_pool *pool = list_entry(at, struct cell_pool, node);

		if (strcmp(pool->cell, cell) == 0)
			forget_local(pool);
	}
}

static int list_once(struct cell_pool *pool, struct cell_call *call)
{
	struct core_list_request request = { .cell = pool->cell, .after_name = "" };
	struct core_instance_page page;
	int r;

	do {
		r = core_list_instances(call, &request, &page);
		if (r < 0)
			return r;
		for (size_t i = 0; i < page.n_instances; i++) {
			const struct core_instance_info *info = &page.instances[i];

			request.after = info->instance;
			if (info->state == CORE_INSTANCE_STATE_READY &&
			    !labels_yield(info->labels, info->n_labels))
				pool_member_event(pool, NULL, info->instance, true);
		}
	} while (page.more && page.n_instances);
	return 0;
}

/*
 * Instances that run now; cellcore tells of changes from before this on. Who ends after the list
 * was written may be told of before we have read it: then it is out of date.
 */
static int list_members(struct cell_pool *pool, struct cell_call *call)
{
	int r;

	do {
		forget_local(pool);
		pool->has_lost = false;
		r = list_once(pool, call);
	} while (r == 0 && pool->has_lost);
	return r;
}

struct cell_pool *cell_pool_open(struct cell_call *call, const char *cell,
				 enum cell_pool_policy policy)
{
	struct core_watch_request watch = { .cell = cell };
	struct runtime *rt = call->root->rt;
	struct cell_pool *pool;
	struct connection *conn;
	int r;

	if (!rt)
		return NULL;
	/* At least one instance runs when this returns: connecting starts it. */
	if (runtime_connect(rt, call, cell, 0,
			    clock_coarse_ns() + CELL_CONNECT_TIMEOUT_MS * 1000000ull, &conn) < 0)
		return NULL;
	pool = calloc(1, sizeof *pool);
	if (!pool) {
		(void)call_refuse(call, -ENOMEM, "a pool of %s", cell);
		return NULL;
	}
	pool->rt = rt;
	pool->refs = 1;
	pool->policy = policy;
	pool->turns = clock_now_ns() | 1;
	pool->wakes_at_ns = UINT64_MAX;
	(void)snprintf(pool->cell, sizeof pool->cell, "%s", cell);
	list_append(&rt->pools, &pool->node);
	/* The program may watch that cell already. */
	r = core_watch(call, &watch);
	if ((r < 0 && r != CELL_ALREADY_EXISTS) || list_members(pool, call) < 0) {
		cell_pool_close(pool);
		return NULL;
	}
	pool_far_open(pool, call);
	return pool;
}

void pool_unref(struct cell_pool *pool)
{
	if (--pool->refs > 0)
		return;
	while (pool->nodes) {
		struct pool_node *node = pool->nodes;

		pool->nodes = node->next;
		free(node);
	}
	free(pool);
}

void cell_pool_close(struct cell_pool *pool)
{
	if (!pool)
		return;
	list_unlink(&pool->node);
	while (pool->n_members)
		member_remove(pool, pool->n_members - 1);
	pool_far_close(pool);
	pool_unref(pool);
}

size_t cell_pool_size(const struct cell_pool *pool)
{
	return pool->n_members;
}

/* xorshift64*, Vigna 2016: choices need to differ, not to be secret. */
static uint64_t random_next(struct cell_pool *pool)
{
	pool->turns ^= pool->turns >> 12;
	pool->turns ^= pool->turns << 25;
	pool->turns ^= pool->turns >> 27;
	return pool->turns * 0x2545f4914f6cdd1dull;
}

static unsigned load_of(const struct pool_member *member)
{
	return member->conn ? member->conn->n_pending : 0;
}

static size_t choose(struct cell_pool *pool)
{
	size_t n = pool->n_near, a, b;

	switch (pool->policy) {
	case CELL_POOL_LEAST_IN_FLIGHT:
		a = pool->turns++ % n; /* ties go round */
		for (size_t i = 1; i < n; i++) {
			b = (a + i) % n;
			if (load_of(&pool->members[b]) < load_of(&pool->members[a]))
				a = b;
		}
		return a;
	case CELL_POOL_TWO_CHOICES:
		a = random_next(pool) % n;
		b = random_next(pool) % n;
		return load_of(&pool->members[b]) < load_of(&pool->members[a]) ? b : a;
	default:
		return pool->turns++ % n;
	}
}

static bool takes_calls(const struct connection *conn)
{
	return conn && !conn->is_broken && !conn->is_going_away;
}

/* What libcell calls the cell on MEMBER's node, in OUT. */
static const char *member_cell(const struct cell_pool *pool, const struct pool_member *member,
			       char out[static 128])
{
	if (!member->node)
		return pool->cell;
	(void)snprintf(out, 128, "%s@%s", pool->cell, member->node->name);
	return out;
}

static size_t member_find(const struct cell_pool *pool, uint64_t serial)
{
	size_t i = 0;

	while (i < pool->n_members && pool->members[i].serial != serial)
		i++;
	return i;
}

/* The I-th member's connection, made if need be. The pool may change while this waits. */
static int member_connect(struct cell_pool *pool, struct cell_call *call, size_t i,
			  uint64_t deadline_ns, struct connection **ret_conn)
{
	struct pool_member member = pool->members[i];
	char cell[128];
	int r;

	if (takes_calls(member.conn)) {
		*ret_conn = member.conn;
		return 0;
	}
	r = runtime_connect(pool->rt, call, member_cell(pool, &member, cell), member.instance,
			    deadline_ns, ret_conn);
	i = member_find(pool, member.serial);
	if (i == pool->n_members)
		return r;
	if (r < 0) {
		member_rest(pool, i);
		return r;
	}
	pool->members[i].rest_ms = 0;
	if (pool->members[i].conn)
		connection_unref(pool->members[i].conn);
	pool->members[i].conn = *ret_conn;
	connection_ref(*ret_conn);
	return r;
}

/* No member can be reached: connect as a plain call does, which starts an instance. */
static int pool_revive(struct cell_pool *pool, struct cell_call *call, uint64_t deadline_ns,
		       struct connection **ret_conn)
{
	int r = runtime_connect(pool->rt, call, pool->cell, 0, deadline_ns, ret_conn);

	if (r == 0 || r == CELL_CANCELLED)
		return r;
	return cell_wrap(&call->root->error, CELL_UNAVAILABLE, "%s: no instance is ready",
			 pool->cell);
}

/* The member whose turn it is, of those that can be reached. *RET_SERIAL 0: none of them. */
static int pool_choose(struct cell_pool *pool, struct cell_call *call, uint64_t deadline_ns,
		       uint64_t *ret_serial, struct connection **ret_conn)
{
	if (clock_coarse_ns() >= pool->wakes_at_ns)
		pool_order(pool);
	/* Who failed first may have rested enough when the last one fails. */
	for (size_t n = pool->n_members; n > 0 && pool->n_near; n--) {
		size_t i = choose(pool);

		*ret_serial = pool->members[i].serial;
		if (member_connect(pool, call, i, deadline_ns, ret_conn) == 0)
			return 0;
		if (call->root->is_cancelled || clock_now_ns() >= deadline_ns)
			return call->root->error.code;
	}
	*ret_serial = 0;
	return pool_revive(pool, call, deadline_ns, ret_conn);
}

static int pool_connect(struct cell_pool *pool, struct cell_call *call, uint64_t deadline_ns,
			struct connection **ret_conn)
{
	size_t i = member_find(pool, call->preferred);

	if (i < pool->n_members && takes_calls(pool->members[i].conn)) {
		*ret_conn = pool->members[i].conn;
		return 0;
	}
	return pool_choose(pool, call, deadline_ns, &call->preferred, ret_conn);
}

const struct pool_hook pool_hook = {
	.connect = pool_connect,
	.event = pools_event,
	.forget = pools_forget,
};

struct cell_call *cell_pool_next(struct cell_pool *pool, struct cell_call *call)
{
	uint64_t connect_by = clock_coarse_ns() + CELL_CONNECT_TIMEOUT_MS * 1000000ull;
	struct connection *conn;
	struct cell_call *copy;
	uint64_t serial;

	if (pool_choose(pool, call, deadline_min(call->deadline_ns, connect_by), &serial, &conn) < 0)
		return NULL;
	copy = cell_arena_alloc(&call->root->arena, sizeof *copy);
	if (!copy) {
		(void)call_refuse(call, -ENOMEM, "a call of %s", pool->cell);
		return NULL;
	}
	*copy = *call;
	copy->pool = pool;
	copy->preferred = serial;
	return copy;
}

int cell_pool_broadcast(struct cell_pool *pool, struct cell_call *call,
			const struct cell_method *method, const void *in,
			struct cell_pool_result **ret_results)
{
	struct cell_arena *arena = &call->root->arena;
	struct cell_pool_result *results;
	struct cell_future *futures;
	struct pool_member *members;
	struct connection *conn;
	size_t n;

	/* The event of the new instance may come after the connection. */
	if (pool->n_members == 0 && (pool_revive(pool, call, call->deadline_ns, &conn) < 0 ||
				     list_members(pool, call) < 0))
		return call->root->error.code;
	n = pool->n_members;
	if (n == 0)
		return call_refuse(call, CELL_UNAVAILABLE, "%s: no instance is ready",
				   pool->cell);
	results = cell_arena_calloc(arena, n, sizeof *results);
	futures = cell_arena_calloc(arena, n, sizeof *futures);
	members = cell_arena_calloc(arena, n, sizeof *members);
	if (!results || !futures || !members)
		return call_refuse(call, -ENOMEM, "a broadcast to %zu instances", n);
	/* It may change while a connection is made. */
	memcpy(members, pool->members, n * sizeof *members);
	for (size_t i = 0; i < n; i++) {
		struct cell_ref ref = CELL_REF(pool->cell);
		char name[128];
		const char *cell = cell_arena_strdup(arena, member_cell(pool, &members[i], name));

		results[i].instance = members[i].instance;
		results[i].node = members[i].node ? members[i].node->name : pool->rt->node;
		results[i].out = cell_arena_calloc(arena, 1, method->out->size);
		if (!results[i].out || !cell)
			return call_refuse(call, -ENOMEM, "a broadcast to %zu instances", n);
		futures[i] = cell_invoke_start(cell_to(call, cell, members[i].instance), &ref,
					       method, in);
		results[i].err = futures[i].err;
		results[i].text = futures[i].err
			? cell_arena_strdup(arena, call->root->error.text) : "";
	}
	for (size_t i = 0; i < n; i++) {
		if (results[i].err)
			continue;
		results[i].err = cell_invoke_wait(&futures[i], results[i].out);
		if (results[i].err)
			results[i].text = cell_arena_strdup(arena, call->root->error.text);
	}
	*ret_results = results;
	return (int)n;
}
