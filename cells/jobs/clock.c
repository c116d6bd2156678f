/* Mends the times that a clock has stored while it was ahead. */
#include "jobs.h"

#include <cell/internal/memory.h>
#include <sys/param.h>

/* In one dispatch. */
#define MEND_RUNS 64

struct mend {
	const struct job *job;
	const char *id;
};

/* If this node is behind, the stored times are the right ones. */
static int64_t latest_now(void)
{
	return MAX(cell_time_now(), due_clock_now());
}

static int time_mend(struct cell_call *call, void *userdata)
{
	const struct mend *mend = userdata;
	const struct job *job = mend->job;
	struct run run;
	const int err = job_run_get(call, job, mend->id, &run);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (run.state == JOBS_STATE_RUNNING &&
	    policy_lease_step(&run, due_clock_now()) == DUE_SHORTEN_LEASE)
		run.due = policy_lease_end(due_clock_now());
	else if (run.state == JOBS_STATE_WAITING &&
		 policy_is_put_off(&job->policy, &run, latest_now()))
		run.due = MIN(cell_time_now(), due_clock_now());
	else
		return 0;
	return cell_table_put(call, job->queue->tables.runs, &run);
}

int run_mend_time(struct cell_call *call, const struct job *job, const char *id)
{
	return cell_atomically(call, time_mend, &(struct mend){ .job = job, .id = id });
}

/* Runs with a delay may come first in the index, so this reads all that are not due. */
static int put_off_find(struct cell_call *call, const struct job *job,
			const char *ids[static MEND_RUNS], size_t *n)
{
	const int64_t now = latest_now();
	const struct run first = { .job = job->stored,
				   .state = JOBS_STATE_WAITING,
				   .due = now + DUE_SKEW_US };
	const struct run last = { .job = job->stored,
				  .state = JOBS_STATE_WAITING,
				  .due = RUN_NEVER - 1 };
	const struct cell_scan scan = {
		.key = RUN_BY_DUE, .from = &first, .n_from = 3, .to = &last, .n_to = 3
	};
	struct cell_cursor cursor = cell_table_scan(call, job->queue->tables.runs, &scan);
	const struct run *run;

	while (*n < MEND_RUNS && (run = cell_cursor_next(&cursor))) {
		if (!policy_is_put_off(&job->policy, run, now))
			continue;
		ids[*n] = cell_arena_strdup(cell_arena(call), run->id);
		if (!ids[(*n)++]) {
			(void)cell_cursor_end(&cursor);
			return no_memory(cell_error_slot(call), "the id of a run");
		}
	}
	return cell_cursor_end(&cursor);
}

int runs_check_clock(struct cell_call *call, struct job *job)
{
	const char *ids[MEND_RUNS];
	size_t n = 0;
	int err;

	if (!job->needs_clock_check || job->policy.kind == KIND_GONE)
		return 0;
	job->needs_clock_check = false;
	err = put_off_find(call, job, ids, &n);
	for (size_t i = 0; !err && i < n; i++)
		err = run_mend_time(call, job, ids[i]);
	if (err || n == MEND_RUNS)
		job->needs_clock_check = true;
	if (n)
		job_wake(job, 0);
	return err;
}
