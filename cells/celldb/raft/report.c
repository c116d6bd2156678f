/* What this node knows of its raft databases, for `cell db replicas` and the health. */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>

#define ASK_MS 500

int replica_holders(const struct replica *replica, struct cell_call *call,
		    const char *const **ret_nodes, size_t *ret_n)
{
	size_t n = replica->follower.place.n_holders;
	const char **nodes = cell_arena_calloc(cell_arena(call), n + 1, sizeof *nodes);
	const char *names = arena_copy(cell_arena(call), replica->follower.place.holders,
				       n * FOLLOWER_NODE_SIZE);

	if (!nodes || !names)
		return no_memory(cell_error_slot(call), "the holders of '%s'", replica->name);
	for (size_t i = 0; i < n; i++)
		nodes[i] = names + i * FOLLOWER_NODE_SIZE;
	*ret_nodes = nodes;
	*ret_n = n;
	return 0;
}

bool replicas_have_logs(const struct replicas *all)
{
	const struct replica *replica;

	list_walk(replica, &all->all, struct replica, link)
		if (replica->follower.is_running)
			return true;
	return false;
}

static enum celldb_copy_state state_of(const struct replica *replica)
{
	if (replica->audit.differs)
		return CELLDB_COPY_STATE_DIFFERS;
	if (replica_leads(replica))
		return CELLDB_COPY_STATE_LEADER;
	if (replica->copy && !*replica->follower.source)
		return CELLDB_COPY_STATE_FOLLOWER;
	return replica->follower.is_running ? CELLDB_COPY_STATE_COPYING
					    : CELLDB_COPY_STATE_DOWN;
}

static const char *trouble_of(const struct replica *replica)
{
	if (*replica->audit.trouble.text)
		return replica->audit.trouble.text;
	if (*replica->keys.trouble.text)
		return replica->keys.trouble.text;
	if (replica->copy && *replica->copy->trouble.text)
		return replica->copy->trouble.text;
	return *replica->trouble.text ? replica->trouble.text : replica->room_trouble.text;
}

static int known_fill(const struct replica *replica, struct cell_call *call,
		      struct upkeep_known *known)
{
	*known = (struct upkeep_known){
		.database = replica->name,
		.state = state_of(replica),
		.index = replica->copy ? atomic_load(&replica->stored) : 0,
		.trouble = cell_arena_strdup(cell_arena(call), trouble_of(replica)),
	};
	return replica_holders(replica, call, &known->nodes, &known->n_nodes);
}

/* A lone node's databases are opened when they are needed. */
static int alone_report(struct replicas *all, struct cell_call *call,
			struct upkeep_report *ret)
{
	const char *dir = cell_arena_printf(cell_arena(call), "%s/alone", all->context->dir);
	const char *self = peers_self(all->context->peers), **names;
	const char *const *nodes = arena_copy(cell_arena(call), &self, sizeof self);
	struct upkeep_known *known;
	size_t n;
	int r;

	if (!dir || !nodes)
		return no_memory(cell_error_slot(call), "a report");
	r = folder_list(dir, "*", cell_arena(call), &names, &n, cell_error_slot(call));
	if (r < 0)
		return r;
	known = cell_arena_calloc(cell_arena(call), n + 1, sizeof *known);
	if (!known)
		return no_memory(cell_error_slot(call), "a report");
	for (size_t i = 0; i < n; i++)
		known[i] = (struct upkeep_known){ .database = names[i],
						  .state = CELLDB_COPY_STATE_ALONE,
						  .n_nodes = 1,
						  .nodes = nodes,
						  .trouble = "" };
	*ret = (struct upkeep_report){ .n_databases = n, .databases = known };
	return 0;
}

/* A member's consensus knows all logs and their holders, also without a majority. */
static void holders_learn(struct replicas *all, struct cell_call *call)
{
	struct logs_log_list list;
	struct replica *replica;
	uint64_t until_ms;

	if (logs_list(cell_within_ms(call, ASK_MS),
		      &(struct logs_list_request){ .stale = true }, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_logs; i++)
		if (replicas_get(all, call, list.logs[i].name, &replica) == 0 &&
		    !replica->follower.is_following)
			follower_note(&replica->follower, replica->follower.place.leader,
				      list.logs[i].nodes, list.logs[i].n_nodes);
	until_ms = clock_ms(CLOCK_MONOTONIC) + ASK_MS;
	list_walk(replica, &all->all, struct replica, link)
		if (replica->home && clock_ms(CLOCK_MONOTONIC) < until_ms)
			replica_refresh(replica, cell_within_ms(call, ASK_MS));
}

int replicas_report(struct replicas *all, struct cell_call *call, struct upkeep_report *ret)
{
	struct upkeep_known *list = NULL, *known;
	const struct replica *replica;
	size_t n = 0;
	int r = peers_cluster(all->context->peers, cell_within_ms(call, ASK_MS));

	if (r == PEERS_ALONE)
		return alone_report(all, call, ret);
	if (r == 0)
		holders_learn(all, call);
	r = 0;
	list_walk(replica, &all->all, struct replica, link) {
		if (r < 0 || (!replica->follower.place.n_holders && !replica->copy))
			continue;
		known = array_push(cell_arena(call), list, n);
		if (known)
			r = known_fill(replica, call, known);
		else
			r = no_memory(cell_error_slot(call), "a report");
	}
	*ret = (struct upkeep_report){ .n_databases = n, .databases = list };
	return r;
}
