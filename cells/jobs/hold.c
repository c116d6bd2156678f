/*
 * The hold of a job, as proto/due.proto. It is a row beside the job's runs, so the nodes that
 * share those share the hold. Each other node gets a row of its own.
 * A key in consensus keeps it for a server that gets the job while those nodes are down.
 */
#include "jobs.h"

#include "core.cell.h"
#include "due.cell.h"
#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

#define ASK_MS 5000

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
	err = due_control_get_hold(cell_within_ms(peer->call, ASK_MS), hold, &theirs);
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

/* For nodes that have their own runs. One that fails keeps no other from being told. */
static int peers_tell(struct cell_call *call, struct peers peers, const struct due_hold *hold)
{
	const char *missed = NULL;

	for (size_t i = 0; i < peers.n; i++) {
		const struct peer *peer = &peers.items[i];
		struct due_hold_report report;

		if (peer->has_answered && peer->is_held == hold->is_held)
			continue;
		if (!peer->has_answered ||
		    due_control_set_hold(cell_within_ms(peer->call, ASK_MS), hold, &report) <
			    0)
			missed = peer->node;
	}
	if (!missed)
		return 0;
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"it is done here, but %s has its own runs; run `cell jobs %s %s` there",
		missed, hold->is_held ? "hold" : "release", hold->part);
}

static bool is_server(const struct job *job, const struct core_servers *servers)
{
	return strings_have(servers->nodes, servers->n_nodes, job->queue->all->node);
}

static int hold_publish(struct cell_call *call, const struct job *job, bool is_held)
{
	struct core_servers servers;
	const int err = core_get_servers(call, &servers);

	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	return is_server(job, &servers) ? mesh_hold_write(call, job, is_held) : 0;
}

int hold_inherit(struct cell_call *call, struct job *job)
{
	const struct due_hold question = { .part = job->name };
	struct core_servers servers;
	bool has_answer = false, has_silent = false, is_held = false;
	int err = core_get_servers(call, &servers);

	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		struct peer peer = { .node = servers.nodes[i] };

		if (strcmp(peer.node, job->queue->all->node) == 0 ||
		    peer_ask(call, &peer, &question) < 0)
			continue;
		if (peer.is_held)
			return hold_write(call, job, true);
		has_answer |= peer.has_answered;
		has_silent |= !peer.has_answered;
	}
	if (!has_answer && has_silent && is_server(job, &servers))
		err = mesh_hold_read(call, job, &is_held);
	if (err || !is_held)
		return err;
	return hold_write(call, job, true);
}

int hold_inherit_local(struct cell_call *call, struct job *job)
{
	const struct queue *queue = job->queue;
	bool is_shared = true;
	int err = 0;

	/* The cell's own queue has the schedules, which ask when they get their alarm. */
	if (*queue->program && queue->all->has_gateway)
		err = tables_are_shared(call, queue->database, queue->tables.runs->store,
					&is_shared);
	if (!err && !is_shared)
		err = hold_inherit(call, job);
	if (!err)
		job->is_new = false;
	return err;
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

/* Only a server may speak for this node's owner. */
static int peer_set_hold(struct cell_call *call, struct jobs *all, const struct due_hold *in)
{
	struct core_servers servers;
	struct job *job = NULL;
	const int err = core_get_servers(call, &servers);

	if (err)
		return err;
	if (!strings_have(servers.nodes, servers.n_nodes, cell_call_peer(call)->node))
		return owner_check(call);
	return job_pick(call, all, in->part, &job) ?: hold_write(call, job, in->is_held);
}

static int set_hold(struct cell_call *call, void *all, const struct due_hold *in,
		    struct due_hold_report *out)
{
	struct peers peers = { 0 };
	struct job *job = NULL;
	bool is_shared = false;
	int err;

	if (is_peer(call))
		return peer_set_hold(call, all, in);
	err = owner_check(call) ?: job_pick(call, all, in->part, &job);
	if (!err && *job->queue->program)
		err = tables_are_shared(call, job->queue->database,
					job->queue->tables.runs->store, &is_shared);
	if (err)
		return err;
	err = peers_find(call, all, in, &peers) ?: hold_write(call, job, in->is_held);
	if (!err && !is_shared) {
		err = hold_publish(call, job, in->is_held);
		return peers_tell(call, peers, in) ?: err;
	}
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
