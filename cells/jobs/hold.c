/*
 * The hold of a job, as proto/due.proto. It is a row beside the job's runs, so the nodes that
 * share those share the hold. Each other node gets a row of its own.
 * On servers, that row only follows a key in consensus.
 */
#include "jobs.h"
#include "remote.h"

#include "core.cell.h"
#include "due.cell.h"
#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

/* ---- the row ---- */

int hold_read(struct cell_call *call, struct job *job)
{
	uint64_t n;
	int err;

	job->needs_hold_read = false;
	err = runs_count(call, job, RUN_HOLD, &n);
	if (err) {
		job->needs_hold_read = true;
		return err;
	}
	/* A hold may have come during the read. The next dispatch reads it again. */
	if (n || !job->needs_hold_read)
		job->is_held = n > 0;
	return 0;
}

static int hold_write(struct cell_call *call, struct job *job, bool is_held)
{
	char id[RUN_ID_MAX + 2] = "";
	const struct run row = { .job = job->stored,
				 .id = memset(id, '-', RUN_ID_MAX + 1),
				 .state = RUN_HOLD,
				 .due = RUN_NEVER };
	int err;

	if (is_held)
		err = cell_table_put(call, job->queue->tables.runs, &row);
	else
		err = cell_table_delete(call, job->queue->tables.runs, &row);
	if (err && (is_held || err != CELL_NOT_FOUND))
		return err;
	/* The watch tells of it, too, but only after our reply. */
	job->is_held = is_held;
	job->needs_hold_read = true;
	job_wake(job, 0);
	return 0;
}

/* A job that has changed its kind has left runs in another queue. Both may be held. */
static int job_pick(struct cell_call *call, const struct jobs *all, const char *name,
		    struct job **ret_job)
{
	struct job *job, *found = NULL;
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			if (!queue->is_open || !job_has_name(job, name))
				continue;
			if (!found || job->is_held ||
			    (!found->is_held && job->policy.kind != KIND_GONE))
				found = job;
		}
	if (!found)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no job '%.100s'; `cell jobs list` shows all",
				   name);
	*ret_job = found;
	return queue_tables(found->queue, call);
}

/* ---- the servers' key ---- */

static int servers_get(struct cell_call *call, struct core_servers *ret_servers)
{
	const int err = core_get_servers(call, ret_servers);

	if (err != CELL_UNIMPLEMENTED)
		return err;
	*ret_servers = (struct core_servers){ 0 };
	return 0;
}

int job_is_shared(struct cell_call *call, const struct job *job, bool *ret_is_shared)
{
	const struct queue *queue = job->queue;

	*ret_is_shared = false;
	if (!*queue->program)
		return 0;
	return tables_are_shared(call, queue->database, queue->tables.runs->store,
				 ret_is_shared);
}

static int key_follow(struct cell_call *call, struct job *job, bool is_stale)
{
	struct core_servers servers;
	const uint64_t known = job->hold_revision;
	struct mesh_hold hold;
	bool is_shared;
	int err = servers_get(call, &servers);

	if (err || !servers.n_nodes)
		return err;
	err = job_is_shared(call, job, &is_shared);
	if (err || is_shared)
		return err;
	err = mesh_hold_read(call, job, is_stale, &hold);
	if (err)
		return err == CELL_FAILED_PRECONDITION ? 0 : err;
	/* Otherwise a lower revision comes from a store that was restored. */
	if (hold.revision < job->hold_revision && (is_stale || job->hold_revision != known))
		return 0;
	job->hold_revision = hold.revision;
	if (hold.is_held == job->is_held)
		return 0;
	if (hold.revision)
		return hold_write(call, job, hold.is_held);
	/* It was held before this node became a server. */
	return is_stale ? key_follow(call, job, false) : mesh_hold_write(call, job, true);
}

int hold_follow(struct cell_call *call, struct job *job)
{
	const int err = job->queue->all->has_gateway ? key_follow(call, job, false) : 0;

	if (!err)
		job->hold_followed_ns = cell_now_ns();
	return err;
}

int hold_dispatch(struct cell_call *call, struct job *job)
{
	const bool is_recent = cell_now_ns() - job->hold_followed_ns < MESH_POLL_US * 1000;

	if (!job->queue->all->has_gateway || (job->policy.kind == KIND_GONE && !job->is_held))
		return 0;
	if (!job->hold_followed_ns)
		return hold_follow(call, job);
	if (is_recent && !job->is_held)
		return 0;
	/* If this fails, the row still has the last answer. */
	(void)key_follow(call, job, true);
	job->hold_followed_ns = cell_now_ns();
	return 0;
}

/* ---- the other nodes ---- */

struct peer {
	const char *node;
	struct cell_call *call; /* to its cell jobs, without a deadline of its own */
	bool has_answered, is_held;
};

struct peers {
	size_t n;
	const struct peer *items;
};

/* CELL_NOT_FOUND if PEER has no such job. */
static int peer_ask(struct cell_call *call, struct peer *peer, const struct due_hold *hold)
{
	const char *cell = cell_arena_printf(cell_arena(call), JOBS_CELL "@%s", peer->node);
	struct due_hold theirs = { 0 };
	int err;

	if (!cell)
		return no_memory(cell_error_slot(call), "a name");
	peer->call = cell_to(call, cell, 0);
	err = due_control_get_hold(cell_within_ms(peer->call, MESH_ASK_MS), hold, &theirs);
	peer->has_answered = !err;
	peer->is_held = theirs.is_held;
	if (err != CELL_UNIMPLEMENTED && err != CELL_PERMISSION_DENIED)
		return err == CELL_NOT_FOUND ? err : 0;
	/* An older manifest admits no caller from another node. */
	if (!hold->is_held)
		return CELL_NOT_FOUND;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s may go on starting runs; upgrade Cell there first",
			   peer->node);
}

/* The other members that have the job, or do not answer. */
static int peers_find(struct cell_call *call, const struct jobs *all,
		      const struct due_hold *hold, struct peers *peers)
{
	struct gateway_member_list list = { 0 };
	int err = all->has_gateway ? gateway_list_members(call, &list) : 0;

	for (size_t i = 0; !err && i < list.n_members; i++) {
		struct peer peer = { .node = list.members[i].node };

		if (list.members[i].removed || strcmp(peer.node, all->node) == 0)
			continue;
		err = peer_ask(call, &peer, hold);
		if (err == CELL_NOT_FOUND)
			err = 0;
		else if (!err)
			err = cell_append(call, peers->n, peers->items, peer);
	}
	return err;
}

static bool peer_tell(const struct peer *peer, const struct due_hold *hold)
{
	struct due_hold_report report;

	if (!peer->has_answered)
		return false;
	return peer->is_held == hold->is_held ||
	       due_control_set_hold(cell_within_ms(peer->call, MESH_ASK_MS), hold, &report) ==
		       0;
}

/* For nodes that have their own runs. One that fails keeps no other from being told. */
static int peers_tell(struct cell_call *call, const struct job *job, struct peers peers,
		      const struct core_servers *servers, const struct due_hold *hold)
{
	const char *member = NULL, *server = NULL;

	for (size_t i = 0; i < peers.n; i++) {
		const char *node = peers.items[i].node;

		if (peer_tell(&peers.items[i], hold))
			continue;
		if (strings_have(servers->nodes, servers->n_nodes, node))
			server = node;
		else
			member = node;
	}
	if (member)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"it is done here, but %s has its own runs; run `cell jobs %s %s` there",
			member, hold->is_held ? "hold" : "release", hold->part);
	/* A server that is cut off starts no schedule, but it does start tasks. */
	if (server && hold->is_held && !policy_is_schedule(&job->policy))
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"it is held, but %s does not answer; if it is only cut off, "
			"it starts its own runs until it is back",
			server);
	return 0;
}

/* ---- the service ---- */

static bool is_peer(struct cell_call *call)
{
	return facts_caller_is(call, JOBS_CELL) &&
	       !foreign_has_prefix(cell_call_peer(call)->node);
}

static int get_hold(struct cell_call *call, void *all, const struct due_hold *in,
		    struct due_hold *out)
{
	struct job *job = NULL;
	uint64_t n = 0;
	int err = is_peer(call) ? 0 : owner_check(call);

	if (!err)
		err = job_pick(call, all, in->part, &job)
			      ?: runs_count(call, job, RUN_HOLD, &n);
	if (!err)
		*out = (struct due_hold){ .is_held = n > 0, .part = in->part };
	return err;
}

/* That server has changed the key. */
static int peer_set_hold(struct cell_call *call, struct jobs *all, const struct due_hold *in)
{
	struct job *job = NULL;

	if (!caller_is_server(call))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only a server passes a hold on");
	return job_pick(call, all, in->part, &job) ?: key_follow(call, job, false);
}

static int set_hold(struct cell_call *call, void *all, const struct due_hold *in,
		    struct due_hold_report *out)
{
	struct core_servers servers;
	struct peers peers = { 0 };
	struct job *job = NULL;
	bool is_shared = false;
	int err;

	if (is_peer(call))
		return peer_set_hold(call, all, in);
	err = owner_check(call) ?: job_pick(call, all, in->part, &job);
	if (err)
		return err;
	err = job_is_shared(call, job, &is_shared) ?: servers_get(call, &servers);
	if (err)
		return err;
	err = peers_find(call, all, in, &peers);
	if (err)
		return err;
	if (servers.n_nodes && !is_shared)
		err = mesh_hold_write(call, job, in->is_held) ?: key_follow(call, job, false);
	else
		err = hold_write(call, job, in->is_held);
	if (!err && !is_shared)
		return peers_tell(call, job, peers, &servers, in);
	for (size_t i = 0; !err && in->is_held && i < peers.n; i++)
		if (!peers.items[i].has_answered)
			err = cell_append(call, out->n_unasked, out->unasked,
					  peers.items[i].node);
	return err;
}

int holds_serve(struct cell_call *call, struct jobs *all)
{
	static const struct due_control_handlers handlers = { .get_hold = get_hold,
							      .set_hold = set_hold };

	return cell_serve(call, &due_control_service, &handlers, all);
}
