/* The methods of proto/jobs.proto, proto/deliver.proto and proto/ops_release.proto. */
#include "input_plan.h"
#include "jobs.h"
#include "notes.h"
#include "remote.h"
#include "replayed.h"
#include "stand_in.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <cell/personal.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MAX     10000
#define CHANGE_BATCH  256

/* ---- who asks, and about what ---- */

static bool is_local_cell(struct cell_call *call, const struct jobs *all)
{
	const struct cell_peer *peer = cell_call_peer(call);

	/* An outside program chooses its own name. */
	return !peer->is_outside && strcmp(peer->node, all->node) == 0;
}

static bool is_cell(struct cell_call *call, const struct jobs *all, const char *name)
{
	return is_local_cell(call, all) && strcmp(cell_call_peer(call)->cell, name) == 0;
}

static bool may_use(struct cell_call *call, const struct jobs *all, const struct job *job)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (!job->queue->is_open)
		return false;
	if (job_has_notes(job) && caller_is_server(call))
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

static int job_find(struct cell_call *call, struct jobs *all, const char *name,
		    bool wants_left, struct job **ret_job)
{
	struct guess guess = { .word = name };
	struct job *job, *found = NULL;
	const char *whole = NULL; /* NAME lacks its program */
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			if (!may_use(call, all, job))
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

static int job_find_live(struct cell_call *call, struct jobs *all, const char *name,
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

/* ---- reading ---- */

/* The members of INFO that come from JOB's rows. */
static int info_read(struct cell_call *call, struct job *job, struct jobs_job_info *info)
{
	uint64_t *const counts[] = {
		[JOBS_STATE_WAITING] = &info->waiting,
		[JOBS_STATE_RUNNING] = &info->running,
		[JOBS_STATE_PAUSED] = &info->paused,
		[JOBS_STATE_DONE] = &info->done,
		[JOBS_STATE_FAILED] = &info->failed,
		[JOBS_STATE_CANCELLED] = &info->cancelled,
	};
	struct runs first;
	int err = queue_tables(job->queue, call);

	if (err)
		return err;
	for (uint32_t state = JOBS_STATE_WAITING; state <= JOBS_STATE_CANCELLED; state++) {
		err = runs_count(call, job, state, counts[state]);
		if (err)
			return err;
	}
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
	if (job->queue->is_open && is_cell(call, all, "telemetry"))
		return true;
	return may_use(call, all, job);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct jobs_job_info *)a)->job,
		      ((const struct jobs_job_info *)b)->job);
}

/* A database that is away spoils only the rows of its own jobs. */
static int list(struct cell_call *call, void *self, const struct jobs_query *in,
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

static struct jobs_run run_describe(struct cell_call *call, const struct job *job,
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

static int list_runs(struct cell_call *call, void *self, const struct jobs_query *in,
		     struct jobs_run_list *out)
{
	/* What needs a person comes first, and the long list of sleepers after what runs. */
	static const enum jobs_state order[] = { JOBS_STATE_PAUSED,  JOBS_STATE_FAILED,
						 JOBS_STATE_RUNNING, JOBS_STATE_WAITING,
						 JOBS_STATE_DONE,    JOBS_STATE_CANCELLED };
	size_t limit = in->limit ?: LIMIT_DEFAULT;
	struct job *job = NULL;
	int err = job_find(call, self, in->job, false, &job);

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
	const int err = debts_fill(call, job, run, &described);

	if (err)
		return err;
	*out = (struct jobs_details){
		.run = arena_copy(cell_arena(call), &described, sizeof described),
		.n_input = run->n_input,
		.input = run->input,
		.n_output = run->n_output,
		.output = run->output,
		.status = run->status,
	};
	if (!out->run)
		return no_memory(cell_error_slot(call), "a run");
	return 0;
}

/* The reply is encoded before the program can register again. */
static void types_fill(const struct job *job, struct jobs_details *out)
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

static int show(struct cell_call *call, void *self, const struct jobs_query *in,
		struct jobs_details *out)
{
	struct job *job = NULL;
	struct run run;
	int err = job_find(call, self, in->job, false, &job);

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

static int wait_ended(struct cell_call *call, void *self, const struct jobs_query *in,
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

/* ---- changing ---- */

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

static int start(struct cell_call *call, void *self, const struct jobs_order *in,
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

/* Change each run in STATE once. The ids come first, as a change may keep the state. */
static int change_all(struct cell_call *call, struct changing *changing, uint32_t state)
{
	struct runs runs = { 0 };
	int err = runs_read(call, changing->job, state, 0, READ_HEADS, &runs);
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
	for (uint32_t state = first; state <= last; state++) {
		int err = change_all(call, changing, state);

		if (err)
			return err;
	}
	out->runs = changing->n;
	return remote_change_all(call, changing->job, changing->remote, in, first, last, out);
}

static int retry_one(struct cell_call *call, const struct changing *changing, const char *id)
{
	return runs_retry(call, changing->job, id, changing->query->force);
}

static int retry(struct cell_call *call, void *self, const struct jobs_query *in,
		 struct jobs_changed *out)
{
	struct changing changing = { .query = in, .change = retry_one, .remote = jobs_retry };
	int err = job_find_live(call, self, in->job, &changing.job);
	uint32_t state;

	if (err)
		return err;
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
	/* A forced cancel ends the run without a claim. */
	if (!err && job->policy.kind == KIND_WORKFLOW && !has_undo)
		err = cut_adopt(call, changing->job, id);
	return err ?: cell_jobs_run_cancel(call, &tables, job->stored, id, has_undo);
}

static int cancel(struct cell_call *call, void *self, const struct jobs_query *in,
		  struct jobs_changed *out)
{
	struct changing changing = { .query = in,
				     .change = cancel_one,
				     .remote = jobs_cancel };
	int err = job_find(call, self, in->job, !*in->id, &changing.job);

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

static int signal_send(struct cell_call *call, void *self, const struct jobs_sending *in)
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

/* ---- programs ---- */

static int place(struct cell_call *call, void *self, const struct jobs_placing *in)
{
	/* A program that only links the service, such as a test, uses Jobs.StandIn. */
	if (!is_local_cell(call, self))
		return 0;
	if (!is_cell(call, self, in->store))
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
	.list = list,
	.list_runs = list_runs,
	.show = show,
	.wait = wait_ended,
	.start = start,
	.retry = retry,
	.cancel = cancel,
	.signal = signal_send,
	.place = place,
	.list_renamed = list_renamed,
	.forget = forget,
	.stand_in = stand_in_serve,
	.report = stand_in_report,
};

const struct deliver_deliverer_handlers jobs_deliverer = { .register_ = on_register };
const struct ops_releases_handlers jobs_releases = { .match = on_release };
