/* Whether a new version of a program fits the steps and requests of its unfinished runs. */
#include "jobs.h"
#include "request.h"
#include "stand_in.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

/* A step that a run has passed, and that the new version lacks. */
struct stale_step {
	const char *key, *step, *shape;
};

struct search {
	const struct declared *now;
	const struct jobs_stored *stored;
	struct stale_step *stale; /* by key, as the table has them */
	size_t n;
};

static int stale_step_add(struct cell_call *call, struct search *search,
			  const struct step *step)
{
	struct cell_arena *arena = cell_arena(call);
	struct stale_step *added;

	if (step->kind != STEP_CALL || declared_has_step(search->now, step))
		return 0;
	/* One is enough for each run. */
	if (search->n && strcmp(search->stale[search->n - 1].key, step->run) == 0)
		return 0;
	added = array_push(arena, search->stale, search->n);
	if (!added)
		return no_memory(cell_error_slot(call), "%zu runs", search->n);
	added->key = cell_arena_strdup(arena, step->run);
	added->step = cell_arena_strdup(arena, step->name);
	added->shape = cell_arena_strdup(arena, step->shape);
	if (!added->key || !added->step || !added->shape)
		return no_memory(cell_error_slot(call), "%zu runs", search->n);
	return 0;
}

static int by_key(const void *key, const void *stale)
{
	return strcmp(key, ((const struct stale_step *)stale)->key);
}

static int refuse(struct cell_call *call, const struct search *search,
		  const struct stale_step *first, const char *job, uint64_t n)
{
	const char *shape = declared_shape(search->now, first->step);
	const char *runs = n == 1 ? "run" : "runs", *have = n == 1 ? "has" : "have";

	if (shape)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%" PRIu64 " unfinished %s of %s %s passed step '%s' as (%s), "
			"and it is now (%s); keep it, and give the new step another name",
			n, runs, job, have, first->step, first->shape, shape);
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"%" PRIu64 " unfinished %s of %s %s passed step '%s', which is gone; "
		"keep it, give its successor name = \"%s\", or see `cell jobs list %s`",
		n, runs, job, have, first->step, first->step, job);
}

/* It names the first step in the way, and counts the runs of one job that have passed it. */
static int runs_check(struct cell_call *call, struct queue *queue,
		      const struct search *search)
{
	struct cell_cursor cursor =
		cell_table_scan(call, queue->tables.runs, &(struct cell_scan){ 0 });
	const struct stale_step *first = NULL;
	const struct job *job = NULL;
	uint64_t n = 0;
	int err;

	for (const struct run *run; (run = cell_cursor_next(&cursor));) {
		const struct stale_step *found;

		if (run_has_ended(run) ||
		    strings_have(search->stored->unused, search->stored->n_unused, run->job))
			continue;
		found = bsearch(run->key, search->stale, search->n, sizeof *found, by_key);
		if (!found)
			continue;
		if (!job) {
			job = job_get(queue, run->job);
			first = found;
		}
		if (job && strcmp(found->step, first->step) == 0 &&
		    strcmp(run->job, job->stored) == 0)
			n++;
	}
	err = cell_cursor_end(&cursor);
	if (err || !job)
		return err;
	return refuse(call, search, first, job->name, n);
}

int compat_check_steps(struct cell_call *call, struct queue *queue,
		       const struct declared *now, const struct jobs_stored *stored)
{
	struct search search = { .now = now, .stored = stored };
	struct cell_cursor cursor;
	int err = queue_tables(queue, call), end;

	if (err)
		return err;
	cursor = cell_table_scan(call, queue->tables.steps, &(struct cell_scan){ 0 });
	for (const struct step *step; !err && (step = cell_cursor_next(&cursor));)
		err = stale_step_add(call, &search, step);
	end = cell_cursor_end(&cursor);
	if (err)
		return err;
	if (end == CELL_NOT_FOUND)
		return 0;
	if (end || !search.n)
		return end;
	return runs_check(call, queue, &search);
}

int compat_check_run(struct cell_call *call, const struct job *job, const struct run *run,
		     bool *is_incompatible)
{
	const struct program *program = program_find(job->queue->all, job->program);
	struct step *steps = NULL;
	size_t n = 0;
	int err;

	if (job->policy.kind != KIND_WORKFLOW || !program || !program->stored.is_released)
		return 0;
	if (stand_in_find(job->queue->all, job->program))
		return 0;
	err = cell_jobs_steps_load(call, &job->queue->tables, run->key, &steps, &n);
	for (size_t i = 0; !err && i < n; i++) {
		if (steps[i].kind != STEP_CALL ||
		    declared_has_step(&program->declared, &steps[i]))
			continue;
		*is_incompatible = true;
		err = cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"it has passed step '%s' (%s), which this version of %s lacks; "
			"deploy one that has it, and retry the run",
			steps[i].name, steps[i].shape, job->program);
	}
	return err;
}

/* What to do about JOB, whose unfinished runs have the request OLD, but which takes NEXT. */
typedef int mismatch_fn(struct cell_call *call, struct job *job, const char *old,
			const char *next);

/* Call FN if JOB, which WAS so, takes another request in NOW. */
static int mismatch_visit(struct cell_call *call, struct job *job,
			  const struct declared_job *was, const struct declared *now,
			  mismatch_fn *fn)
{
	const struct declared_job *is = declared_named(now, was->first_name);

	if (!is || is->has_own_tables != was->has_own_tables || request_is_same(was, is))
		return 0;
	return fn(call, job, request_name(was), request_name(is));
}

static int mismatches_visit(struct cell_call *call, struct jobs *all,
			    const struct program *old, const struct declared *now,
			    mismatch_fn *fn)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			const struct declared_job *was =
				declared_find(&old->declared, job->method);
			int err;

			if (!was || strcmp(job->program, old->name) != 0)
				continue;
			err = mismatch_visit(call, job, was, now, fn);
			if (err)
				return err;
		}
	return 0;
}

static int mismatch_refuse(struct cell_call *call, struct job *job, const char *old,
			   const char *next)
{
	const struct program *program = program_find(job->queue->all, job->program);
	uint64_t n = 0, n_paused = 0;
	int err = runs_count_unfinished(call, job, &n);

	/* A rollback may have paused them, for the version that now returns. */
	if (!err && program->stored.is_released)
		err = runs_count(call, job, JOBS_STATE_PAUSED, &n_paused);
	if (err || n <= n_paused)
		return err;
	n -= n_paused;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s has %" PRIu64 " unfinished %s with the request %s, and now "
			   "takes %s, which has other fields; keep it, and give the new job "
			   "another name",
			   job->name, n, n == 1 ? "run" : "runs", old, next);
}

int compat_check_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return mismatches_visit(call, all, old, now, mismatch_refuse);
}

static int mismatch_pause(struct cell_call *call, struct job *job, const char *old,
			  const char *next)
{
	struct cell_error why;

	(void)cell_fail(&why, CELL_FAILED_PRECONDITION,
			"its request is %s, and this version of %s takes %s; deploy one that "
			"takes it, and retry the run",
			old, job->program, next);
	return runs_pause(call, job, &why);
}

int compat_pause_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return mismatches_visit(call, all, old, now, mismatch_pause);
}
