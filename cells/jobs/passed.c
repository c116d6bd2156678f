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
	    strcmp(declared_shape(search->now, step->name) ?: "", step->shape) == 0)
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

/* Without its package, which a program may rename. */
static const char *request_of(const struct declared_job *job)
{
	const char *dot = strrchr(job->input_type, '.');

	return dot ? dot + 1 : job->input_type;
}

static int request_check(struct cell_call *call, const struct job *job,
			 const struct declared_job *old, const struct declared *now)
{
	for (size_t i = 0; i < now->n_jobs; i++) {
		const struct declared_job *next = &now->jobs[i];
		uint64_t n = 0;
		int err;

		if (strcmp(next->name, old->name) != 0 ||
		    next->has_own_tables != old->has_own_tables ||
		    strcmp(request_of(next), request_of(old)) == 0)
			continue;
		err = runs_count_unfinished(call, job, &n);
		if (err || !n)
			return err;
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has %" PRIu64
				   " unfinished %s with the request %s, and now "
				   "takes %s; keep it, and give the new job another name",
				   job->name, n, n == 1 ? "run" : "runs", request_of(old),
				   request_of(next));
	}
	return 0;
}

int passed_check_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	const struct declared_job *it;
	struct book *book;
	struct job *job;
	int err = 0;

	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node)
			if (!err && strcmp(job->program, old->name) == 0 &&
			    (it = declared_find(&old->declared, job->method)))
				err = request_check(call, job, it, now);
	return err;
}
