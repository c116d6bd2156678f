/*
 * From a schedule to its runs. Each schedule has one row that is no run, its *alarm*. That
 * row has the next due time.
 */
#include "jobs.h"
#include "replayed.h"

#include <cell/internal/held.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/zone.h>
#include <sys/param.h>

#define SKEW_RETRY_US CELL_TIME_SECOND

/* One commit. */
struct alarm_change {
	struct job *job;
	struct run *alarm;
	int64_t run_due; /* of the run to add; or RUN_NEVER */
};

static int alarm_commit(struct cell_call *call, void *userdata)
{
	const struct alarm_change *change = userdata;
	const struct tables *tables = &change->job->queue->tables;
	char id[TEXT_TIME_SIZE];
	struct run run = { .job = change->job->stored, .id = id, .due = change->run_due };

	if (change->run_due != RUN_NEVER) {
		int err;

		(void)time_print(id, change->run_due);
		err = cell_jobs_run_add(call, tables, &run, true);
		/* After a clock was set back, a run of this time may be unfinished. */
		if (err && err != CELL_ALREADY_EXISTS)
			return err;
	}
	return cell_table_put(call, tables->runs, change->alarm);
}

static int alarm_store(struct cell_call *call, struct job *job, struct run *alarm,
		       int64_t run_due)
{
	struct alarm_change change = { .job = job, .alarm = alarm, .run_due = run_due };

	job_wake(job, 0);
	return cell_atomically(call, alarm_commit, &change);
}

static int alarm_reset(struct cell_call *call, struct job *job,
		       const struct job_policy *policy, int64_t now)
{
	struct run alarm = {
		.job = job->stored,
		.id = "",
		.state = RUN_ALARM,
		.due = policy_next(policy, now, zone_offset),
		.key = "",
		.node = "",
		.error = "",
		.created = now,
		.waits_for = policy->schedule,
	};

	/* Only so that health names a missing cluster early. */
	(void)mesh_refresh(job->queue->all, call);
	return alarm_store(call, job, &alarm, RUN_NEVER);
}

static int alarm_fire(struct cell_call *call, struct job *job,
		      const struct job_policy *policy, struct run *alarm, int64_t now)
{
	const int64_t due = alarm->due;
	struct firing firing = policy_fire(policy, due, now, zone_offset);

	if (due <= replayed_skipped())
		firing = (struct firing){
			.next = policy_next(policy, MIN(now, replayed_skipped()), zone_offset)
		};
	if (firing.starts) {
		int err = mesh_claim(call, job, due, &firing);

		if (err)
			return err;
	}
	if (firing.starts && job->skew.code) {
		job_wake(job, now + SKEW_RETRY_US);
		return 0;
	}
	alarm->due = firing.next;
	return alarm_store(call, job, alarm, firing.starts ? due : RUN_NEVER);
}

/*
 * The job is no schedule any more. If it is gone, so is the need for its unfinished runs. The
 * alarm stays while N_RUNNING of them may come back.
 */
static int schedule_end(struct cell_call *call, struct job *job,
			const struct job_policy *policy, struct run *alarm, size_t n_running)
{
	struct runs waiting = { 0 };
	int err = 0;

	if (policy->kind == KIND_GONE)
		err = runs_read(call, job, JOBS_STATE_WAITING, 0, READ_HEADS, &waiting);
	for (size_t i = 0; !err && i < waiting.n; i++)
		err = cell_jobs_run_cancel(call, &job->queue->tables, job->stored,
					   waiting.items[i].id, false);
	if (err || (policy->kind == KIND_GONE && n_running))
		return err;
	return cell_table_delete(call, job->queue->tables.runs, alarm);
}

int schedule_dispatch(struct cell_call *call, struct job *job,
		      const struct job_policy *policy, size_t n_active, int64_t now)
{
	struct run alarm = { .job = job->stored, .id = "" };
	int err = cell_table_get(call, job->queue->tables.runs, RUN_BY_ID, &alarm, &alarm);
	bool is_held = false;

	job->has_alarm = !err;
	if (err || alarm.due > now)
		job->skew.code = 0;
	if (err == CELL_NOT_FOUND && !policy_is_schedule(policy))
		return 0;
	if (err == CELL_NOT_FOUND)
		return alarm_reset(call, job, policy, now);
	if (err)
		return err;
	if (!policy_is_schedule(policy))
		return schedule_end(call, job, policy, &alarm, n_active);
	if (!policy_keeps_alarm(policy, &alarm, now, zone_offset))
		return alarm_reset(call, job, policy, now);
	if (alarm.due > now) {
		job_wake(job, alarm.due);
		return 0;
	}
	/* The alarm stays due, so that missed times can become one. */
	if (n_active >= policy->parallel)
		return 0;
	err = hold_follow(call, job);
	if (err || job->is_held)
		return err;
	err = held_ask(call, HELD_SCHEDULES, &is_held);
	if (!err && is_held)
		job_wake(job, now + HELD_POLL_MS * INT64_C(1000));
	if (err || is_held)
		return err;
	return alarm_fire(call, job, policy, &alarm, now);
}
