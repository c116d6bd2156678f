/* A job of a queue, and what `cell health` says about it. */
#include "jobs.h"

#include <cell/internal/due_health.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

static struct job *job_new(struct queue *queue, const char *stored)
{
	struct job *job;
	char *end;

	if (queue->n_jobs == QUEUE_JOBS_MAX ||
	    strlen(stored) + strlen(queue->program) + 1 >= JOB_NAME_SIZE)
		return NULL;
	job = malloc(sizeof *job);
	if (!job)
		return NULL;
	*job = (struct job){ .queue = queue,
			     .policy = policy_gone,
			     .needs_hold_read = true,
			     .stalled_at = CELL_TIME_MAX,
			     .needs_count = true };
	end = job->first_name;
	if (*queue->program)
		end += snprintf(end, sizeof job->first_name, "%s/", queue->program);
	job->stored = memcpy(end, stored, strlen(stored) + 1);
	(void)snprintf(job->program, sizeof job->program, "%.*s",
		       (int)strcspn(job->first_name, "/"), job->first_name);
	job_set_program(job, program_present_name(queue->all, job->program));
	job_set_name(job, NULL);
	list_init(&job->deliveries);
	list_init(&job->waiters);
	list_append(&queue->jobs, &job->node);
	queue->n_jobs++;
	cell_event_set(&queue->wake);
	return job;
}

struct job *job_get(struct queue *queue, const char *stored)
{
	struct job *job;

	list_walk(job, &queue->jobs, struct job, node)
		if (strcmp(job->stored, stored) == 0)
			return job;
	return job_new(queue, stored);
}

const char *job_first_name(const struct job *job)
{
	const char *slash = strchr(job->first_name, '/');

	return slash ? slash + 1 : "";
}

void job_set_program(struct job *job, const char *name)
{
	if (name != job->program)
		(void)snprintf(job->program, sizeof job->program, "%s", name);
}

void job_set_name(struct job *job, const char *name)
{
	const struct jobs_names names = renames_of(job->queue->all, job->program);

	if (!name)
		name = name_present(names, NAME_OF_JOB, job_first_name(job));
	(void)snprintf(job->name, sizeof job->name, "%s/%.*s", job->program, RUN_NAME_MAX,
		       name);
}

bool job_has_name(const struct job *job, const char *name)
{
	const struct jobs_names names = renames_of(job->queue->all, job->program);
	const char *slash = strchr(name, '/');
	char program[CELL_NAME_SIZE];

	if (strcmp(job->name, name) == 0)
		return true;
	if (!slash || slash - name >= CELL_NAME_SIZE)
		return false;
	(void)snprintf(program, sizeof program, "%.*s", (int)(slash - name), name);
	return programs_are_same(job->queue->all, program, job->program) &&
	       strcmp(name_first(names, NAME_OF_JOB, slash + 1), job_first_name(job)) == 0;
}

struct tables job_tables(const struct job *job)
{
	struct tables tables = job->queue->tables;

	tables.job_name = job->name;
	return tables;
}

void job_wake(struct job *job, int64_t at)
{
	if (at >= job->dispatch_at)
		return;
	job->dispatch_at = at;
	cell_event_set(&job->queue->wake);
}

void job_wake_for_lease(struct job *job, const struct run *run)
{
	const int64_t mesh_now = due_clock_now();

	if (policy_lease_step(run, mesh_now) == DUE_WAIT)
		job_wake(job, cell_time_now() + (run->due - mesh_now));
	else
		job_wake(job, 0);
}

void job_wake_if_overdue(struct job *job, int64_t due)
{
	const int64_t ahead_us = cell_time_now() - due_clock_earliest();

	if (due < CELL_TIME_MAX)
		job_wake(job,
			 due + ahead_us + CELL_TIME_SECOND * (60 * DUE_OVERDUE_MINUTES + 1));
}

const struct declared_job *job_declared(const struct job *job)
{
	const struct program *program = program_find(job->queue->all, job->program);

	if (job->policy.kind == KIND_GONE)
		return job_heir(job);
	return program ? declared_find(&program->declared, job->method) : NULL;
}

/* ---- health ---- */

#define explain(out, ...) ((void)cell_fail(out, CELL_FAILED_PRECONDITION, __VA_ARGS__))

static void unreachable_explain(const struct job *job, struct cell_error *out)
{
	const bool lacks_method = job->failure.code == CELL_UNIMPLEMENTED;
	const struct declared_job *declared = job_declared(job);

	/* Each of its two methods has met an instance of the other version. */
	if (lacks_method && declared && declared->stable_method)
		return;
	if (lacks_method && job->is_renamed) {
		explain(out,
			"%s was renamed, and waits for a version that has its function; let "
			"the rollout end, or restart %s: %s",
			job->name, job->program, job->failure.text);
		return;
	}
	/* It waits for an instance of its version, or for the end of the rollout. */
	if (lacks_method && job->is_partial)
		return;
	explain(out,
		"%s is due, but cannot start; run `cell run %s`, or if it is gone "
		"`cell jobs forget %s`: %s",
		job->name, job->program, job->program, job->failure.text);
}

static void last_run_explain(const struct job *job, struct cell_error *out)
{
	if (job->last.code == CELL_UNIMPLEMENTED)
		explain(out,
			"the last run of %s has failed; restart %s, or if it has no jobs any "
			"more, run `cell jobs forget %s`: %s",
			job->name, job->program, job->program, job->last.text);
	else
		explain(out,
			"the last run of %s has failed; `cell jobs run %s` starts another: %s",
			job->name, job->name, job->last.text);
}

static const char *runs_word(uint64_t n)
{
	return n == 1 ? "run" : "runs";
}

static void left_explain(const struct job *job, struct cell_error *out)
{
	explain(out,
		"%s has %" PRIu64 " unfinished %s, but is no job any more; give its "
		"successor name = \"%s\", or run `cell jobs cancel --all %s`",
		job->name, job->n_left, runs_word(job->n_left), strchr(job->name, '/') + 1,
		job->name);
}

static void paused_explain(const struct job *job, struct cell_error *out)
{
	explain(out,
		"%s has %" PRIu64 " paused %s; see `cell jobs list --state paused "
		"%s`, then retry or cancel; if a step cannot finish, undo it by hand after a "
		"cancel with the run's id; --force does without all undos",
		job->name, job->n_paused, runs_word(job->n_paused), job->name);
}

static void given_up_explain(const struct job *job, struct cell_error *out)
{
	const struct given_up *it = &job->given_up;
	char count[64];

	(void)snprintf(count, sizeof count, "%s%" PRIu64 " failed %s",
		       it->may_be_more ? "at least " : "", it->n, runs_word(it->n));
	if (job->policy.kind == KIND_GONE)
		explain(out,
			"%s has %s, but is no job any more; bring the job back and retry, or "
			"run `cell jobs cancel --all --state failed %s`",
			job->name, count, job->name);
	else if (job->policy.kind == KIND_WORKFLOW)
		explain(out,
			"%s has %s that ran out of retries, such as '%.40s'; see `cell jobs "
			"list --state failed %s`, then retry or cancel",
			job->name, count, it->newest, job->name);
	else
		explain(out,
			"%s has %s; see `cell jobs list --state failed %s`, then retry or cancel",
			job->name, count, job->name);
}

static void doubts_explain(const struct job *job, struct cell_error *out)
{
	explain(out,
		"%s has runs from the full backup that may be done already; repeat them: `cell jobs "
		"retry --all --force %s`, or drop them: `cell jobs cancel --all --force --state %s %s`",
		job->name, job->name, job->policy.kind == KIND_WORKFLOW ? "paused" : "failed",
		job->name);
}

/* The advice is typed into a shell, and a customer may have chosen the id. */
static const char *id_for_advice(const char *id)
{
	bool is_word = isalnum((unsigned char)*id);

	for (const char *at = id; *at; at++)
		is_word &= isalnum((unsigned char)*at) || strchr("-_.:/@", *at);
	return is_word ? id : "ID";
}

static void late_cancel_explain(const struct job *job, struct cell_error *out)
{
	const char *id = job->late_cancel;

	explain(out,
		"run '%.64s' of %s is done, because its cancel came too late; tell who asked "
		"for that, then run `cell jobs cancel %s %s`",
		id, job->name, job->name, id_for_advice(id));
}

static void dropped_explain(const struct job *job, struct cell_error *out)
{
	const struct dropped_steps *it = &job->dropped;
	char count[48] = "";

	if (it->n > 1)
		(void)snprintf(count, sizeof count, " (1 of %" PRIu64 " such runs)", it->n);
	explain(out,
		"run '%.40s' of %s: %s%s; if its effect stays, undo it by hand; then run "
		"`cell jobs cancel %s %s`",
		it->id, job->name, it->text, count, job->name, id_for_advice(it->id));
}

static void stall_explain(const struct job *job, struct cell_error *out)
{
	char item[JOB_NAME_SIZE + 16], release[JOB_NAME_SIZE + 32], list[JOB_NAME_SIZE + 32];
	const struct due_words words = {
		.work = job->name, .item = item, .release = release, .list = list
	};

	(void)snprintf(item, sizeof item, "a run of %s", job->name);
	(void)snprintf(release, sizeof release, "cell jobs release %s", job->name);
	(void)snprintf(list, sizeof list, "cell jobs list %s", job->name);
	if (due_health_check_hold(&words, job->is_held, job->stalled_at, out) == 0)
		(void)due_health_check_age(&words, job->stalled_at, due_clock_earliest(),
					   out);
}

/* Its runs wait for the return of the program, or of a version that has the job; or they
 * move. */
static bool is_left_behind(const struct job *job)
{
	const struct program *program = program_find(job->queue->all, job->program);

	if (job->policy.kind != KIND_GONE)
		return false;
	if (!program_is_known(job->queue->all, job->program) || job_heir(job))
		return true;
	return strings_have(program->stored.unused, program->stored.n_unused,
			    job_first_name(job));
}

const char *job_trouble(const struct job *job, struct cell_error *out)
{
	out->code = 0;
	if (job->trouble.code)
		explain(out, "%s: %s", job->name, job->trouble.text);
	else if (job->dropped.n)
		dropped_explain(job, out);
	else if (job->failure.code)
		unreachable_explain(job, out);
	else if (job->stalled_at != CELL_TIME_MAX)
		stall_explain(job, out);
	else if (job->last.code && policy_replaces_runs(&job->policy))
		last_run_explain(job, out);
	else if (is_left_behind(job))
		return NULL;
	else if (job->n_left)
		left_explain(job, out);
	else if (job->has_doubts)
		doubts_explain(job, out);
	else if (job->n_paused && job->policy.kind == KIND_WORKFLOW)
		paused_explain(job, out);
	else if (job->given_up.n)
		given_up_explain(job, out);
	else if (*job->late_cancel)
		late_cancel_explain(job, out);
	else if (job->orphans.code)
		*out = job->orphans;
	else if (job->skew.code)
		*out = job->skew;
	else if (policy_is_schedule(&job->policy))
		*out = job->queue->all->mesh_trouble;
	return out->code ? out->text : NULL;
}
