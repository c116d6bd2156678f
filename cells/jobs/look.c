/*
 * One look at a job. It reads the rows that matter, and starts what is due. A write outside a
 * transaction fails if the row has changed since this call read it. That, and the unique
 * slots, keep two nodes from starting one run.
 */
#include "jobs.h"
#include "zone.h"

#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <sodium.h>

/* A commit has at most 16 MiB. */
#define CLAIM_BYTES_MAX (4 << 20)
#define SKEW_LOOK_US    CELL_TIME_SECOND

/* Take back the runs that nobody calls any more. */
static int orphans_settle(struct cell_call *call, struct job *job, struct run *running,
			  size_t n, int64_t now)
{
	int err = 0;

	for (struct run *run = running; !err && run < running + n; run++) {
		const bool is_ours = strcmp(run->node, job->book->all->node) == 0;
		const struct outcome lost = {
			.was_sent = true,
			.due = now,
			.was_interrupted = policy_is_excused(run),
			.code = CELL_UNAVAILABLE,
			.text = is_ours ? "the cell jobs has lost the attempt"
					: "its node has stopped"
		};

		if (flight_exists(job, run->token))
			continue;
		if (!is_ours && run->due > now) {
			job_wake(job, run->due);
			continue;
		}
		err = runs_settle(call, job, run->id, run->token, &lost);
		job_wake(job, 0);
	}
	return err;
}

/* ---- schedules ---- */

struct ringing {
	struct job *job;
	struct run *alarm;
	int64_t due; /* of the run to add; or RUN_NEVER */
};

static int ring(struct cell_call *call, void *userdata)
{
	const struct ringing *ringing = userdata;
	const struct tables *tables = &ringing->job->book->tables;
	char id[TEXT_TIME_SIZE];
	struct run run = { ringing->job->stored, id, .due = ringing->due };
	int err = 0;

	if (ringing->due != RUN_NEVER) {
		(void)time_print(id, ringing->due);
		err = cell_jobs_run_add(call, tables, &run, true);
	}
	/* After a clock was set back, an earlier run of this time may be unfinished. */
	return err && err != CELL_ALREADY_EXISTS
		       ? err
		       : cell_table_put(call, tables->runs, ringing->alarm);
}

/* While N_ACTIVE runs leave no room, the alarm stays due. So missed times can become one. */
static int alarm_look(struct cell_call *call, struct job *job,
		      const struct job_policy *policy, size_t n_active, int64_t now)
{
	struct run alarm = { .job = job->stored, .id = "" };
	struct ringing ringing = { job, &alarm, RUN_NEVER };
	struct firing firing;
	int err = cell_table_get(call, job->book->tables.runs, RUN_BY_ID, &alarm, &alarm);

	if (err || alarm.due > now)
		job->skew.code = 0;
	if (!policy_is_schedule(policy))
		return err == CELL_NOT_FOUND
			       ? 0
			       : err ?: cell_table_delete(call, job->book->tables.runs, &alarm);
	if (err == CELL_NOT_FOUND ||
	    (!err && !policy_keeps_alarm(policy, &alarm, now, zone_offset))) {
		alarm = (struct run){ job->stored,
				      "",
				      RUN_ALARM,
				      policy_next(policy, now, zone_offset),
				      .key = "",
				      .node = "",
				      .error = "",
				      .created = now,
				      .waits_for = policy->schedule };
		/* Only so that health says it early. */
		(void)mesh_look(job->book->all, call);
	} else if (err || alarm.due > now || n_active >= policy->parallel) {
		if (!err && alarm.due > now)
			job_wake(job, alarm.due);
		return err;
	} else {
		firing = policy_fire(policy, alarm.due, now, zone_offset);
		err = firing.starts ? mesh_claim(call, job, alarm.due, &firing) : 0;
		if (err)
			return err;
		if (firing.starts && job->skew.code) {
			job_wake(job, now + SKEW_LOOK_US);
			return 0;
		}
		ringing.due = firing.starts ? alarm.due : RUN_NEVER;
		alarm.due = firing.next;
	}
	job_wake(job, 0);
	return cell_atomically(call, ring, &ringing);
}

/* ---- starting ---- */

/* Claim those of the N WAITING runs that are due, in the slots that RUNNING leaves. */
static int claim(struct cell_call *call, struct job *job, const struct run *running,
		 size_t n_running, const struct run *waiting, size_t n, size_t room)
{
	struct run *all = cell_arena_calloc(cell_arena(call), n_running + n + 1, sizeof *all);
	struct run *claimed = all + n_running;
	const int64_t now = cell_time_now();
	size_t i = 0, bytes = 0;
	int err;

	if (!all)
		return no_memory(cell_error_slot(call), "%zu runs", n);
	if (n_running)
		memcpy(all, running, n_running * sizeof *all);
	for (; i < n && i < room && policy_is_due(&job->policy, &waiting[i], now) &&
	       bytes < CLAIM_BYTES_MAX;
	     i++) {
		uint64_t token;

		randombytes_buf(&token, sizeof token);
		claimed[i] = waiting[i];
		policy_claim(&claimed[i], policy_free_slot(all, n_running + i),
			     job->book->all->node, token, now);
		if (job->book->all->has_gateway && policy_needs_lock(&job->policy))
			policy_note_lock_wait(&claimed[i]);
		bytes += waiting[i].n_input;
	}
	if (i < n && i < room)
		job_wake(job, waiting[i].due);
	err = cell_table_put_all(call, job->book->tables.runs, claimed, i);
	for (size_t k = 0; !err && k < i; k++)
		flight_start(call, job, &claimed[k], waiting[k].due);
	return err;
}

static int start_due(struct cell_call *call, struct job *job, const struct job_policy *policy)
{
	const int64_t now = cell_time_now();
	struct run *running = NULL, *waiting = NULL;
	size_t n_running = 0, n_waiting = 0, room;
	int err =
		runs_read(call, job, JOBS_STATE_RUNNING, 0, READ_HEADS, &running, &n_running)
			?: orphans_settle(call, job, running, n_running, now);

	room = n_running < policy->parallel ? policy->parallel - n_running : 0;
	if (!err && room)
		err = runs_read(call, job, JOBS_STATE_WAITING, room, READ_BODIES, &waiting,
				&n_waiting);
	if (!err && !*job->book->program)
		err = alarm_look(call, job, policy, n_running + n_waiting, now);
	if (err || !job->failure.code)
		return err ?: claim(call, job, running, n_running, waiting, n_waiting, room);
	/* One run at a time finds out whether the program is back. */
	if (!n_running && (!n_waiting || !policy_is_due(policy, waiting, now)))
		job->failure.code = 0;
	if (n_waiting && job->hold_until > now) {
		job_wake(job, job->hold_until);
		return 0;
	}
	return claim(call, job, running, n_running, waiting, n_waiting,
		     room && !job->n_flights);
}

/* ---- health ---- */

/* A later run that succeeds mends a schedule. A workflow that fails has been undone. */
static int stuck_count(struct cell_call *call, struct job *job, enum kind kind)
{
	const uint32_t state = kind == KIND_TASK ? JOBS_STATE_FAILED : JOBS_STATE_PAUSED;
	uint64_t n = 0;
	int err = kind == KIND_GONE ? runs_count_unfinished(call, job, &n)
				    : runs_count(call, job, state, &n);

	job->n_stuck = n;
	return err;
}

static int last_find(struct cell_call *call, struct job *job)
{
	struct run *failed = NULL, *done = NULL;
	size_t n_failed = 0, n_done = 0;
	int err = runs_read(call, job, JOBS_STATE_FAILED, 1, READ_BACKWARDS | READ_PAST,
			    &failed, &n_failed);

	if (!err && n_failed)
		err = runs_read(call, job, JOBS_STATE_DONE, 1, READ_BACKWARDS | READ_PAST,
				&done, &n_done);
	job->last.code = 0;
	if (!err && n_failed && (!n_done || done->due < failed->due))
		(void)cell_fail(&job->last,
				cell_status_from_wire(failed->status) ?: CELL_UNKNOWN, "%s",
				failed->error);
	return err;
}

int look(struct cell_call *call, void *userdata)
{
	struct job *job = userdata;
	const struct job_policy policy = job->policy; /* the program may register meanwhile */
	int64_t next;
	int err = start_due(call, job, &policy);

	if (!err && (job->needs_count || job->last.code)) {
		job->needs_count = false;
		err = policy_is_schedule(&policy) ? last_find(call, job)
						  : stuck_count(call, job, policy.kind);
		job->needs_count |= err != 0;
	}
	if (err || job->sweep_at > cell_time_now())
		return err;
	job->sweep_at = RUN_NEVER;
	err = runs_sweep(call, job, &next);
	if (err || next < job->sweep_at)
		job->sweep_at = err ? 0 : next;
	return err;
}
