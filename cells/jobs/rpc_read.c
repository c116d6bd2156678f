/* The methods of proto/jobs.proto that list, show and wait. */
#include "remote.h"
#include "rpc.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/text.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MAX     10000

/* The members of INFO that come from JOB's rows. */
static int info_read(struct cell_call *call, struct job *job, struct jobs_job_info *info)
{
	uint64_t *const counts[] = {
		[JOBS_STATE_RUNNING] = &info->running,
		[JOBS_STATE_PAUSED] = &info->paused,
		[JOBS_STATE_DONE] = &info->done,
		[JOBS_STATE_FAILED] = &info->failed,
		[JOBS_STATE_CANCELLED] = &info->cancelled,
	};
	struct runs first;
	uint64_t n_unfinished;
	int err = runs_count_unfinished(call, job, &n_unfinished);

	if (err)
		return err;
	for (uint32_t state = JOBS_STATE_RUNNING; state <= JOBS_STATE_CANCELLED; state++) {
		err = runs_count(call, job, state, counts[state]);
		if (err)
			return err;
	}
	/* A run that changes its state between two counts must still be in one of them. */
	if (n_unfinished > info->running + info->paused)
		info->waiting = n_unfinished - info->running - info->paused;
	if (info->waiting) {
		err = runs_read(call, job, JOBS_STATE_WAITING, 1, READ_HEADS, &first);
		if (err)
			return err;
		if (first.n && first.items->due < cell_time_now())
			info->late_us = (uint64_t)(cell_time_now() - first.items->due);
	}
	if (policy_is_schedule(&job->policy)) {
		err = runs_read(call, job, RUN_ALARM, 1, READ_HEADS, &first);
		if (err)
			return err;
		if (first.n)
			info->next_us = first.items->due;
	}
	return 0;
}

static int info_fill(struct cell_call *call, struct job *job, struct jobs_job_info *info)
{
	static const char *const kinds[] = {
		[KIND_GONE] = "gone",   [KIND_TASK] = "task", [KIND_WORKFLOW] = "workflow",
		[KIND_EVERY] = "every", [KIND_CRON] = "cron",
	};
	struct cell_error why;
	const char *trouble;
	int err;

	*info = (struct jobs_job_info){
		.job = job->name,
		.kind = kinds[job->policy.kind],
		.schedule = cell_arena_strdup(cell_arena(call), job->policy.schedule),
		.attempts = job->n_attempts,
		.failures = job->n_failures,
		.is_held = job->is_held,
	};
	err = info_read(call, job, info);
	trouble = err ? cell_error(call)->text : job_trouble(job, &why);
	info->trouble = cell_arena_strdup(cell_arena(call), trouble ?: "");
	return err;
}

static bool has_runs(const struct jobs_job_info *info)
{
	return info->waiting || info->running || info->paused || info->done || info->failed ||
	       info->cancelled;
}

/* WANTED is a job, a program, or "" for all. */
static bool is_listed(struct cell_call *call, const struct jobs *all, const struct job *job,
		      const char *wanted)
{
	if (*wanted && !programs_are_same(all, wanted, job->program) &&
	    !job_has_name(job, wanted))
		return false;
	if (job->queue->is_open && caller_is_cell(call, all, "telemetry"))
		return true;
	return caller_may_use(call, all, job);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct jobs_job_info *)a)->job,
		      ((const struct jobs_job_info *)b)->job);
}

/* A database that is away spoils only the rows of its own jobs. */
int rpc_list(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_job_list *out)
{
	struct jobs *all = self;
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			struct jobs_job_info info;
			int err;

			if (!is_listed(call, all, job, in->job))
				continue;
			err = info_fill(call, job, &info);
			if (!err && job->policy.kind == KIND_GONE && !has_runs(&info) &&
			    !info.is_held)
				continue;
			err = cell_append(call, out->n_jobs, out->jobs, info);
			if (err)
				return err;
		}
	if (out->n_jobs)
		qsort((void *)(uintptr_t)out->jobs, out->n_jobs, sizeof *out->jobs, by_name);
	return 0;
}

static const char *status_name(uint32_t status)
{
	return status ? cell_status_name(cell_status_from_wire(status)) : "";
}

/* The present name of the signal whose rows have NAME. It lives in CALL. */
static const char *signal_name(struct cell_call *call, const struct job *job,
			       const char *name)
{
	const struct jobs_names names = renames_of(job->queue->all, job->program);

	return cell_arena_strdup(cell_arena(call), name_present(names, NAME_OF_SIGNAL, name))
		       ?: name;
}

static const char *wait_describe(struct cell_call *call, const struct job *job,
				 const struct run *run)
{
	const char *signal = text_after(run->waits_for, RUN_AWAITS);

	if (!signal)
		return run->waits_for;
	return cell_arena_printf(cell_arena(call), RUN_AWAITS "%s",
				 signal_name(call, job, signal))
		       ?: run->waits_for;
}

struct jobs_run run_describe(struct cell_call *call, const struct job *job,
			     const struct run *run)
{
	const bool waits = run->state == JOBS_STATE_WAITING;

	return (struct jobs_run){
		.id = run->id,
		.state = run->state,
		.created_us = run->created,
		.due_us = waits && run->due != RUN_NEVER ? run->due : 0,
		.ended_us = run_has_ended(run) ? run_ended_at(run) : 0,
		.is_cancel_late = run_is_cancel_late(run),
		.has_dropped_step = run_has_dropped_step(run),
		.is_cancel_pending = run->is_cancelled && !run_has_ended(run),
		.attempts = run->attempts,
		.waits_for = waits ? wait_describe(call, job, run) : "",
		.status = status_name(run->status),
		.error = run->error,
		.node = run->node,
	};
}

static int debts_fill(struct cell_call *call, const struct job *job, const struct run *run,
		      struct jobs_run *out)
{
	if (run->state != JOBS_STATE_PAUSED && !out->has_dropped_step && !out->is_cancel_late)
		return 0;
	return cut_describe(call, job, run, &out->owes);
}

/* Add JOB's runs in STATE, until OUT has LIMIT runs. */
static int runs_list(struct cell_call *call, const struct job *job, enum jobs_state state,
		     size_t limit, struct jobs_run_list *out)
{
	const enum reading how = state >= JOBS_STATE_PAUSED ? READ_BACKWARDS : READ_HEADS;
	const size_t room = limit - out->n_runs;
	struct runs runs;
	int err = runs_read(call, job, state, room + 1, how, &runs);

	if (err)
		return err;
	out->more = runs.n > room;
	for (size_t i = 0; i < runs.n && i < room; i++) {
		struct jobs_run run = run_describe(call, job, &runs.items[i]);

		err = debts_fill(call, job, &runs.items[i], &run)
			      ?: cell_append(call, out->n_runs, out->runs, run);
		if (err)
			return err;
	}
	return 0;
}

int rpc_list_runs(struct cell_call *call, void *self, const struct jobs_query *in,
		  struct jobs_run_list *out)
{
	/* What needs a person comes first, and the long list of sleepers after what runs. */
	static const enum jobs_state order[] = { JOBS_STATE_PAUSED,  JOBS_STATE_FAILED,
						 JOBS_STATE_RUNNING, JOBS_STATE_WAITING,
						 JOBS_STATE_DONE,    JOBS_STATE_CANCELLED };
	size_t limit = in->limit ?: LIMIT_DEFAULT;
	struct job *job = NULL;
	int err = job_find(call, self, in->job, false, &job);
	struct cell_call *there;

	if (err == CELL_NOT_FOUND)
		return remote_job_find(call, in, &there) ?: jobs_list_runs(there, in, out);
	if (limit > LIMIT_MAX)
		limit = LIMIT_MAX;
	for (size_t i = 0; !err && !out->more && i < sizeof order / sizeof *order; i++) {
		if (in->state && in->state != order[i])
			continue;
		err = runs_list(call, job, order[i], limit, out);
		if (!err && (in->state || order[i] == JOBS_STATE_FAILED))
			err = remote_list(call, job, order[i], limit, out);
	}
	return err;
}

static int details_fill(struct cell_call *call, const struct job *job, const struct run *run,
			struct jobs_details *out)
{
	struct jobs_run described = run_describe(call, job, run);
	struct step_names repeats = { 0 };
	int err = run_find_repeats(call, job, run, &repeats);

	if (err)
		return err;
	/* Unlike a list, this also has the debts that have left health. */
	if (run->state == JOBS_STATE_CANCELLED && job->policy.kind == KIND_WORKFLOW)
		err = cut_describe(call, job, run, &described.owes);
	else
		err = debts_fill(call, job, run, &described);
	if (err)
		return err;
	described.repeats = cell_arena_strdup(cell_arena(call), repeats.text);
	*out = (struct jobs_details){
		.run = arena_copy(cell_arena(call), &described, sizeof described),
		.n_input = run->n_input,
		.input = run->input,
		.n_output = run->n_output,
		.output = run->output,
		.status = run->status,
	};
	if (!out->run || !described.repeats)
		return no_memory(cell_error_slot(call), "a run");
	return 0;
}

void types_fill(const struct job *job, struct jobs_details *out)
{
	const struct declared_job *it = job_declared(job);

	if (!it)
		return;
	out->program = job->program;
	out->input_type = it->input_type;
	out->output_type = it->output_type;
	out->schema = it->schema.at;
	out->n_schema = part_len(&it->schema);
}

static int by_time(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	return (x->at > y->at) - (x->at < y->at);
}

static struct jobs_step step_describe(const struct step *step)
{
	static const char *const kinds[] = {
		[0] = "?",
		[STEP_CALL] = "step",
		[STEP_SLEEP] = "sleep",
		[STEP_AWAIT] = "await",
		[STEP_SIGNAL] = "signal",
		[STEP_FAILURE] = "failure",
		[STEP_UNDO] = "undo",
	};

	return (struct jobs_step){
		.kind = kinds[step->kind <= STEP_UNDO ? step->kind : 0],
		.name = step->name,
		.count = step->count,
		.at_us = step->at,
		.status = status_name(step->status),
		.text = step->kind == STEP_SIGNAL && step->n_output ? "(secret)" : step->text,
	};
}

static int steps_fill(struct cell_call *call, const struct job *job, const char *key,
		      struct jobs_details *out)
{
	struct step *steps = NULL;
	size_t n = 0;
	int err = cell_jobs_steps_load(call, &job->queue->tables, key, &steps, &n);

	if (n)
		qsort(steps, n, sizeof *steps, by_time);
	for (size_t i = 0; !err && i < n; i++) {
		if (steps[i].kind == STEP_AWAIT || steps[i].kind == STEP_SIGNAL)
			steps[i].name = signal_name(call, job, steps[i].name);
		if (steps[i].kind <= STEP_UNDO)
			err = cell_append(call, out->n_steps, out->steps,
					  step_describe(&steps[i]));
	}
	return err;
}

int rpc_show(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_details *out)
{
	struct job *job = NULL;
	struct run run;
	int err = job_find(call, self, in->job, false, &job);
	struct cell_call *there;

	if (err == CELL_NOT_FOUND && *in->id)
		return remote_job_find(call, in, &there) ?: jobs_show(there, in, out);
	if (err)
		return err;
	if (*in->id) {
		err = job_run_get(call, job, in->id, &run);
		if (err == CELL_NOT_FOUND)
			return remote_show(call, job, in, out);
		if (err)
			return err;
		err = details_fill(call, job, &run, out);
		if (err)
			return err;
		err = steps_fill(call, job, run.key, out);
		if (err)
			return err;
	}
	types_fill(job, out);
	return 0;
}

/* Read WAITER's run, once it has ended or is in STATE. */
static int run_await(struct cell_call *call, const struct job *job, struct waiter *waiter,
		     uint32_t state, struct run *ret_run)
{
	/* Only the watch causes a later read. */
	for (struct cell_call *reading = call;; reading = causal_call(call)) {
		int err = job_run_get(reading, job, waiter->id, ret_run);

		if (err)
			return err;
		if (run_has_ended(ret_run) || ret_run->state == state)
			return 0;
		cell_idle_begin(call);
		err = cell_event_wait(call, &waiter->event);
		cell_idle_end(call);
		if (err)
			return err;
	}
}

int rpc_wait(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_details *out)
{
	struct waiter waiter = { .id = in->id };
	struct job *job = NULL;
	struct run run;
	int err = job_find(call, self, in->job, false, &job);

	if (err)
		return err;
	list_append(&job->waiters, &waiter.node);
	err = run_await(call, job, &waiter, in->state, &run);
	list_unlink(&waiter.node);
	if (err == CELL_CANCELLED)
		return cell_refuse(call, CELL_UNAVAILABLE, "the cell jobs stops");
	if (err)
		return err;
	return details_fill(call, job, &run, out);
}
