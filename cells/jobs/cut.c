/*
 * A program of an earlier release ignores RUN_NOTE_IN_STEP, and overwrites it with its
 * ending. So a row of the kind STEP_CUT keeps the place of the cut. Its `run` is "cut JOB",
 * which no program loads. `name` is the run's key, `text` its id, and `until` the number of
 * steps that it had passed. `has_undo` says that a newer program would finish the step.
 */
#include "cut.h"

#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <stdio.h>

/* How far a run has come. */
struct progress {
	int64_t n_passed;
	const struct step *last; /* or NULL */
	bool is_waiting, is_undoing;
};

/* The argument of a transaction. */
struct target {
	const struct job *job;
	const struct run *run;
	const struct step *cut;
	const char *id;
	bool was_dropped;
};

static int progress_read(struct cell_call *call, const struct job *job, const struct run *run,
			 struct progress *ret_progress)
{
	struct progress progress = { 0 };
	struct step *steps;
	size_t n;
	const int err = cell_jobs_steps_load(call, &job->queue->tables, run->key, &steps, &n);

	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		const struct step *it = &steps[i];

		progress.is_undoing |= it->kind == STEP_FAILURE;
		if (it->kind > STEP_AWAIT)
			continue;
		progress.is_waiting |= it->kind == STEP_AWAIT && it->until;
		progress.is_waiting |= it->kind == STEP_SLEEP && it->until > cell_time_now();
		progress.n_passed++;
		if (!progress.last || it->at >= progress.last->at)
			progress.last = it;
	}
	*ret_progress = progress;
	return 0;
}

/* The primary key of the cut of the run with KEY. */
static int cut_init(struct cell_call *call, const struct job *job, const char *key,
		    struct step *ret_cut)
{
	*ret_cut = (struct step){
		.run = cell_arena_printf(cell_arena(call), "cut %s", job->stored),
		.kind = STEP_CUT,
		.name = key,
		.count = 1,
		.shape = "",
	};
	return ret_cut->run ? 0 : no_memory(cell_error_slot(call), "a step");
}

static int cut_get(struct cell_call *call, const struct job *job, const struct run *run,
		   struct step *ret_cut)
{
	struct step key;

	return cut_init(call, job, run->key, &key)
		       ?: cell_table_get(call, job->queue->tables.steps, 0, &key, ret_cut);
}

static int store(struct cell_call *call, void *userdata)
{
	const struct target *target = userdata;
	const struct run *run = target->run;
	struct progress progress;
	struct step cut;
	int err = progress_read(call, target->job, run, &progress);

	if (err || progress.is_waiting || progress.is_undoing)
		return err;
	err = cut_init(call, target->job, run->key, &cut);
	if (err)
		return err;
	cut.text = run->id;
	cut.at = cell_time_now();
	cut.until = progress.n_passed;
	cut.has_undo = !run->is_cancelled || run_has_note(run, RUN_NOTE_IN_STEP);
	return cell_table_put(call, target->job->queue->tables.steps, &cut);
}

static int store_commit(struct cell_call *call, void *target)
{
	return cell_atomically(call, store, target);
}

int cut_store(struct cell_call *call, const struct job *job, const struct run *run)
{
	return cell_call_apart(call, store_commit,
			       &(struct target){ .job = job, .run = run });
}

/* The cut step has no row, so only the one before it has a name. */
static int dropped_store(struct cell_call *call, const struct job *job, struct run *run,
			 const struct step *last)
{
	run->error = "its first step was cut, and got no undo";
	if (last)
		run->error = cell_arena_printf(cell_arena(call),
					       "the step after '%s' was cut, and got no undo",
					       last->name);
	if (!run->error)
		return no_memory(cell_error_slot(call), "an error");
	run->due += RUN_LATE_CANCEL_US;
	return cell_table_put(call, job->queue->tables.runs, run);
}

/* Delete CUT once RUN has passed it or has ended. */
static int resolve(struct cell_call *call, const struct job *job, struct run *run,
		   const struct step *cut, bool is_program_new)
{
	struct progress progress;
	bool is_passed;
	int err = progress_read(call, job, run, &progress);

	if (err)
		return err;
	is_passed = progress.n_passed > cut->until || (is_program_new && cut->has_undo);
	if (!is_passed && !run_has_ended(run))
		return 0;
	/* A forced cancel stores no status, and has its own warning. */
	if (!is_passed && run->state == JOBS_STATE_CANCELLED &&
	    run->status == cell_status_to_wire(CELL_CANCELLED))
		err = dropped_store(call, job, run, progress.last);
	return err ?: cell_table_delete(call, job->queue->tables.steps, cut);
}

int cut_settle(struct cell_call *call, const struct job *job, struct run *run,
	       const struct outcome *outcome)
{
	struct step cut;
	int err;

	if (!outcome->was_suspect && !outcome->was_in_step &&
	    run->state != JOBS_STATE_CANCELLED)
		return 0;
	err = cut_get(call, job, run, &cut);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	/* Only a newer program makes the error of its ending permanent. */
	return resolve(call, job, run, &cut, run_has_ended(run) && outcome->is_permanent);
}

static int review(struct cell_call *call, void *userdata)
{
	const struct target *target = userdata;
	const struct job *job = target->job;
	const struct cell_table *steps = job->queue->tables.steps;
	struct step cut;
	struct run run;
	int err = cell_table_get(call, steps, 0, target->cut, &cut);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = job_run_get(call, job, cut.text, &run);
	if (err == CELL_NOT_FOUND || (!err && strcmp(run.key, cut.name) != 0))
		return cell_table_delete(call, steps, &cut);
	if (err || !run_has_ended(&run) || delivery_exists(job, run.token))
		return err;
	return resolve(call, job, &run, &cut, false);
}

int cuts_review(struct cell_call *call, const struct job *job)
{
	struct step key, *cuts = NULL;
	size_t n = 0;
	int err = cut_init(call, job, "", &key)
			  ?: cell_jobs_steps_load(call, &job->queue->tables, key.run, &cuts,
						  &n);

	for (size_t i = 0; !err && i < n; i++)
		err = cell_atomically(call, review,
				      &(struct target){ .job = job, .cut = &cuts[i] });
	return err;
}

int cuts_find_dropped(struct cell_call *call, const struct job *job,
		      struct dropped_step *ret_dropped)
{
	struct runs last;
	const int err = runs_read(call, job, JOBS_STATE_CANCELLED, 1, READ_BACKWARDS, &last);

	if (err)
		return err;
	*ret_dropped->id = '\0';
	if (!last.n || !run_has_dropped_step(last.items))
		return 0;
	(void)snprintf(ret_dropped->id, sizeof ret_dropped->id, "%s", last.items->id);
	(void)snprintf(ret_dropped->text, sizeof ret_dropped->text, "%s", last.items->error);
	return 0;
}

static int dismiss(struct cell_call *call, void *userdata)
{
	struct target *target = userdata;
	const struct job *job = target->job;
	const struct tables tables = job_tables(job);
	struct progress progress;
	struct step cut;
	struct run run;
	int err = cell_jobs_run_get(call, &tables, job->stored, target->id, &run);

	if (err)
		return err;
	target->was_dropped = run_has_dropped_step(&run);
	if (target->was_dropped) {
		run.due = run_ended_at(&run);
		return cell_table_put(call, tables.runs, &run);
	}
	if (run.state != JOBS_STATE_PAUSED || job->policy.kind != KIND_WORKFLOW)
		return 0;
	/* If an undo has paused the run, the command's warning is about that undo. */
	err = progress_read(call, job, &run, &progress);
	if (err || progress.is_undoing)
		return err;
	err = cut_get(call, job, &run, &cut) ?: cell_table_delete(call, tables.steps, &cut);
	return err == CELL_NOT_FOUND ? 0 : err;
}

int cut_dismiss(struct cell_call *call, const struct job *job, const char *id)
{
	struct target target = { .job = job, .id = id };
	const int err = cell_atomically(call, dismiss, &target);

	if (err)
		return err;
	return target.was_dropped ? CUT_DISMISSED : 0;
}
