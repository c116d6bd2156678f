/* Who may ask about which job, the methods for programs, and the tables of all methods. */
#include "rpc.h"

#include "notes.h"
#include "remote.h"
#include "stand_in.h"

#include <cell/extend.h>
#include <cell/internal/guess.h>
#include <cell/internal/table/engine.h>

/* ---- who asks, and about what ---- */

static bool is_local_cell(struct cell_call *call, const struct jobs *all)
{
	const struct cell_peer *peer = cell_call_peer(call);

	/* An outside program chooses its own name. */
	return !peer->is_outside && strcmp(peer->node, all->node) == 0;
}

bool caller_is_cell(struct cell_call *call, const struct jobs *all, const char *name)
{
	return is_local_cell(call, all) && strcmp(cell_call_peer(call)->cell, name) == 0;
}

bool caller_may_use(struct cell_call *call, const struct jobs *all, const struct job *job)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (!job->queue->is_open)
		return false;
	if (caller_is_server(call))
		return true;
	return peer->is_owner ||
	       (is_local_cell(call, all) && programs_are_same(all, peer->cell, job->program));
}

static bool has_stuck_runs(const struct job *job)
{
	return job->n_left || job->n_paused || job->given_up.n;
}

/*
 * A job that has changed its kind has left runs in another queue. Whether JOB fits better
 * than FOUND, which has the same name. WANTS_LEFT prefers the one with such runs.
 */
static bool fits_better(const struct job *job, const struct job *found, bool wants_left)
{
	if (job->policy.kind == KIND_GONE)
		return wants_left && has_stuck_runs(job);
	return !wants_left || !has_stuck_runs(found);
}

int job_find(struct cell_call *call, struct jobs *all, const char *name, bool wants_left,
	     struct job **ret_job)
{
	struct guess guess = { .word = name };
	struct job *job, *found = NULL;
	const char *whole = NULL; /* NAME lacks its program */
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			if (!caller_may_use(call, all, job))
				continue;
			guess_try(&guess, job->name);
			if (*job->method && strcmp(strchr(job->name, '/') + 1, name) == 0)
				whole = job->name;
			if (!job_has_name(job, name))
				continue;
			if (!found || fits_better(job, found, wants_left))
				found = job;
		}
	if (found) {
		*ret_job = found;
		return queue_tables(found->queue, call);
	}
	if (whole || guess.best)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no job '%.100s'; did you mean '%s'?", name,
				   whole ?: guess.best);
	return cell_refuse(call, CELL_NOT_FOUND,
			   "there is no job '%.100s'; `cell jobs list` shows those of the "
			   "programs that have started",
			   name);
}

int job_find_live(struct cell_call *call, struct jobs *all, const char *name,
		  struct job **ret_job)
{
	int err = job_find(call, all, name, false, ret_job);

	if (!err && job_heir(*ret_job))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has moved to another cell; see `cell jobs`", name);
	if (!err && (*ret_job)->policy.kind == KIND_GONE)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s is no job any more",
				   name);
	return err;
}

/* ---- programs ---- */

static int place(struct cell_call *call, void *self, const struct jobs_placing *in)
{
	/* A program that only links the service, such as a test, uses Jobs.StandIn. */
	if (!is_local_cell(call, self))
		return 0;
	if (!caller_is_cell(call, self, in->store))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"the cell %s has its tables in the store '%.63s'; jobs need a "
			"store with the cell's own name",
			cell_call_peer(call)->cell, in->store);
	if (!table_engine_of_cell(in->database))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "'%.63s' is no database",
				   in->database);
	return program_place(self, call, in);
}

/* The reply is encoded before the program's release can change. */
static int list_renamed(struct cell_call *, void *self, const struct jobs_query *in,
			struct jobs_names *out)
{
	*out = renames_of(self, in->job);
	return 0;
}

static int forget(struct cell_call *call, void *self, const struct jobs_query *in)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may do that");
	return program_forget(self, call, in->job);
}

static int on_register(struct cell_call *call, void *self, const struct ops_schema_report *in)
{
	if (!is_local_cell(call, self))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only a cell of this node registers jobs, and only its own");
	return program_register(self, call, cell_call_peer(call)->cell, in);
}

static int on_release(struct cell_call *call, void *self, const struct ops_release *in)
{
	struct jobs *all = self;

	return release_check(call, all->node, in) ?: program_match(all, call, in);
}

const struct jobs_handlers jobs_rpc = {
	.list = rpc_list,
	.list_runs = rpc_list_runs,
	.show = rpc_show,
	.wait = rpc_wait,
	.start = rpc_start,
	.retry = rpc_retry,
	.cancel = rpc_cancel,
	.signal = rpc_signal,
	.place = place,
	.list_renamed = list_renamed,
	.forget = forget,
	.stand_in = stand_in_serve,
	.report = stand_in_report,
};

const struct deliver_deliverer_handlers jobs_deliverer = { .register_ = on_register };
const struct ops_releases_handlers jobs_releases = { .match = on_release };
