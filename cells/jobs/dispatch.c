/*
 * One dispatch of a job. It reads the rows that matter, and starts what is due. A write
 * outside a transaction fails if the row has changed since this call read it. That, and the
 * unique slots, keep two nodes from starting one run.
 */
#include "debt.h"
#include "jobs.h"
#include "notes.h"
#include "replayed.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <sodium.h>
#include <sys/param.h>

/* A commit has at most 16 MiB. */
#define CLAIM_BYTES_MAX (4 << 20)

/* Take back the runs that nobody calls any more. */
static int orphans_settle(struct cell_call *call, struct job *job, struct runs running,
			  int64_t now)
{
	for (size_t i = 0; i < running.n; i++) {
		const struct run *run = &running.items[i];
		const bool is_ours = strcmp(run->node, job->queue->all->node) == 0;
		const struct outcome lost = { .was_sent = true,
					      .is_lost = true,
					      .due = now,
					      .was_interrupted = policy_is_excused(run),
					      .code = CELL_UNAVAILABLE,
					      .text = is_ours ? DEBT_LOST_HERE
							      : DEBT_LOST_ELSEWHERE };
		const enum due_step step =
			is_ours ? DUE_CLAIM : policy_lease_step(run, due_clock_now());
		int err;

		if (delivery_exists(job, run->token))
			continue;
		if (step == DUE_WAIT) {
			job_wake_for_lease(job, run);
			continue;
		}
		if (step == DUE_SHORTEN_LEASE)
			err = run_mend_time(call, job, run->id);
		else
			err = runs_settle(call, job, run->id, run->token, &lost);
		job_wake(job, 0);
		if (err)
			return err;
	}
	return 0;
}

/* The watch tells of each later change. But a lease that seems over may just be renewed. */
static int running_read(struct cell_call *call, struct job *job, struct runs *ret_runs)
{
	const int err = runs_read(causal_call(call), job, JOBS_STATE_RUNNING, 0, READ_HEADS,
				  ret_runs);

	for (size_t i = 0; !err && i < ret_runs->n; i++)
		if (policy_lease_step(&ret_runs->items[i], due_clock_now()) != DUE_WAIT)
			return runs_read(call, job, JOBS_STATE_RUNNING, 0, READ_HEADS,
					 ret_runs);
	return err;
}

/* ---- starting ---- */

/* Claim at most ROOM of the WAITING runs that are due, in the slots that RUNNING leaves. */
static int claim(struct cell_call *call, struct job *job, struct runs running,
		 struct runs waiting, size_t room)
{
	struct run *all =
		cell_arena_calloc(cell_arena(call), running.n + waiting.n + 1, sizeof *all);
	const int64_t now = cell_time_now();
	size_t n = 0, bytes = 0;
	struct run *claimed;
	bool is_suspect;
	int err;

	if (!all)
		return no_memory(cell_error_slot(call), "%zu runs", waiting.n);
	/* The hold has come during this dispatch. */
	if (job->is_held)
		return 0;
	if (job->closed_until > now) {
		job_wake(job, job->closed_until);
		return 0;
	}
	if (running.n)
		memcpy(all, running.items, running.n * sizeof *all);
	claimed = all + running.n;
	room = suspects_limit(job, waiting.items, MIN(room, waiting.n));
	for (; n < room; n++) {
		const struct run *run = &waiting.items[n];
		uint64_t token;

		if (!policy_is_due(&job->policy, run, now) || bytes >= CLAIM_BYTES_MAX) {
			job_wake(job, run->due);
			break;
		}
		if (job->yields && run->due <= now && now < run->due + JOB_YIELD_US) {
			job_wake(job, run->due + JOB_YIELD_US);
			break;
		}
		randombytes_buf(&token, sizeof token);
		claimed[n] = *run;
		policy_claim(&claimed[n], policy_free_slot(all, running.n + n),
			     job->queue->all->node, cut_token(job, token), due_clock_now());
		if (job->queue->all->has_gateway && policy_needs_lock(&job->policy))
			policy_note_lock_wait(&claimed[n]);
		bytes += run->n_input;
	}
	is_suspect = n && run_has_note(waiting.items, RUN_NOTE_SUSPECT);
	if (is_suspect)
		job->suspect_since_ns = cell_now_ns();
	job->is_claiming = n > 0;
	err = cell_table_put_all(call, job->queue->tables.runs, claimed, n);
	job->is_claiming = false;
	if (n && job->queue->all->membership.is_server)
		job->yields = err == CELL_ABORTED || err == CELL_ALREADY_EXISTS;
	if (err && is_suspect)
		suspect_end(job);
	if (err)
		return err;
	for (size_t i = 0; i < n; i++)
		delivery_start(call, job, &claimed[i], &waiting.items[i]);
	return 0;
}

static int start_due(struct cell_call *call, struct job *job, const struct job_policy *policy)
{
	const int64_t now = cell_time_now();
	struct runs running, waiting = { 0 };
	size_t room = 0;
	int err = running_read(call, job, &running);

	if (err)
		return err;
	err = orphans_settle(call, job, running, now);
	if (err)
		return err;
	if (job->is_held) {
		job->failure.code = 0;
		if (!policy_is_schedule(policy))
			return 0;
		/* It starts nothing, but health needs its alarm. */
		return schedule_dispatch(call, job, policy, policy->parallel, now);
	}
	if (running.n < policy->parallel) {
		room = policy->parallel - running.n;
		err = runs_read(causal_call(call), job, JOBS_STATE_WAITING, room, READ_BODIES,
				&waiting);
		if (err)
			return err;
		err = cuts_adopt(call, job, waiting.items, waiting.n);
		if (err)
			return err;
		job->oldest_due = waiting.n ? waiting.items->due : RUN_NEVER;
	}
	/* Only the cell's own queue has schedules. */
	if (!*job->queue->program) {
		err = schedule_dispatch(call, job, policy, running.n + waiting.n, now);
		if (err)
			return err;
	}
	if (!job->failure.code)
		return claim(call, job, running, waiting, room);

	/* The program was out of reach. One run at a time finds out whether it is back. */
	if (!running.n && (!waiting.n || !policy_is_due(policy, waiting.items, now)))
		job->failure.code = 0;
	if (waiting.n && job->hold_until > now) {
		job_wake(job, job->hold_until);
		return 0;
	}
	return claim(call, job, running, waiting, job->n_deliveries ? 0 : 1);
}

/* ---- health ---- */

/* Lower *DUE to that of JOB's first row in STATE. */
static int first_due_find(struct cell_call *call, const struct job *job, uint32_t state,
			  int64_t *due)
{
	struct runs first;
	const int err = runs_read(call, job, state, 1, READ_HEADS, &first);

	if (!err && first.n)
		*due = MIN(*due, first.items->due);
	return err;
}

/* A held job stands still once a run or its schedule is due. */
static int held_check(struct cell_call *call, struct job *job)
{
	int64_t due = RUN_NEVER;
	const int err = first_due_find(call, job, JOBS_STATE_WAITING, &due)
				?: first_due_find(call, job, RUN_ALARM, &due);

	if (err)
		return err;
	job->stalled_at = CELL_TIME_MAX;
	if (due > cell_time_now()) {
		job_wake(job, due);
		return 0;
	}
	job->stalled_at = due;
	/* The server that releases it may fail to tell this one. */
	if (job->queue->all->membership.is_server)
		job_wake(job, cell_time_now() + MESH_POLL_US);
	return 0;
}

/* It reads a row only if `oldest_due` is suspect, so a job that keeps up pays nothing. */
static int progress_check(struct cell_call *call, struct job *job)
{
	int err = 0;

	if (job->is_held)
		return held_check(call, job);
	if (job->policy.kind == KIND_GONE) {
		job->stalled_at = CELL_TIME_MAX;
		return 0;
	}
	if (due_is_overdue(job->oldest_due, due_clock_earliest())) {
		job->oldest_due = RUN_NEVER;
		err = first_due_find(call, job, JOBS_STATE_WAITING, &job->oldest_due);
	}
	if (err) {
		job->oldest_due = 0;
		return err;
	}
	job->stalled_at = CELL_TIME_MAX;
	if (due_is_overdue(job->oldest_due, due_clock_earliest()))
		job->stalled_at = job->oldest_due;
	else
		job_wake_if_overdue(job, job->oldest_due);
	return 0;
}

static int stuck_count(struct cell_call *call, struct job *job,
		       const struct job_policy *policy)
{
	uint64_t n_left = 0, n_paused = 0;
	int err = 0;

	job->last.code = 0;
	if (policy->kind == KIND_GONE && !job->has_alarm)
		err = runs_count_unfinished(call, job, &n_left);
	else if (policy->kind == KIND_WORKFLOW)
		err = runs_count(call, job, JOBS_STATE_PAUSED, &n_paused);
	if (!err)
		err = replayed_find(call, job, policy_stuck_state(policy), &job->has_doubts);
	if (!err && (policy->kind == KIND_WORKFLOW || policy->kind == KIND_GONE))
		err = runs_find_late_cancel(call, job, job->late_cancel)
			      ?: cuts_review(call, job);
	if (err)
		return err;
	job->n_left = n_left;
	job->n_paused = n_paused;
	return runs_count_given_up(call, job->queue->tables.runs, job->stored, policy,
				   &job->given_up);
}

/* A later run that succeeds mends a schedule, because it stands for the earlier times. */
static int last_failure_find(struct cell_call *call, struct job *job)
{
	const enum reading how = READ_BACKWARDS | READ_PAST;
	struct runs failed = { 0 }, done = { 0 };
	int err = runs_read(call, job, JOBS_STATE_FAILED, 1, how, &failed);

	if (!err && failed.n)
		err = runs_read(call, job, JOBS_STATE_DONE, 1, how, &done);
	job->last.code = 0;
	job->given_up.n = job->n_paused = 0;
	job->has_doubts = false;
	if (err || !failed.n || failed.items->due == job->made_good_at)
		return err;
	if (!done.n || done.items->due < failed.items->due)
		(void)cell_fail(&job->last,
				cell_status_from_wire(failed.items->status) ?: CELL_UNKNOWN,
				"%s", failed.items->error);
	return 0;
}

static int health_update(struct cell_call *call, struct job *job,
			 const struct job_policy *policy)
{
	int err;

	if (!job->needs_count && !job->last.code)
		return 0;
	job->needs_count = false;
	if (policy_replaces_runs(policy))
		err = last_failure_find(call, job);
	else
		err = stuck_count(call, job, policy);
	if (err)
		job->needs_count = true;
	return err;
}

static int sweep_if_due(struct cell_call *call, struct job *job)
{
	int64_t next;
	int err;

	if (job->sweep_at > cell_time_now())
		return 0;
	/* A run that ends meanwhile lowers it. */
	job->sweep_at = RUN_NEVER;
	err = runs_sweep(call, job, &next);
	if (err)
		job->sweep_at = 0;
	else if (next < job->sweep_at)
		job->sweep_at = next;
	return err;
}

int job_dispatch(struct cell_call *call, void *userdata)
{
	struct job *job = userdata;
	const struct job_policy policy = job->policy; /* the program may register meanwhile */
	int err = due_clock_open(job->queue->all->root, call);

	if (!err)
		err = replayed_review(call, job);
	if (!err && job->needs_hold_read)
		err = hold_read(call, job);
	if (!err)
		err = hold_dispatch(call, job);
	if (!err)
		err = start_due(call, job, &policy) ?: renames_mend_waiting(call, job);
	/* In another cell, its runs would escape the hold. */
	if (!err && !job->is_held)
		err = moves_dispatch(call, job);
	if (!err)
		err = runs_check_clock(call, job) ?: progress_check(call, job);
	if (!err)
		err = notes_dispatch(call, job, &policy);
	/* Another node was first. That may repeat, and health must not wait for it. */
	if (err == CELL_ABORTED || err == CELL_ALREADY_EXISTS)
		(void)health_update(call, job, &policy);
	if (err)
		return err;
	return health_update(call, job, &policy) ?: sweep_if_due(call, job);
}
