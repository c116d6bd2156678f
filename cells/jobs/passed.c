/* Whether a new version of a program fits the steps and requests of its unfinished runs. */
#include "jobs.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* A run that has passed such a step. */
struct suspect {
	const char *key, *step, *shape;
};

struct search {
	const struct declared *now;
	struct suspect *suspects; /* by key, as the table has them */
	size_t n;
};

static int suspect_add(struct cell_call *call, struct search *search, const struct step *step)
{
	struct cell_arena *arena = cell_arena(call);
	const struct suspect last =
		search->n ? search->suspects[search->n - 1] : (struct suspect){ "", "", "" };
	struct suspect *added;

	if (step->kind != STEP_CALL || strcmp(last.key, step->run) == 0 ||
	    declared_has_step(search->now, step->name, step->shape))
		return 0;
	added = array_push(arena, search->suspects, search->n);
	if (added)
		*added = (struct suspect){ cell_arena_strdup(arena, step->run),
					   cell_arena_strdup(arena, step->name),
					   cell_arena_strdup(arena, step->shape) };
	return added && added->key && added->step && added->shape
		       ? 0
		       : no_memory(cell_error_slot(call), "%zu runs", search->n);
}

static int by_key(const void *key, const void *suspect)
{
	return strcmp(key, ((const struct suspect *)suspect)->key);
}

static int refuse(struct cell_call *call, const struct search *search,
		  const struct suspect *first, const char *job, uint64_t n)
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
static int runs_check(struct cell_call *call, struct book *book, const struct search *search)
{
	struct cell_cursor cursor =
		cell_table_scan(call, book->tables.runs, &(struct cell_scan){ 0 });
	const struct suspect *first = NULL, *found;
	const struct job *job = NULL;
	uint64_t n = 0;
	int err;

	for (const struct run *run; (run = cell_cursor_next(&cursor));) {
		found = run_has_ended(run) ? NULL
					   : bsearch(run->key, search->suspects, search->n,
						     sizeof *found, by_key);
		if (found && !first && (job = book_job(book, run->job)))
			first = found;
		n += found && first && strcmp(found->step, first->step) == 0 &&
		     strcmp(run->job, job->stored) == 0;
	}
	err = cell_cursor_end(&cursor);
	return err || !first ? err : refuse(call, search, first, job->name, n);
}

int passed_check(struct cell_call *call, struct book *book, const struct declared *now)
{
	struct search search = { .now = now };
	struct cell_cursor cursor;
	int err = book_tables(book, call), end;

	if (err)
		return err;
	cursor = cell_table_scan(call, book->tables.steps, &(struct cell_scan){ 0 });
	for (const struct step *step; !err && (step = cell_cursor_next(&cursor));)
		err = suspect_add(call, &search, step);
	end = cell_cursor_end(&cursor);
	if (err || end || !search.n)
		return err ?: end == CELL_NOT_FOUND ? 0 : end;
	return runs_check(call, book, &search);
}

int passed_check_run(struct cell_call *call, const struct job *job, const struct run *run,
		     bool *is_unfit)
{
	const struct program *program = store_find(job->book->all, job->program);
	struct step *steps = NULL;
	size_t n = 0;
	int err;

	if (job->policy.kind != KIND_WORKFLOW || !program || !program->stored.is_released)
		return 0;
	err = cell_jobs_steps_load(call, &job->book->tables, run->key, &steps, &n);
	for (size_t i = 0; !err && i < n; i++) {
		if (steps[i].kind != STEP_CALL ||
		    declared_has_step(&program->declared, steps[i].name, steps[i].shape))
			continue;
		*is_unfit = true;
		err = cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"it has passed step '%s' (%s), which this version of %s lacks; "
			"deploy one that has it, and retry the run",
			steps[i].name, steps[i].shape, job->program);
	}
	return err;
}

/* Without its package, which a program may rename. */
static const char *request_of(const struct declared_job *job)
{
	const char *dot = strrchr(job->input_type, '.');

	return dot ? dot + 1 : job->input_type;
}

/* What to do about JOB, whose unfinished runs have the request OLD, but which takes NEXT. */
typedef int misfit_fn(struct cell_call *call, struct job *job, const char *old,
		      const char *next);

static int misfits_visit(struct cell_call *call, struct jobs *all, const struct program *old,
			 const struct declared *now, misfit_fn *fn)
{
	struct book *book;
	struct job *job;
	int err = 0;

	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node) {
			const struct declared_job *was =
				strcmp(job->program, old->name) == 0
					? declared_find(&old->declared, job->method)
					: NULL;

			for (size_t i = 0; !err && was && i < now->n_jobs; i++) {
				const struct declared_job *is = &now->jobs[i];

				if (strcmp(is->name, was->name) == 0 &&
				    is->has_own_tables == was->has_own_tables &&
				    strcmp(request_of(is), request_of(was)) != 0)
					err = fn(call, job, request_of(was), request_of(is));
			}
		}
	return err;
}

static int misfit_refuse(struct cell_call *call, struct job *job, const char *old,
			 const char *next)
{
	const struct program *program = store_find(job->book->all, job->program);
	uint64_t n = 0, n_paused = 0;
	int err = runs_count_unfinished(call, job, &n);

	/* A rollback may have paused them, for the version that now returns. */
	if (!err && program->stored.is_released)
		err = runs_count(call, job, JOBS_STATE_PAUSED, &n_paused);
	n -= n_paused < n ? n_paused : n;
	if (err || !n)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s has %" PRIu64 " unfinished %s with the request %s, and now "
			   "takes %s; keep it, and give the new job another name",
			   job->name, n, n == 1 ? "run" : "runs", old, next);
}

int passed_check_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return misfits_visit(call, all, old, now, misfit_refuse);
}

static int misfit_pause(struct cell_call *call, struct job *job, const char *old,
			const char *next)
{
	struct cell_error why;

	(void)cell_fail(&why, CELL_FAILED_PRECONDITION,
			"its request is %s, and this version of %s takes %s; deploy one that "
			"takes it, and retry the run",
			old, job->program, next);
	return runs_pause(call, job, &why);
}

int passed_pause_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return misfits_visit(call, all, old, now, misfit_pause);
}
