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
	const struct jobs *all = job->queue->all;
	struct notes notes = { 0 };
	int err = 0;

	if (all->has_cluster && job_has_notes(job) && cell_call_peer(call)->is_owner &&
	    !facts_caller_is(call, JOBS_CELL))
		err = notes_read(call, job, may_be_stale, &notes);
	for (size_t i = 0; !err && i < notes.n; i++) {
		struct note note = notes.items[i];

		if (note.state == JOBS_STATE_DONE)
			note.state = JOBS_STATE_FAILED;
		if (strcmp(note.node, all->node) != 0)
			err = cell_append(call, out->n, out->items, note);
	}
	return err;
}

int remote_list(struct cell_call *call, const struct job *job, uint32_t state, size_t limit,
		struct jobs_run_list *out)
{
	struct notes notes = { 0 };
	int err = others_read(call, job, true, &notes);

	for (size_t i = 0; !err && !out->more && i < notes.n; i++) {
		const struct note *note = &notes.items[i];
		const struct jobs_run run = { .id = note->id,
					      .state = note->state,
					      .ended_us = note->ended,
					      .error = note->error,
					      .node = note->node };

		if (note->state != state)
			continue;
		out->more = out->n_runs == limit;
		if (!out->more)
			err = cell_append(call, out->n_runs, out->runs, run);
	}
	return err;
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
	for (size_t i = 0; i < notes.n; i++)
		if (strcmp(notes.items[i].id, id) == 0) {
			*ret_node = notes.items[i].node;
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
