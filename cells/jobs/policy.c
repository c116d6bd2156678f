#include "policy.h"

#include "client/history.h"
#include "client/stored_error.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <stdio.h>
#include <sys/param.h>

#define SECOND_MS      1000
#define HOUR_MS        (3600 * SECOND_MS)
#define WEEK_MS        (INT64_C(168) * HOUR_MS)
#define BACKOFF_MAX_US (INT64_C(1000) * HOUR_MS)

static const struct due_rules lease_rules = { .lease_us = 30 * CELL_TIME_SECOND };

const struct job_policy policy_gone = { .retries = RETRIES_MAX, .keep_us = WEEK_MS * 1000 };

static int range_check(const struct jobs_job *mark, struct cell_error *err)
{
	const struct {
		const char *name;
		int64_t value, min, max;
	} all[] = {
		{ "every_ms", mark->every_ms, EVERY_MIN_MS, SPAN_MAX_MS },
		{ "retries", mark->retries, 0, RETRIES_MAX },
		{ "parallel", mark->parallel, 1, PARALLEL_MAX },
		{ "backoff_ms", mark->backoff_ms, 1, HOUR_MS },
		{ "timeout_ms", mark->timeout_ms, 1, SPAN_MAX_MS },
		{ "keep_ms", mark->keep_ms, 1, SPAN_MAX_MS },
	};

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (all[i].value && (all[i].value < all[i].min || all[i].value > all[i].max))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%s must be from %" PRId64 " to %" PRId64,
					 all[i].name, all[i].min, all[i].max);
	if ((*mark->cron != '\0') + (mark->every_ms != 0) + mark->workflow > 1)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "it can have only one of cron, every_ms and workflow");
	if (mark->workflow && !mark->own_tables)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "only C programs have workflows");
	if (*mark->zone && !*mark->cron)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "only cron has a zone");
	return 0;
}

static void every_print(struct job_policy *policy, int64_t ms)
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = { { "d", 24 * HOUR_MS },
		      { "h", HOUR_MS },
		      { "m", 60 * SECOND_MS },
		      { "s", SECOND_MS },
		      { "ms", 1 } },
	  *unit = units;

	while (ms % unit->ms)
		unit++;
	(void)snprintf(policy->schedule, sizeof policy->schedule, "%" PRId64 "%s",
		       ms / unit->ms, unit->name);
}

static int schedule_read(struct job_policy *policy, const struct jobs_job *mark,
			 struct cell_error *err)
{
	size_t offset;

	if (strcmp(mark->missed, "all") == 0)
		policy->missed = MISSED_ALL;
	else if (strcmp(mark->missed, "none") == 0)
		policy->missed = MISSED_NONE;
	else if (*mark->missed && strcmp(mark->missed, "one") != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "missed must be \"one\", \"all\" or \"none\"");
	if (mark->every_ms) {
		every_print(policy, mark->every_ms);
		return 0;
	}
	if (snprintf(policy->zone, sizeof policy->zone, "%s", mark->zone) >=
		    (int)sizeof policy->zone ||
	    snprintf(policy->schedule, sizeof policy->schedule, "%s%s%s", mark->cron,
		     *mark->zone ? " " : "", mark->zone) >= (int)sizeof policy->schedule)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "its cron and zone may have %zu bytes together",
				 sizeof policy->schedule - 2);
	return cron_parse(&policy->cron, mark->cron, &offset, err);
}

static enum kind kind_of(const struct jobs_job *mark)
{
	if (*mark->cron)
		return KIND_CRON;
	if (mark->every_ms)
		return KIND_EVERY;
	return mark->workflow ? KIND_WORKFLOW : KIND_TASK;
}

int policy_read(struct job_policy *ret, const struct jobs_job *mark, struct cell_error *err)
{
	struct job_policy policy;
	int r = range_check(mark, err);

	if (r < 0)
		return r;
	policy = (struct job_policy){
		.kind = kind_of(mark),
		.retries = 10,
		.parallel = 16,
		.backoff_us = (mark->backoff_ms ?: SECOND_MS) * 1000,
		.timeout_us = (mark->timeout_ms ?: HOUR_MS) * 1000,
		.keep_us = (mark->keep_ms ?: WEEK_MS) * 1000,
		.every_us = mark->every_ms * 1000,
	};
	if (policy_is_schedule(&policy)) {
		policy.retries = 0;
		policy.parallel = 1;
		r = schedule_read(&policy, mark, err);
		if (r < 0)
			return r;
	}
	if (mark->has_retries)
		policy.retries = (uint32_t)mark->retries;
	if (mark->parallel)
		policy.parallel = (uint32_t)mark->parallel;
	*ret = policy;
	return 0;
}

/* Periods count from 1970, so all nodes agree on the due times. */
int64_t policy_next(const struct job_policy *policy, int64_t after, cron_offset_fn *offset)
{
	int64_t at_s;

	if (policy->kind == KIND_EVERY)
		return (after / policy->every_us + 1) * policy->every_us;
	at_s = cron_next(&policy->cron, after / CELL_TIME_SECOND, offset, policy->zone);
	return at_s == CRON_NEVER ? RUN_NEVER : at_s * CELL_TIME_SECOND;
}

bool policy_is_ahead(const struct job_policy *policy, int64_t next, int64_t now,
		     cron_offset_fn *offset)
{
	const int64_t first = policy_next(policy, now + SKEW_US, offset);

	return next > first && next > policy_next(policy, first, offset);
}

bool policy_keeps_alarm(const struct job_policy *policy, const struct run *alarm, int64_t now,
			cron_offset_fn *offset)
{
	if (strcmp(alarm->waits_for, policy->schedule) != 0)
		return false;
	/* It has never fired, so a new one repeats nothing. */
	if (alarm->created > now && alarm->due == policy_next(policy, alarm->created, offset))
		return false;
	return !policy_is_ahead(policy, alarm->due, now, offset);
}

struct due_rules policy_rules(const struct job_policy *policy)
{
	return (struct due_rules){ .lease_us = lease_rules.lease_us,
				   .first_pause_us = policy->backoff_us,
				   .max_pause_us = BACKOFF_MAX_US,
				   .max_attempts = policy->retries + 1 };
}

enum due_step policy_lease_step(const struct run *run, int64_t now)
{
	return due_step_of(&lease_rules,
			   (struct due_item){ .at = run->due, .is_claimed = true }, now);
}

int64_t policy_lease_end(int64_t now)
{
	return due_lease_end(&lease_rules, now);
}

bool policy_is_put_off(const struct job_policy *policy, const struct run *run, int64_t now)
{
	const struct due_rules rules = policy_rules(policy);
	const struct due_item item = { .at = run->due, .attempts = run->attempts };

	/* The program chooses a sleep or a delay, so that may have any length. */
	if (run->due <= now || *run->waits_for)
		return false;
	/* A run that has been sent, or has an error, has passed its delay. */
	if (!run->attempts)
		return run->due <= run->created || run->token || run->status;
	return due_step_of(&rules, item, now) == DUE_CLAIM;
}

bool policy_is_due(const struct job_policy *policy, const struct run *run, int64_t now)
{
	if (run->due <= now)
		return true;
	/*
	 * A node that is still ahead may share the tables. If we took its retries at once,
	 * the two would use up all attempts without a pause. runs_check_clock() finds such
	 * runs.
	 */
	if (run->attempts && !policy_is_schedule(policy))
		return false;
	return policy_is_put_off(policy, run, now);
}

struct firing policy_fire(const struct job_policy *policy, int64_t due, int64_t now,
			  cron_offset_fn *offset)
{
	struct firing firing = { .starts = policy->missed != MISSED_NONE ||
					   due > now - GRACE_US };

	if (!firing.starts)
		firing.covered = now - GRACE_US;
	else if (policy->missed == MISSED_ALL)
		firing.covered = due;
	else
		firing.covered = now;
	firing.next = policy_next(policy, firing.covered, offset);
	return firing;
}

uint32_t policy_free_slot(const struct run *runs, size_t n)
{
	bool is_taken[PARALLEL_MAX + 1] = { 0 };
	uint32_t slot = 0;

	for (size_t i = 0; i < n; i++)
		if (runs[i].has_slot && runs[i].slot < PARALLEL_MAX)
			is_taken[runs[i].slot] = true;
	while (is_taken[slot])
		slot++;
	return slot;
}

/* The attempt counts from here, so one that kills its program counts too. */
void policy_claim(struct run *run, uint32_t slot, const char *node, uint64_t token,
		  int64_t now)
{
	run->state = JOBS_STATE_RUNNING;
	run->due = policy_lease_end(now);
	run->has_slot = true;
	run->slot = slot;
	run->node = node;
	run->token = token;
	run->waits_for = "";
	if (!run->is_cancelled || !run_has_note(run, RUN_NOTE_IN_STEP))
		run->n_output = 0;
	run->attempts++;
	if (!run->status)
		run->error = "";
}

void policy_note_drain(struct run *run)
{
	run->status = 0;
	run->error = "a drain began during the attempt";
}

bool policy_needs_lock(const struct job_policy *policy)
{
	return policy_is_schedule(policy) && policy->parallel <= 1;
}

void policy_note_lock_wait(struct run *run)
{
	run->status = 0;
	run->error = "it waits for the runs of other nodes";
}

bool policy_is_excused(const struct run *run)
{
	return !run->status && *run->error;
}

/* A program of an early 0.1.0 does not store that it has given up. */
static bool has_used_retries(const struct job_policy *policy, const struct run *run)
{
	return policy->retries && run->attempts > policy->retries &&
	       cell_jobs_is_transient(cell_status_from_wire(run->status));
}

bool policy_is_given_up(const struct job_policy *policy, const struct run *run)
{
	enum stored_error error;

	if (run->state != JOBS_STATE_FAILED || policy_replaces_runs(policy))
		return false;
	if (policy->kind != KIND_WORKFLOW && policy->kind != KIND_GONE)
		return true;
	error = stored_error_of(run->error, run->output, run->n_output);
	if (policy->kind == KIND_WORKFLOW)
		return error == STORED_ERROR_GIVEN_UP || has_used_retries(policy, run);
	return error != STORED_ERROR_FINAL && !run_has_note(run, RUN_NOTE_REPLACEABLE);
}

/* RUN waits again, as if it had not been claimed. */
static void attempt_take_back(struct run *run, const struct outcome *outcome)
{
	if (run->attempts)
		run->attempts--;
	if (!outcome->was_sent && outcome->is_first)
		run->token = 0;
	run_move(run, JOBS_STATE_WAITING, outcome->due);
}

/* Keep in view that a workflow may be in a step. */
static void cut_note(struct run *run, const struct outcome *outcome)
{
	/* The claim has taken the note, and no handler has seen the run since. */
	if (!outcome->was_sent) {
		if (outcome->was_in_step || (outcome->pauses && outcome->was_suspect))
			run_set_note(run, RUN_NOTE_IN_STEP);
		return;
	}
	if (!outcome->is_lost && !outcome->was_interrupted)
		return;
	/*
	 * A crash leaves RUN_NOTE_SUSPECT, which a cancel turns into RUN_NOTE_IN_STEP. The
	 * cancel of an older program leaves no note, and may have come before this attempt.
	 */
	if (!run->is_cancelled && (outcome->is_lost || !outcome->was_suspect))
		run_set_note(run, RUN_NOTE_IN_STEP);
	else if (!run_has_note(run, RUN_NOTE_IN_STEP))
		run_set_note(run, RUN_NOTE_SUSPECT);
}

void policy_settle(const struct job_policy *policy, struct run *run,
		   const struct outcome *outcome, int64_t now)
{
	const struct due_rules rules = policy_rules(policy);
	const bool has_new_cancel = run->is_cancelled && run_has_note(run, RUN_NOTE_IN_STEP);
	uint64_t pause_us;

	if (policy->kind == KIND_WORKFLOW)
		cut_note(run, outcome);
	if (outcome->pauses) {
		run_move(run, JOBS_STATE_PAUSED, now);
		run_set_error(run, outcome->code, outcome->text);
		return;
	}
	if (!outcome->was_sent || outcome->was_interrupted) {
		attempt_take_back(run, outcome);
		if (outcome->was_suspect && !run_has_note(run, RUN_NOTE_IN_STEP))
			run_set_note(run, RUN_NOTE_SUSPECT);
		return;
	}
	run_set_error(run, outcome->code, outcome->text);
	if (!outcome->code) {
		run_move(run, JOBS_STATE_DONE, now);
		run->output = outcome->output;
		run->n_output = outcome->n_output <= RUN_BODY_MAX ? outcome->n_output : 0;
		return;
	}
	/* A step that has returned an error gets no other attempt after a cancel. */
	if (!outcome->has_crashed && !outcome->is_lost)
		run->n_output = 0;
	if (outcome->has_crashed && !run_has_note(run, RUN_NOTE_IN_STEP))
		run_set_note(run, RUN_NOTE_SUSPECT);
	/* The crash of a suspect always counts, so that a loop of crashes ends. */
	if (run_has_note(run, RUN_NOTE_SUSPECT) && outcome->is_shared &&
	    !outcome->was_suspect) {
		attempt_take_back(run, outcome);
		return;
	}
	if (outcome->n_steps > run->n_steps || !run->attempts)
		run->attempts = 1;
	run->n_steps = outcome->n_steps;
	pause_us = backoff_jitter((uint64_t)due_pause_us(&rules, run->attempts), run->token);
	/* The cancel has only waited for the step's answer. A failed undo has its pause. */
	if (has_new_cancel && !run->n_output)
		pause_us = 0;
	if (!due_gives_up(&rules, run->attempts, outcome->is_permanent))
		run_move(run, JOBS_STATE_WAITING, now + (int64_t)pause_us);
	else if (policy->kind == KIND_WORKFLOW) /* only it can undo its steps */
		run_move(run, JOBS_STATE_PAUSED, now);
	else
		run_move(run, JOBS_STATE_FAILED, now);
	if (run->state == JOBS_STATE_FAILED && policy_replaces_runs(policy))
		run_set_note(run, RUN_NOTE_REPLACEABLE);
}
