/* Mends the times that a clock has stored while it was ahead. */
#include "jobs.h"

#include <cell/internal/memory.h>
#include <sys/param.h>

/* One dispatch reads so many, and due runs start between two dispatches. */
#define SLICE_RUNS 256

struct slice {
	const char *put_off[SLICE_RUNS]; /* ids */
	size_t n_put_off;
	int64_t next; /* the due time at which the next slice begins, or RUN_NEVER */
};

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

/* Runs with a delay may come first in the index, so the slices cover all that are not due. */
static int slice_read(struct cell_call *call, const struct job *job, int64_t from,
		      struct slice *slice)
{
	const int64_t now = latest_now();
	const struct run first = { .job = job->stored,
				   .state = JOBS_STATE_WAITING,
				   .due = MAX(from, now + DUE_SKEW_US) };
	const struct run last = { .job = job->stored,
				  .state = JOBS_STATE_WAITING,
				  .due = RUN_NEVER - 1 };
	const struct cell_scan scan = { .key = RUN_BY_DUE,
					.from = &first,
					.n_from = 3,
					.to = &last,
					.n_to = 3,
					.limit = SLICE_RUNS };
	struct cell_cursor cursor = cell_table_scan(call, job->queue->tables.runs, &scan);
	const struct run *run;
	size_t n_read = 0;

	while ((run = cell_cursor_next(&cursor))) {
		if (policy_is_put_off(&job->policy, run, now)) {
			const char *id = cell_arena_strdup(cell_arena(call), run->id);

			if (!id) {
				(void)cell_cursor_end(&cursor);
				return no_memory(cell_error_slot(call), "the id of a run");
			}
			slice->put_off[slice->n_put_off++] = id;
		}
		/* Mended runs leave the range, and others may have the same time. */
		if (++n_read == SLICE_RUNS)
			slice->next = slice->n_put_off ? run->due : run->due + 1;
	}
	return cell_cursor_end(&cursor);
}

int runs_check_clock(struct cell_call *call, struct job *job)
{
	const int64_t from = job->clock_check_from;
	struct slice slice = { .next = RUN_NEVER };
	int err;

	if (from == RUN_NEVER || job->policy.kind == KIND_GONE)
		return 0;
	/* A rescan lowers it meanwhile. */
	job->clock_check_from = RUN_NEVER;
	err = slice_read(call, job, from, &slice);
	for (size_t i = 0; !err && i < slice.n_put_off; i++)
		err = run_mend_time(call, job, slice.put_off[i]);
	job->clock_check_from = MIN(job->clock_check_from, err ? from : slice.next);
	if (slice.n_put_off || slice.next != RUN_NEVER)
		job_wake(job, 0);
	return err;
}
