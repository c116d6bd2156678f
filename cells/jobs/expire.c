/* Deletes the finished runs that are older than their job's `keep`. */
#include "jobs.h"

#include <cell/internal/memory.h>

#define SWEEP_RUNS     64 /* of each state, in one transaction */
#define SWEEP_ROWS_MAX 10000
#define SWEEP_REST_US  CELL_TIME_SECOND /* so that runs expire in batches */

/* One transaction. */
struct sweep {
	const struct job *job;
	struct runs expired;
	size_t n_done;
};

/* Delete the run EXPIRED, unless it has changed. *N_ROWS counts its steps. */
static int run_delete(struct cell_call *call, const struct job *job,
		      const struct run *expired, size_t *n_rows)
{
	const struct cell_table *table = job->queue->tables.runs;
	const char *owed = "";
	struct run run;
	int err = cell_table_get(call, table, RUN_BY_ID, expired, &run);

	if (err == CELL_NOT_FOUND)
		return 0;
	if (err)
		return err;
	if (run.state != expired->state || run.due != expired->due)
		return 0;
	/* It has only just ended, so its time may not yet say that it owes a step. */
	if (job->has_debts)
		err = cut_describe(call, job, &run, &owed);
	if (err || *owed)
		return err;
	return steps_delete(call, &job->queue->tables, run.key, n_rows)
		       ?: cell_table_delete(call, table, &run);
}

static int sweep_some(struct cell_call *call, void *userdata)
{
	struct sweep *sweep = userdata;
	size_t n_rows = 0;

	sweep->n_done = 0;
	while (sweep->n_done < sweep->expired.n && n_rows < SWEEP_ROWS_MAX) {
		const struct run *run = &sweep->expired.items[sweep->n_done++];
		int err = run_delete(call, sweep->job, run, &n_rows);

		if (err)
			return err;
	}
	return 0;
}

/* The oldest runs in STATE that may expire. They have only an id, a state and a time. */
static int oldest_read(struct cell_call *call, const struct job *job, uint32_t state,
		       struct runs *ret_runs)
{
	const bool may_skip = state == JOBS_STATE_FAILED;
	struct cell_cursor cursor =
		runs_scan(call, job, state, may_skip ? 0 : SWEEP_RUNS + 1, READ_HEADS);
	struct runs runs = { 0 };
	const struct run *run;
	int err = 0;

	while (!err && runs.n <= SWEEP_RUNS && (run = cell_cursor_next(&cursor))) {
		struct run head = { .job = job->stored, .state = state, .due = run->due };

		if (policy_is_given_up(&job->policy, run))
			continue;
		head.id = cell_arena_strdup(cell_arena(call), run->id);
		if (head.id)
			err = cell_append(call, runs.n, runs.items, head);
		else
			err = no_memory(cell_error_slot(call), "%zu runs", runs.n);
	}
	*ret_runs = runs;
	return cell_cursor_end(&cursor) ?: err;
}

/* Whether no failed run of such a job expires. */
static bool keeps_failures(const struct job_policy *policy)
{
	return policy->kind != KIND_WORKFLOW && !policy_replaces_runs(policy);
}

/* Sweep the runs in STATE, and lower *NEXT to when the next of them expires. */
static int state_sweep(struct cell_call *call, const struct job *job, uint32_t state,
		       int64_t keep_us, int64_t now, int64_t *next)
{
	struct sweep sweep = { .job = job };
	struct runs oldest;
	size_t n = 0;
	int64_t at;
	int err = oldest_read(call, job, state, &oldest);

	if (err)
		return err;
	while (n < oldest.n && n < SWEEP_RUNS && oldest.items[n].due <= now - keep_us)
		n++;
	if (n) {
		sweep.expired = (struct runs){ .items = oldest.items, .n = n };
		err = cell_atomically(call, sweep_some, &sweep);
		if (err)
			return err;
	}
	if (sweep.n_done == oldest.n)
		return 0;
	at = oldest.items[sweep.n_done].due + keep_us;
	if (at > now && at < now + SWEEP_REST_US)
		at = now + SWEEP_REST_US;
	if (at < *next)
		*next = at;
	return 0;
}

int runs_sweep(struct cell_call *call, const struct job *job, int64_t *ret_next)
{
	int64_t earliest, now, keep_us, next = RUN_NEVER;
	int err = due_clock_open(job->queue->all->root, call);

	if (err)
		return err;
	earliest = due_clock_earliest();
	now = cell_time_now();
	/* A clock that is ahead must not shorten the time. */
	keep_us = job->policy.keep_us + (now - earliest);
	for (uint32_t state = JOBS_STATE_DONE; state <= JOBS_STATE_CANCELLED; state++) {
		if (state == JOBS_STATE_FAILED && keeps_failures(&job->policy))
			continue;
		err = state_sweep(call, job, state, keep_us, now, &next);
		if (err)
			return err;
	}
	*ret_next = next;
	return 0;
}
