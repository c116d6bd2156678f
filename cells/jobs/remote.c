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

/* The notes of the other nodes, by node. A call that one of them has passed on gets none. */
static int others_read(struct cell_call *call, const struct job *job, bool may_be_stale,
		       struct notes *out)
{
	if (!job->queue->all->has_cluster || !job_has_notes(job))
		return 0;
	if (!cell_call_peer(call)->is_owner || facts_caller_is(call, JOBS_CELL))
		return 0;
	return notes_read_others(call, job, may_be_stale, out);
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

/* A node with so many notes has more runs. If it does not answer, the list would be short. */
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
	for (size_t i = 0; !err && i < list.n_runs; i++)
		err = run_add(call, list.runs[i], limit, out);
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
	struct notes notes = { 0 };
	const char *asked = "";
	int err = others_read(call, job, true, &notes);

	for (size_t i = 0; !err && !out->more && i < notes.n; i++) {
		const struct note *note = &notes.items[i];
		const struct jobs_run run = { .id = note->id,
					      .state = note->state,
					      .attempts = note->attempts,
					      .ended_us = note->ended,
					      .error = note->error,
					      .node = note->node };

		if (note->state != state || strcmp(note->node, asked) == 0)
			continue;
		if (note->is_orphan || notes_count(notes, note->node, state) < NOTES_MAX) {
			err = run_add(call, run, limit, out);
			continue;
		}
		asked = note->node;
		err = node_list(call, job, asked, state, limit, out);
	}
	return err;
}

static int refusal_explain(struct cell_call *call, int err, const char *node)
{
	if (!err || err == CELL_FAILED_PRECONDITION)
		return err;
	return cell_wrap(
		cell_error_slot(call), CELL_UNAVAILABLE,
		"%s has runs of it; run the command there, or remove that node if it "
		"is gone",
		node);
}

static int holder_find(struct cell_call *call, const struct job *job, const char *id,
		       const char **ret_node)
{
	const struct cell_error missing = *cell_error(call);
	struct notes notes = { 0 };
	const int err = others_read(call, job, false, &notes);

	if (err)
		return err;
	for (size_t i = 0; i < notes.n; i++) {
		const struct note *note = &notes.items[i];

		if (strcmp(note->id, id) != 0)
			continue;
		if (note->is_orphan)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s had that run, and is not restored; retry or cancel the run once health reports it",
				note->node);
		*ret_node = note->node;
		return 0;
	}
	*cell_error_slot(call) = missing;
	return CELL_NOT_FOUND;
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
	struct notes notes = { 0 };
	const char *asked = "";

	if (others_read(call, job, false, &notes) < 0)
		failure = *cell_error(call);
	for (size_t i = 0; i < notes.n; i++) {
		const struct note *note = &notes.items[i];

		if (note->state < first || note->state > last ||
		    strcmp(note->node, asked) == 0)
			continue;
		asked = note->node;
		if (node_change(call, asked, change, in, out) < 0)
			failure = *cell_error(call);
	}
	if (!failure.code)
		return 0;
	return cell_refuse(call, failure.code, "%" PRIu64 " done, but %s", out->runs,
			   failure.text);
}
