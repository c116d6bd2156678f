/* Whether a new version of a program fits the steps and requests of its unfinished runs. */
#include "jobs.h"
#include "request.h"
#include "stand_in.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* A step that a run has passed, and that the new version lacks. */
struct stale_step {
	const char *key, *step, *shape;
};

struct search {
	const struct declared *now;            /* to find calls */
	const struct ops_declarations *sleeps; /* or to find the sleeps that this lacks */
	const struct jobs_stored *stored;
	struct stale_step *stale; /* by key, as the table has them */
	size_t n;
};

/* The name of the sleep that ITEM declares; or NULL. */
static const char *sleep_name(const struct ops_declaration *item)
{
	if (strcmp(item->cell, JOBS_CELL) != 0)
		return NULL;
	return text_after(item->name, RUN_SLEEPS);
}

static bool has_sleep(const struct ops_declarations *version, const char *name)
{
	for (size_t i = 0; i < version->n_items; i++) {
		const char *own = sleep_name(&version->items[i]);

		if (own && strcmp(own, name) == 0)
			return true;
	}
	return false;
}

static bool is_stale(const struct search *search, const struct step *step)
{
	if (search->sleeps)
		return step->kind == STEP_SLEEP && !has_sleep(search->sleeps, step->name);
	return step->kind == STEP_CALL && !declared_has_step(search->now, step);
}

static int stale_step_add(struct cell_call *call, struct search *search,
			  const struct step *step)
{
	struct cell_arena *arena = cell_arena(call);
	struct stale_step *added;

	if (!is_stale(search, step))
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
	const char *runs = n == 1 ? "run" : "runs", *have = n == 1 ? "has" : "have";
	const char *shape;

	if (search->sleeps)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%" PRIu64
				   " unfinished %s of %s %s begun the sleep '%s', which is "
				   "gone; keep it under that name until no such run is left",
				   n, runs, job, have, first->step);
	shape = declared_shape(search->now, first->step);
	if (shape)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%" PRIu64 " unfinished %s of %s %s passed step '%s' as (%s), "
			"and it is now (%s); keep the old structs and their names until no "
			"such run is left",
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

static int steps_check(struct cell_call *call, struct queue *queue, struct search search)
{
	struct cell_cursor cursor;
	int err = queue_tables(queue, call), end;

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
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

int compat_check_steps(struct cell_call *call, struct queue *queue,
		       const struct declared *now, const struct jobs_stored *stored)
{
	return steps_check(call, queue, (struct search){ .now = now, .stored = stored });
}

/* Whether VERSION has a sleep that OTHER lacks. One of an earlier release lists none. */
static bool has_more_sleeps(const struct ops_declarations *version,
			    const struct ops_declarations *other)
{
	for (size_t i = 0; i < version->n_items; i++) {
		const char *name = sleep_name(&version->items[i]);

		if (name && !has_sleep(other, name))
			return true;
	}
	return false;
}

int compat_check_sleeps(struct cell_call *call, struct queue *queue,
			const struct ops_release *release, const struct jobs_stored *stored)
{
	static const struct ops_declarations none = { 0 };
	const struct ops_declarations *next = release->versions;
	const struct ops_declarations *stable = release->n_versions > 1 ? next + 1 : &none;

	/* A computed name may be any. The program itself then pauses a run that misses one.
	 */
	if (!has_more_sleeps(next, &none) || has_sleep(next, "*"))
		return 0;
	if (!has_more_sleeps(next, stable) && !has_more_sleeps(stable, next))
		return 0;
	return steps_check(call, queue,
			   (struct search){ .sleeps = release->versions, .stored = stored });
}

/* Another node may give the runs to another name of the cell. */
static bool cell_has_step(const struct jobs *all, const char *name, const struct step *step)
{
	const struct program *program;

	list_walk(program, &all->programs, struct program, node)
		if (declared_has_step(&program->declared, step) &&
		    programs_are_same(all, program->name, name))
			return true;
	return false;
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
	/* This node has claimed the run, and its steps are older than that. */
	err = cell_jobs_steps_load(causal_call(call), &job->queue->tables, run->key, &steps,
				   &n);
	for (size_t i = 0; !err && i < n; i++) {
		if (steps[i].kind != STEP_CALL ||
		    cell_has_step(job->queue->all, job->program, &steps[i]))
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

/* ---- requests ---- */

/* The job of NOW that takes the runs of WAS; or NULL. */
static const struct declared_job *taker_find(const struct declared *now,
					     const struct jobs_request *was)
{
	const char *slash = strchr(was->job, '/');
	const struct declared_job *job = declared_named(now, slash ? slash + 1 : was->job);

	return job && job->has_own_tables == !slash ? job : NULL;
}

struct requests {
	struct jobs_request *at;
	size_t n;
};

/* Those of all jobs that PROGRAM has ever had. A schedule has none. */
static int requests_list(struct cell_call *call, const struct program *program,
			 struct requests *all)
{
	int err = 0;

	for (size_t i = 0; !err && i < program->stored.n_former_requests; i++)
		err = cell_append(call, all->n, all->at, program->stored.former_requests[i]);
	for (size_t i = 0; !err && i < program->declared.n_jobs; i++) {
		const struct declared_job *job = &program->declared.jobs[i];
		struct jobs_request request = request_of(job);
		char stored[JOB_NAME_SIZE];

		if (policy_is_schedule(&job->policy))
			continue;
		request.job = cell_arena_strdup(cell_arena(call),
						program_stored_name(program, job, stored));
		if (!request.job)
			return no_memory(cell_error_slot(call), "a name");
		err = cell_append(call, all->n, all->at, request);
	}
	return err;
}

int compat_find_request(struct cell_call *call, const struct job *job,
			struct jobs_request *ret_request)
{
	const struct program *program = program_find(job->queue->all, job->program);
	struct requests all = { 0 };
	int err = program ? requests_list(call, program, &all) : 0;

	if (err)
		return err;
	*ret_request = (struct jobs_request){ 0 };
	for (size_t i = 0; i < all.n; i++)
		if (strcmp(all.at[i].job, job->stored) == 0)
			*ret_request = all.at[i];
	return 0;
}

int compat_note_requests(struct cell_call *call, const struct program *old,
			 const struct declared *now, struct jobs_stored *wanted)
{
	struct requests all = { 0 };
	int err = requests_list(call, old, &all);

	wanted->former_requests = NULL;
	wanted->n_former_requests = 0;
	for (size_t i = 0; !err && i < all.n; i++)
		if (!taker_find(now, &all.at[i]))
			err = cell_append(call, wanted->n_former_requests,
					  wanted->former_requests, all.at[i]);
	return err;
}

/* The runs of JOB have the request OLD, but the job now takes NEXT. */
struct mismatch {
	struct job *job;
	const struct declared_job *was, *is; /* WAS is NULL if the job returns */
	struct jobs_request old, next;
	struct ops_amounts *dropped;
};

/* A visitor handles each job whose requests do not fit. */
struct visitor {
	bool (*fits)(const struct jobs_request *a, const struct jobs_request *b);
	int (*fn)(struct cell_call *call, const struct mismatch *it);
	struct ops_amounts *dropped; /* for FN */
};

/* Call VISITOR if NOW has the job of OLD's request WAS, with another one. */
static int mismatch_visit(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct jobs_request *was, const struct declared *now,
			  struct visitor visitor)
{
	const struct declared_job *taker = taker_find(now, was);
	struct jobs_request is;
	struct mismatch mismatch;
	struct queue *queue;
	int err;

	if (!taker)
		return 0;
	is = request_of(taker);
	if (visitor.fits(was, &is))
		return 0;
	if (taker->has_own_tables)
		queue = queue_get(all, call, old->name, program_database(old));
	else
		queue = queue_get(all, call, "", "");
	if (!queue)
		return cell_error(call)->code;
	mismatch = (struct mismatch){ .job = job_get(queue, was->job),
				      .was = taker_find(&old->declared, was),
				      .is = taker,
				      .old = *was,
				      .next = is,
				      .dropped = visitor.dropped };
	if (!mismatch.job)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for %s", was->job);
	err = queue_tables(queue, call) ?: visitor.fn(call, &mismatch);
	/* This node has no such table. */
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int mismatches_visit(struct cell_call *call, struct jobs *all,
			    const struct program *old, const struct declared *now,
			    struct visitor visitor)
{
	struct requests requests = { 0 };
	int err = requests_list(call, old, &requests);

	for (size_t i = 0; !err && i < requests.n; i++)
		err = mismatch_visit(call, all, old, &requests.at[i], now, visitor);
	return err;
}

static int mismatch_refuse(struct cell_call *call, const struct mismatch *it)
{
	const struct job *job = it->job;
	const struct program *program = program_find(job->queue->all, job->program);
	uint64_t n = 0, n_paused = 0;
	int err = runs_count_unfinished(call, job, &n);

	/* A rollback may have paused them, for the version that now returns. */
	if (!err && program && program->stored.is_released)
		err = runs_count(call, job, JOBS_STATE_PAUSED, &n_paused);
	if (err || n <= n_paused)
		return err;
	n -= n_paused;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s has %" PRIu64 " unfinished %s with the request %s, and now "
			   "takes %s, which has other fields; keep it, and give the new job "
			   "another name",
			   job->name, n, n == 1 ? "run" : "runs", it->old.name,
			   it->next.name);
}

int compat_check_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return mismatches_visit(call, all, old, now,
				(struct visitor){ .fits = request_is_same,
						  .fn = mismatch_refuse });
}

static int mismatch_pause(struct cell_call *call, const struct mismatch *it)
{
	struct cell_error why;

	(void)cell_fail(&why, CELL_FAILED_PRECONDITION,
			"its request is %s, and this version of %s takes %s; deploy one that "
			"takes it, and retry the run",
			it->old.name, it->job->program, it->next.name);
	return runs_pause(call, it->job, it->is->policy.kind, &why);
}

int compat_pause_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now)
{
	return mismatches_visit(call, all, old, now,
				(struct visitor){ .fits = request_is_same,
						  .fn = mismatch_pause });
}

/* ---- members that a request loses ---- */

/* The runs of one job that have a value for each member. */
struct tally {
	struct ops_amount *members;
	size_t n;
};

static int tally_add(struct cell_call *call, struct tally *tally, const char *item)
{
	struct ops_amount added = { .waiting = 1 };

	for (size_t i = 0; i < tally->n; i++) {
		if (strcmp(tally->members[i].item, item) != 0)
			continue;
		tally->members[i].waiting++;
		return 0;
	}
	added.item = cell_arena_strdup(cell_arena(call), item);
	if (!added.item)
		return no_memory(cell_error_slot(call), "a name");
	return cell_append(call, tally->n, tally->members, added);
}

static int states_count(struct cell_call *call, const struct mismatch *it, uint32_t first,
			uint32_t last, struct tally *tally)
{
	struct cell_cursor cursor = runs_scan_states(call, it->job, first, last);
	char member[MEMBER_NAME_SIZE], item[sizeof "member " + JOB_NAME_SIZE + sizeof member];
	int err = 0, end;

	for (const struct run *run; !err && (run = cell_cursor_next(&cursor));) {
		if (!request_drops_member(it->was, it->is, run_input(run), member))
			continue;
		(void)snprintf(item, sizeof item, "member %s.%s", it->job->name, member);
		err = tally_add(call, tally, item);
	}
	end = cell_cursor_end(&cursor);
	return err ?: end;
}

static int dropped_count(struct cell_call *call, const struct mismatch *it)
{
	const struct queue *queue = it->job->queue;
	struct ops_amounts *out = it->dropped;
	struct tally tally = { 0 };
	bool is_shared = false;
	int err = states_count(call, it, JOBS_STATE_WAITING, JOBS_STATE_PAUSED, &tally);

	/* A failed task waits for a person, who may retry it. */
	if (!err && it->is->policy.kind == KIND_TASK)
		err = states_count(call, it, JOBS_STATE_FAILED, JOBS_STATE_FAILED, &tally);
	if (!err && tally.n && *queue->program)
		err = tables_are_shared(call, queue->database, queue->tables.runs->store,
					&is_shared);
	for (size_t i = 0; !err && i < tally.n; i++) {
		tally.members[i].is_shared = is_shared;
		err = cell_append(call, out->n_amounts, out->amounts, tally.members[i]);
	}
	return err;
}

int compat_count_dropped(struct cell_call *call, struct jobs *all, const struct program *old,
			 const struct declared *now, struct ops_amounts *out)
{
	const struct visitor visitor = { .fits = request_has_same_fields,
					 .fn = dropped_count,
					 .dropped = out };

	return mismatches_visit(call, all, old, now, visitor);
}
