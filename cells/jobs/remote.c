#include "remote.h"

#include "notes.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

bool caller_is_server(struct cell_call *call)
{
	const char *node = cell_call_peer(call)->node;
	struct core_servers servers;

	if (!facts_caller_is(call, JOBS_CELL) || foreign_has_prefix(node))
		return false;
	return core_get_servers(call, &servers) == 0 &&
	       strings_have(servers.nodes, servers.n_nodes, node);
}

/* A server without a note has no run that matters to health, so nobody waits long for it. */
#define UNNOTED_ASK_MS 2000

struct others {
	struct notes notes; /* by node */
	size_t n_servers;
	const char *const *servers;
};

/* A call that another node has passed on finds nothing. */
static int others_read(struct cell_call *call, const struct job *job, bool may_be_stale,
		       struct others *out)
{
	const struct jobs *all = job->queue->all;
	const struct member *member;
	int err = 0;

	if (!all->has_cluster || !job_has_notes(job))
		return 0;
	if (!cell_call_peer(call)->is_owner || facts_caller_is(call, JOBS_CELL))
		return 0;
	list_walk(member, &all->membership.members, struct member, node)
		if (!err && member->is_listed)
			err = cell_append(call, out->n_servers, out->servers,
					  (const char *)member->name);
	return err ?: notes_read_others(call, job, may_be_stale, &out->notes);
}

/* NULL without memory. */
static struct cell_call *call_to(struct cell_call *call, const char *node)
{
	const char *cell = cell_arena_printf(cell_arena(call), JOBS_CELL "@%s", node);

	if (cell)
		return cell_to(call, cell, 0);
	(void)no_memory(cell_error_slot(call), "a name");
	return NULL;
}

static int run_add(struct cell_call *call, struct jobs_run run, size_t limit,
		   struct jobs_run_list *out)
{
	out->more |= out->n_runs == limit;
	return out->more ? 0 : cell_append(call, out->n_runs, out->runs, run);
}

static int node_list(struct cell_call *call, const struct job *job, const char *node,
		     uint32_t state, size_t limit, struct jobs_run_list *out)
{
	const struct jobs_query query = { .job = job->name,
					  .state = state,
					  .limit = (uint32_t)limit };
	struct cell_call *there = call_to(call, node);
	struct jobs_run_list list = { 0 };
	int err = there ? jobs_list_runs(there, &query, &list) : cell_error(call)->code;

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "only %s knows all its runs", node);
	for (size_t i = 0; !err && i < list.n_runs; i++) {
		struct jobs_run run = list.runs[i];

		run.node = node;
		err = run_add(call, run, limit, out);
	}
	out->more |= list.more;
	return err;
}

static size_t notes_count(struct notes notes, const char *node, uint32_t state)
{
	size_t n = 0;

	for (size_t i = 0; i < notes.n; i++)
		n += notes.items[i].state == state && strcmp(notes.items[i].node, node) == 0;
	return n;
}

int remote_list(struct cell_call *call, const struct job *job, uint32_t state, size_t limit,
		struct jobs_run_list *out)
{
	struct others others = { 0 };
	const char *const *listed = NULL;
	size_t n_listed = 0;
	int err;

	if (state == JOBS_STATE_DONE || state == JOBS_STATE_CANCELLED)
		return 0;
	err = others_read(call, job, true, &others);
	for (size_t i = 0; !err && i < others.n_servers; i++)
		if (node_list(cell_within_ms(call, UNNOTED_ASK_MS), job, others.servers[i],
			      state, limit, out) == 0)
			err = cell_append(call, n_listed, listed, others.servers[i]);
	for (size_t i = 0; !err && !out->more && i < others.notes.n; i++) {
		const struct note *note = &others.notes.items[i];
		const struct jobs_run run = { .id = note->id,
					      .state = note->state,
					      .attempts = note->attempts,
					      .ended_us = note->ended,
					      .error = note->error,
					      .node = note->node };

		if (note->state != state || strings_have(listed, n_listed, note->node))
			continue;
		if (note->is_orphan ||
		    notes_count(others.notes, note->node, state) < NOTES_MAX) {
			err = run_add(call, run, limit, out);
			continue;
		}
		/* A node with so many notes has more runs. Without it, the list is short. */
		err = node_list(call, job, note->node, state, limit, out);
		if (!err)
			err = cell_append(call, n_listed, listed, note->node);
	}
	return err;
}

static int refusal_explain(struct cell_call *call, int err, const char *node)
{
	if (!err || err == CELL_FAILED_PRECONDITION)
		return err;
	return cell_wrap(
		cell_error_slot(call), CELL_UNAVAILABLE,
		"%s has runs of it, and may still obey; check there, or if it is gone, run: cell gateway trust remove %s",
		node, node);
}

/* For a run without a note. MISSING is the error if no server has it. */
static int server_find(struct cell_call *call, const struct job *job, struct others others,
		       const char *id, struct cell_error missing, const char **ret_node)
{
	const struct jobs_query query = { .job = job->name, .id = id };

	for (size_t i = 0; i < others.n_servers; i++) {
		const char *node = others.servers[i];
		struct cell_call *there = call_to(cell_within_ms(call, UNNOTED_ASK_MS), node);
		int err;

		if (!there)
			return cell_error(call)->code;
		err = jobs_show(there, &query, &(struct jobs_details){ 0 });
		if (!err) {
			*ret_node = node;
			return 0;
		}
		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
			(void)cell_fail(&missing, CELL_UNAVAILABLE,
					"%s may have the run '%s', but does not answer", node,
					id);
	}
	*cell_error_slot(call) = missing;
	return missing.code;
}

static int holder_find(struct cell_call *call, const struct job *job, const char *id,
		       const char **ret_node)
{
	const struct cell_error missing = *cell_error(call);
	struct others others = { 0 };
	const int err = others_read(call, job, false, &others);

	if (err)
		return err;
	for (size_t i = 0; i < others.notes.n; i++) {
		const struct note *note = &others.notes.items[i];

		if (strcmp(note->id, id) != 0)
			continue;
		if (note->is_orphan)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s had that run, and is not restored; you can only retry or cancel it, while health reports it",
				note->node);
		*ret_node = note->node;
		return 0;
	}
	return server_find(call, job, others, id, missing, ret_node);
}

int remote_show(struct cell_call *call, const struct job *job, const struct jobs_query *in,
		struct jobs_details *out)
{
	const char *node = NULL;
	const int err = holder_find(call, job, in->id, &node);
	struct cell_call *there = err ? NULL : call_to(call, node);

	if (!there)
		return cell_error(call)->code;
	return refusal_explain(call, jobs_show(there, in, out), node);
}

static int node_change(struct cell_call *call, const char *node, remote_change_fn *change,
		       const struct jobs_query *in, struct jobs_changed *out)
{
	struct cell_call *there = call_to(call, node);
	struct jobs_changed changed;
	int err;

	if (!there)
		return cell_error(call)->code;
	err = change(there, in, &changed);
	if (!err)
		out->runs += changed.runs;
	return refusal_explain(call, err, node);
}

int remote_change_one(struct cell_call *call, const struct job *job, remote_change_fn *change,
		      const struct jobs_query *in, struct jobs_changed *out)
{
	const char *node = NULL;

	return holder_find(call, job, in->id, &node)
		       ?: node_change(call, node, change, in, out);
}

int remote_change_all(struct cell_call *call, const struct job *job, remote_change_fn *change,
		      const struct jobs_query *in, uint32_t first, uint32_t last,
		      struct jobs_changed *out)
{
	struct cell_error failure = { 0 };
	struct others others = { 0 };
	const char *const *asked = NULL;
	size_t n_asked = 0;

	if (others_read(call, job, false, &others) < 0)
		failure = *cell_error(call);
	for (size_t i = 0; i < others.notes.n; i++) {
		const struct note *note = &others.notes.items[i];

		if (note->state < first || note->state > last ||
		    strings_have(asked, n_asked, note->node))
			continue;
		if (cell_append(call, n_asked, asked, note->node) < 0 ||
		    node_change(call, note->node, change, in, out) < 0)
			failure = *cell_error(call);
	}
	for (size_t i = 0; i < others.n_servers; i++)
		if (!strings_have(asked, n_asked, others.servers[i]))
			(void)node_change(cell_within_ms(call, UNNOTED_ASK_MS),
					  others.servers[i], change, in, out);
	if (!failure.code)
		return 0;
	return cell_refuse(call, failure.code, "%" PRIu64 " done, but %s", out->runs,
			   failure.text);
}

/* *RET_RUN is the run that IN names, or the first one that it selects; or NULL. */
static int sample_read(struct cell_call *there, const struct jobs_query *in,
		       const struct jobs_run **ret_run)
{
	const struct jobs_query query = { .job = in->job, .state = in->state, .limit = 1 };
	struct jobs_details details;
	struct jobs_run_list list;
	int err = jobs_list_runs(there, &query, &list);

	if (err)
		return err;
	*ret_run = list.n_runs ? list.runs : NULL;
	if (*in->id)
		*ret_run = jobs_show(there, in, &details) == 0 ? details.run : NULL;
	return 0;
}

int remote_job_find(struct cell_call *call, const struct jobs_query *in,
		    struct cell_call **ret_there)
{
	const struct cell_error missing = *cell_error(call);
	const struct jobs_run *found = NULL;
	struct core_servers servers = { 0 };
	const char *node = NULL;

	if (cell_call_peer(call)->is_owner && !facts_caller_is(call, JOBS_CELL) &&
	    core_get_servers(call, &servers) < 0)
		servers.n_nodes = 0;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		struct cell_call *there =
			call_to(cell_within_ms(call, UNNOTED_ASK_MS), servers.nodes[i]);
		const struct jobs_run *run = NULL;

		if (!there || sample_read(there, in, &run) < 0)
			continue;
		/* With local tables, each server has its own runs. */
		if (found && run && run->created_us != found->created_us)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"this node lacks %s, and %s and %s have different runs of it; type the same command on the one that you mean",
				in->job, node, servers.nodes[i]);
		if (!found) {
			node = servers.nodes[i];
			found = run;
		}
	}
	*cell_error_slot(call) = missing;
	*ret_there = node ? call_to(call, node) : NULL;
	return *ret_there ? 0 : missing.code;
}
