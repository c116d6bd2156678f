/* The methods of proto/jobs.proto that start, retry, cancel and signal runs. */
#include "input_plan.h"
#include "notes.h"
#include "remote.h"
#include "replayed.h"
#include "rpc.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <cell/personal.h>

#define CHANGE_BATCH 256

/* Only the program can make the id from a request. A random one would pass `unique` by. */
static int random_id_check(struct cell_call *call, const struct job *job)
{
	const struct declared_job *it = job_declared(job);

	if (it && *it->unique)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"%s has unique = \"%s\"; give the run such an id with --id",
			job->name, it->unique);
	return 0;
}

/* This cell has no keys, so the caller must have sealed the personal members. */
static int input_check(struct cell_call *call, const struct job *job, const struct run *run)
{
	struct cell_bytes input = run_input(run), rest;
	const struct cell_personal_plan *plan;
	struct jobs_details types = { 0 };
	int err;

	types_fill(job, &types);
	(void)cell_personal_members_take(&input);
	rest = input;
	err = input_plan(call, &types, &plan)
		      ?: cell_personal_seal_message(call, plan, CELL_PERSONAL_OMIT, &rest);
	if (err || rest.len == input.len)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "the request of %s must be sealed; use `cell jobs run`",
			   job->name);
}

int rpc_start(struct cell_call *call, void *self, const struct jobs_order *in,
	      struct jobs_run *out)
{
	struct run run = { .id = *in->id ? in->id : NULL,
			   .n_input = in->n_input,
			   .input = in->input };
	struct job *job = NULL;
	struct tables tables;
	int err;

	if (in->delay_us > RUN_DELAY_MAX_US)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a delay has up to 100 years");
	err = job_find_live(call, self, in->job, &job);
	/* The old version may still start a run, which then follows the others. */
	if (err == CELL_FAILED_PRECONDITION && job && job_heir(job))
		err = 0;
	if (!err && !run.id)
		err = random_id_check(call, job);
	if (!err)
		err = input_check(call, job, &run);
	if (err)
		return err;
	run.job = job->stored;
	run.due = cell_time_now() + (int64_t)in->delay_us;
	tables = job_tables(job);
	err = cell_jobs_run_add(call, &tables, &run,
				job->policy.kind == KIND_TASK || job_heir(job));
	if (!err)
		err = note_announce(call, job, &run);
	if (!err)
		*out = run_describe(call, job, &run);
	return err;
}

struct changing {
	struct job *job;
	const struct jobs_query *query;
	int (*change)(struct cell_call *, const struct changing *, const char *id);
	remote_change_fn *remote;
	uint64_t n;
	struct step_names *repeats; /* of a retry */
};

/* Change the runs of BATCH in the call's transaction. *RET_N says how many it has changed. */
static int batch_change(struct cell_call *call, const struct changing *changing,
			struct runs batch, uint64_t *ret_n)
{
	*ret_n = 0;
	for (size_t i = 0; i < batch.n; i++) {
		int err = changing->change(call, changing, batch.items[i].id);

		/* It has gone on meanwhile. */
		if (err == CELL_FAILED_PRECONDITION || err == CELL_NOT_FOUND)
			continue;
		if (err)
			return err;
		++*ret_n;
	}
	return 0;
}

/* Change each run in these states once. The ids come first, as runs go on meanwhile. */
static int change_all(struct cell_call *call, struct changing *changing, uint32_t first,
		      uint32_t last)
{
	struct runs runs = { 0 };
	int err = runs_collect(call, runs_scan_states(call, changing->job, first, last),
			       READ_HEADS, &runs);
	const struct cell_arena_mark mark = cell_mark(call);

	for (size_t i = 0; !err && i < runs.n; i += CHANGE_BATCH) {
		struct runs batch = { .items = runs.items + i, .n = runs.n - i };
		struct cell_atomic atomic = cell_atomic_begin(call);
		uint64_t n_changed;

		if (batch.n > CHANGE_BATCH)
			batch.n = CHANGE_BATCH;
		do
			err = batch_change(call, changing, batch, &n_changed);
		while (cell_atomic_again(&atomic, &err));
		changing->n += n_changed;
		cell_rewind(call, mark);
	}
	return err;
}

/* Without an id or a state, it changes the runs in the states from FIRST to LAST. */
static int change(struct cell_call *call, struct changing *changing, uint32_t first,
		  uint32_t last, struct jobs_changed *out)
{
	const struct jobs_query *in = changing->query;

	if (cell_call_peer(call)->is_owner && notes_adopt(call, changing->job) < 0)
		return cell_error(call)->code;
	if (*in->id) {
		const int err = changing->change(call, changing, in->id);

		if (err == CELL_NOT_FOUND)
			return remote_change_one(call, changing->job, changing->remote, in,
						 out);
		out->runs = 1;
		return err;
	}
	if (in->state)
		first = last = in->state;
	if (change_all(call, changing, first, last) < 0)
		return cell_error(call)->code;
	out->runs = changing->n;
	return remote_change_all(call, changing->job, changing->remote, in, first, last, out);
}

static int retry_one(struct cell_call *call, const struct changing *changing, const char *id)
{
	return runs_retry(call, changing->job, id, changing->query->force, changing->repeats);
}

int rpc_retry(struct cell_call *call, void *self, const struct jobs_query *in,
	      struct jobs_changed *out)
{
	struct changing changing = { .query = in, .change = retry_one, .remote = jobs_retry };
	int err = job_find_live(call, self, in->job, &changing.job);
	struct cell_call *there;
	uint32_t state;

	if (err == CELL_NOT_FOUND)
		return remote_job_find(call, in, &there) ?: jobs_retry(there, in, out);
	if (err)
		return err;
	changing.repeats = cell_arena_calloc(cell_arena(call), 1, sizeof *changing.repeats);
	if (!changing.repeats)
		return no_memory(cell_error_slot(call), "a text");
	out->repeats = changing.repeats->text;
	state = in->state ?: policy_stuck_state(&changing.job->policy);
	if (!in->force && replayed_check(call, changing.job, in->id, state) < 0)
		return cell_error(call)->code;
	return change(call, &changing, state, state, out);
}

static int cancel_one(struct cell_call *call, const struct changing *changing, const char *id)
{
	const struct job *job = changing->job;
	const struct tables tables = job_tables(job);
	const bool has_undo = job->policy.kind == KIND_WORKFLOW && !changing->query->force;
	int err = 0;

	if (!*changing->query->id && changing->query->state == JOBS_STATE_CANCELLED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "it is cancelled already");
	/* The command tells the caller who has named the run. */
	if (*changing->query->id)
		err = cut_dismiss(call, job, id)
			      ?: cell_jobs_run_dismiss(call, &tables, job->stored, id);
	if (err == CUT_DISMISSED)
		return 0;
	if (!err && job->policy.kind == KIND_WORKFLOW && !has_undo)
		err = cut_abandon(call, job, id);
	return err ?: cell_jobs_run_cancel(call, &tables, job->stored, id, has_undo);
}

int rpc_cancel(struct cell_call *call, void *self, const struct jobs_query *in,
	       struct jobs_changed *out)
{
	struct changing changing = { .query = in,
				     .change = cancel_one,
				     .remote = jobs_cancel };
	int err = job_find(call, self, in->job, !*in->id, &changing.job);
	struct cell_call *there;

	if (err == CELL_NOT_FOUND)
		return remote_job_find(call, in, &there) ?: jobs_cancel(there, in, out);
	if (err)
		return err;
	/* Its undos may take back a workflow that was done. */
	if (!in->force && changing.job->policy.kind == KIND_WORKFLOW)
		err = replayed_check(call, changing.job, in->id,
				     in->state ?: JOBS_STATE_PAUSED);
	if (err)
		return err;
	return change(call, &changing, JOBS_STATE_WAITING, JOBS_STATE_PAUSED, out);
}

/* This cell has no keys, so the caller must have sealed a personal text. */
static int signal_check(struct cell_call *call, const struct job *job,
			const struct jobs_sending *in)
{
	const struct cell_bytes sealed = { .at = in->sealed, .len = in->n_sealed };
	const struct cell_personal_plan *plan;
	struct jobs_details types = { 0 };
	const char *subject = NULL;
	struct run run;
	int err;

	if (sealed.len && !cell_personal_peek(sealed, &(struct cell_personal_label){ 0 }))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "`sealed` is no envelope");
	types_fill(job, &types);
	err = input_plan(call, &types, &plan);
	if (err || !plan || !*in->text)
		return err;
	err = job_run_get(call, job, in->id, &run)
		      ?: cell_personal_subject_of(call, plan, run_input(&run), &subject);
	if (err || !subject)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "the text must be sealed for %s; use `cell jobs signal`", subject);
}

int rpc_signal(struct cell_call *call, void *self, const struct jobs_sending *in)
{
	struct jobs_sending signal = *in;
	struct job *job = NULL;
	struct tables tables;
	int err = job_find_live(call, self, in->job, &job);

	if (err)
		return err;
	if (job->policy.kind != KIND_WORKFLOW)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s is no workflow, so it takes no signal", job->name);
	signal.name =
		cell_arena_strdup(cell_arena(call), name_first(renames_of(self, job->program),
							       NAME_OF_SIGNAL, in->name));
	if (!signal.name)
		return no_memory(cell_error_slot(call), "a signal");
	tables = job_tables(job);
	return signal_check(call, job, in)
		       ?: cell_jobs_run_signal(call, &tables, job->stored, NULL, &signal);
}
