/*
 * Mends the times that a clock has stored while it was ahead. A *pass* reads all runs of a
 * job that are not due, in slices. Further passes follow while a wait is still to be moved.
 */
#include "jobs.h"

#include <cell/internal/text.h>
#include <sys/param.h>

/* One dispatch reads so many, and due runs start between two dispatches. */
#define SLICE_RUNS 256

struct mend {
	const struct job *job;
	const char *id;
	int64_t noticed; /* to move a wait: it then begins at this time; else 0 */
};

int64_t clock_latest(void)
{
	return MAX(cell_time_now(), due_clock_now());
}

/*
 * The wait that the program has chosen for RUN. It lasts from `at` to `until`. A workflow has
 * it in its last step of that name; a delay has no row. CELL_NOT_FOUND if there is none.
 */
static int wait_read(struct cell_call *call, const struct job *job, const struct run *run,
		     struct step *ret_wait)
{
	const char *sleep = text_after(run->waits_for, RUN_SLEEPS);
	struct step wait = { .run = run->key,
			     .kind = sleep ? STEP_SLEEP : STEP_AWAIT,
			     .name = sleep ?: text_after(run->waits_for, RUN_AWAITS) };
	const struct cell_scan scan = { .from = &wait,
					.n_from = 3,
					.to = &wait,
					.n_to = 3,
					.is_backwards = true,
					.limit = 1 };
	struct cell_cursor cursor;
	const struct step *last;

	if (!wait.name) {
		*ret_wait = (struct step){ .at = run->created, .until = run->due };
		return run->attempts ? CELL_NOT_FOUND : 0;
	}
	cursor = cell_table_scan(call, job->queue->tables.steps, &scan);
	last = cell_cursor_next(&cursor);
	if (!last)
		return cell_cursor_end(&cursor) ?: CELL_NOT_FOUND;
	*ret_wait = (struct step){ .run = wait.run,
				   .kind = wait.kind,
				   .name = wait.name,
				   .count = last->count,
				   .at = last->at,
				   .until = last->until };
	return cell_cursor_end(&cursor);
}

/* Let WAIT begin at NOTICED, in RUN and in its step. */
static int wait_move(struct cell_call *call, const struct job *job, struct run *run,
		     struct step wait, int64_t noticed)
{
	const struct cell_table *steps = job->queue->tables.steps;
	int err;

	run->due = noticed + (wait.until - wait.at);
	if (!wait.run) {
		run->created = noticed;
		return 0;
	}
	err = cell_table_get(call, steps, 0, &wait, &wait);
	if (err)
		return err;
	wait.at = noticed;
	wait.until = run->due;
	return cell_table_put(call, steps, &wait);
}

/* Change RUN, which waits. CELL_NOT_FOUND if it needs no change. */
static int waiting_mend(struct cell_call *call, const struct mend *mend, struct run *run)
{
	const int64_t now = clock_latest();
	struct step wait = { .until = RUN_NEVER };

	if (!policy_is_put_off(&mend->job->policy, run, now)) {
		const int err = wait_read(call, mend->job, run, &wait);

		if (err)
			return err;
	}
	/* With another end, a signal or a cancel has woken it. */
	if (wait.until != run->due) {
		run->due = MIN(cell_time_now(), due_clock_now());
		return 0;
	}
	if (!mend->noticed || !due_is_too_far(wait.at, now, 0))
		return CELL_NOT_FOUND;
	return wait_move(call, mend->job, run, wait, mend->noticed);
}

static int time_mend(struct cell_call *call, void *userdata)
{
	const struct mend *mend = userdata;
	struct run run;
	int err = job_run_get(call, mend->job, mend->id, &run);

	if (err)
		return err;
	if (run.state == JOBS_STATE_WAITING)
		err = waiting_mend(call, mend, &run);
	else if (run.state == JOBS_STATE_RUNNING &&
		 policy_lease_step(&run, due_clock_now()) == DUE_SHORTEN_LEASE)
		run.due = policy_lease_end(due_clock_now());
	else
		return 0;
	return err ?: cell_table_put(call, mend->job->queue->tables.runs, &run);
}

static int mend_commit(struct cell_call *call, struct mend mend)
{
	const int err = cell_atomically(call, time_mend, &mend);

	return err == CELL_NOT_FOUND ? 0 : err;
}

int run_mend_time(struct cell_call *call, const struct job *job, const char *id)
{
	return mend_commit(call, (struct mend){ .job = job, .id = id });
}

/* ---- a pass ---- */

static int64_t watched_us(const struct clock_check *check)
{
	if (!check->noticed_ns)
		return 0;
	return (int64_t)(cell_now_ns() - check->noticed_ns) / 1000;
}

/*
 * A wait that begins in the future comes from a clock that was ahead, or ours is behind. It
 * is moved only once its whole length has passed, which is right in both cases. Until then,
 * plan another pass.
 */
static int wait_check(struct cell_call *call, struct job *job, const struct run *run)
{
	struct clock_check *check = &job->clock_check;
	struct step wait;
	int64_t noticed, patience_us;
	const int err = wait_read(call, job, run, &wait);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (wait.until != run->due) {
		/* The workflow may go back to the same wait. */
		check->patience_us = MIN(check->patience_us, DUE_SKEW_US);
		return run_mend_time(call, job, run->id);
	}
	if (!due_is_too_far(wait.at, clock_latest(), 0))
		return 0;
	if (!check->noticed_ns)
		check->newest = MAX(check->newest, wait.at);
	/* A node that is still ahead has stored it since. That node moves it. */
	if (wait.at > check->newest)
		return 0;
	noticed = clock_latest() - watched_us(check);
	patience_us = wait.until - wait.at;
	if (check->noticed_ns && watched_us(check) >= patience_us)
		return mend_commit(call, (struct mend){ .job = job,
							.id = run->id,
							.noticed = noticed });
	check->patience_us = MIN(check->patience_us, patience_us);
	return 0;
}

static int slice_read(struct cell_call *call, const struct job *job, int64_t from,
		      struct runs *ret_runs)
{
	const struct run first = { .job = job->stored,
				   .state = JOBS_STATE_WAITING,
				   .due = MAX(from, clock_latest() + DUE_SKEW_US) };
	const struct run last = { .job = job->stored,
				  .state = JOBS_STATE_WAITING,
				  .due = RUN_NEVER - 1 };
	const struct cell_scan scan = { .key = RUN_BY_DUE,
					.from = &first,
					.n_from = 3,
					.to = &last,
					.n_to = 3,
					.limit = SLICE_RUNS };

	return runs_collect(call, cell_table_scan(call, job->queue->tables.runs, &scan),
			    READ_HEADS, ret_runs);
}

/* *RET_NEXT is the due time at which the next slice begins, or RUN_NEVER. */
static int slice_check(struct cell_call *call, struct job *job, int64_t from,
		       int64_t *ret_next)
{
	struct runs runs = { 0 };
	bool is_put_off = false;
	int err = slice_read(call, job, from, &runs);

	for (size_t i = 0; !err && i < runs.n; i++) {
		const struct run *run = &runs.items[i];

		is_put_off = policy_is_put_off(&job->policy, run, clock_latest());
		if (is_put_off)
			err = run_mend_time(call, job, run->id);
		else
			err = wait_check(call, job, run);
	}
	if (err)
		return err;
	*ret_next = RUN_NEVER;
	/* A mended run leaves the range, and others may have the same time. */
	if (runs.n == SLICE_RUNS)
		*ret_next = runs.items[runs.n - 1].due + (is_put_off ? 0 : 1);
	return 0;
}

/* The pauses between passes grow, so many waits of many lengths need only a few. */
static void pass_end(struct clock_check *check)
{
	const int64_t watched = watched_us(check);

	if (check->patience_us == RUN_NEVER)
		return;
	if (!check->noticed_ns)
		check->noticed_ns = cell_now_ns();
	check->again_at = cell_time_now() + MAX(check->patience_us - watched, watched / 16);
}

int runs_check_clock(struct cell_call *call, struct job *job)
{
	struct clock_check *check = &job->clock_check;

	if (job->policy.kind == KIND_GONE)
		return 0;
	if (check->again_at <= cell_time_now()) {
		check->from = 0;
		check->again_at = check->patience_us = RUN_NEVER;
	}
	if (check->from != RUN_NEVER) {
		const int err = slice_check(call, job, check->from, &check->from);

		if (err)
			return err;
		if (check->from == RUN_NEVER)
			pass_end(check);
	}
	job_wake(job, check->from == RUN_NEVER ? check->again_at : 0);
	return 0;
}
