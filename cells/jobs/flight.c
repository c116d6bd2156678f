/* One attempt: a call of the program, the lease while it lasts, and its outcome. */
#include "jobs.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deliver.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/raw.h>
#include <stdio.h>
#include <stdlib.h>

#define HOLD_FIRST_MS 100
#define HOLD_MAX_MS   10000
#define SETTLE_TRIES  8
#define DAY_S         86400
/* From a lost connection to the end of its process. It fits into the lease. */
#define END_MS 10000

struct flight {
	struct list node;
	struct job *job;
	struct cell_arena arena; /* of the run */
	struct run run;
	int64_t due; /* before its claim */
	struct cell_event event;
	bool is_dropped;
	bool is_unfit; /* only another version can continue the run */
	/* The instance of this node that has the call, and what cellcore says of it. */
	uint64_t instance;
	bool is_retired, has_ended;
	char reason[CELL_ERROR_TEXT_MAX];
};

static struct flight *flight_find(const struct job *job, uint64_t token)
{
	struct flight *flight;

	list_walk(flight, &job->flights, struct flight, node)
		if (flight->run.token == token)
			return flight;
	return NULL;
}

bool flight_exists(const struct job *job, uint64_t token)
{
	return flight_find(job, token);
}

static void on_answer(void *flight)
{
	cell_event_set(&((struct flight *)flight)->event);
}

static void on_lost(void *flight)
{
	((struct flight *)flight)->is_dropped = true;
	on_answer(flight);
}

void flight_drop(struct job *job, uint64_t token)
{
	struct flight *flight = flight_find(job, token);

	if (flight)
		on_lost(flight);
}

static void flights_each(struct jobs *all, void (*fn)(struct flight *, const void *),
			 const void *userdata)
{
	struct flight *flight;
	struct book *book;
	struct job *job;

	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node)
			list_walk(flight, &job->flights, struct flight, node)
				fn(flight, userdata);
}

static void flight_hear(struct flight *flight, const void *userdata)
{
	const struct core_instance_info *info = userdata;

	if (info->instance != flight->instance || info->state == CORE_INSTANCE_STATE_READY ||
	    info->state == CORE_INSTANCE_STATE_STARTING || flight->has_ended)
		return;
	flight->has_ended = info->state != CORE_INSTANCE_STATE_DRAINING;
	/* Its reason is still that of the drain. */
	if (flight->is_retired && !info->retired)
		(void)snprintf(flight->reason, sizeof flight->reason,
			       "it crashed while it drained");
	else
		(void)snprintf(flight->reason, sizeof flight->reason, "%s", info->reason);
	flight->is_retired = info->retired;
	cell_event_set(&flight->event);
}

static void on_instance(void *all, const struct core_instance_info *info, const char *)
{
	if (info)
		flights_each(all, flight_hear, info);
}

static void flight_wake(struct flight *flight, const void *)
{
	cell_event_set(&flight->event);
}

static void before_drain(struct cell_call *, void *userdata)
{
	struct jobs *all = userdata;

	all->is_draining = true;
	flights_each(all, flight_wake, NULL);
}

int flights_watch(struct jobs *all, struct cell_call *call)
{
	cell_before_drain(call, before_drain, all);
	cell_on_instance(call, on_instance, all);
	return core_watch(call, &(struct core_watch_request){ .cell = "" });
}

static bool is_draining(const struct flight *flight)
{
	return flight->is_retired || flight->job->book->all->is_draining;
}

/* A drain is noted at its start: at its end, this cell or the database may be gone. */
static int renew(struct cell_call *call, void *userdata)
{
	struct flight *flight = userdata;
	const struct cell_table *table = flight->job->book->tables.runs;
	struct run run;
	int err = cell_table_get(cell_within_ms(call, RENEW_MS), table, RUN_BY_ID,
				 &flight->run, &run);

	flight->is_dropped |= err == CELL_NOT_FOUND ||
			      (!err && run.token != flight->run.token) ||
			      (!err && run.state == JOBS_STATE_CANCELLED);
	if (err || flight->is_dropped || run.state != JOBS_STATE_RUNNING)
		return err;
	run.due = cell_time_now() + LEASE_US;
	if (is_draining(flight))
		policy_note_drain(&run);
	else if (policy_is_excused(&run))
		run.error = "";
	return cell_table_put(cell_within_ms(call, RENEW_MS), table, &run);
}

/* The call with the run's key and values, and the job's deadline. */
static struct cell_call *call_for(struct cell_call *call, const struct flight *flight)
{
	const struct job *job = flight->job;
	char token[24], keep[24];

	(void)snprintf(token, sizeof token, "%" PRIu64, flight->run.token);
	/* The pauses between attempts last up to an hour each. */
	(void)snprintf(keep, sizeof keep, "%" PRId64,
		       job->policy.keep_us / CELL_TIME_SECOND + DAY_S +
			       job->policy.retries * INT64_C(3600));
	if (flight->run.n_trace == RUN_TRACE_BYTES)
		cell_call_set_trace(call, flight->run.trace);
	call = cell_with_key(call, flight->run.key, strlen(flight->run.key));
	call = cell_with_value(call, RUN_VALUE_ID, flight->run.id);
	call = cell_with_value(call, RUN_VALUE_TOKEN, token);
	call = cell_with_value(call, "cell-keep", keep);
	return cell_within_ms(cell_to(call, job->program, 0),
			      (uint64_t)job->policy.timeout_us / 1000);
}

/* Until FUTURE, a call in CALL, is ready or given up. */
static void answer_wait(struct cell_call *task, struct cell_call *call, struct flight *flight,
			struct cell_future *future)
{
	bool must_renew = is_draining(flight);

	flight->instance = cell_future_instance(future);
	cell_future_notify(future, on_answer, flight);
	while (!flight->is_dropped && !cell_future_is_ready(future) &&
	       !cell_call_is_cancelled(call)) {
		if (must_renew) {
			/* A step of the workflow, or a signal, may have changed the row. */
			must_renew = cell_call_apart(task, renew, flight) == CELL_ABORTED;
			continue;
		}
		must_renew =
			cell_event_wait(cell_within_ms(call, RENEW_MS), &flight->event) < 0 ||
			is_draining(flight);
	}
}

/* The connection was lost during the attempt. Find out why, and say it in TASK. */
static int loss_explain(struct cell_call *task, struct flight *flight,
			struct outcome *outcome)
{
	struct cell_call *briefly = cell_within_ms(task, END_MS);
	const struct cell_error lost = *cell_error(task);
	const char *program = flight->job->program;

	if (!flight->instance)
		return cell_refuse(task, outcome->code,
				   "%s; it ran on another node, see `cell ps --mesh`",
				   lost.text);
	while (!flight->has_ended && cell_event_wait(briefly, &flight->event) == 0)
		continue;
	outcome->was_interrupted = flight->is_retired;
	if (!flight->has_ended)
		return cell_refuse(task, outcome->code, "%s", lost.text);
	return cell_refuse(task, outcome->code, "%s has ended: %s", program, flight->reason);
}

static int deliver(struct cell_call *task, struct flight *flight, struct outcome *outcome)
{
	static struct cell_ref none = { .cell = "" };
	const char *name = cell_arena_strdup(cell_arena(task), flight->job->method) ?: "";
	const struct cell_method method = { name,
					    name,
					    cell_method_hash(name),
					    .channel = CELL_CHANNEL_DELIVER,
					    .in = &cell_raw_type,
					    .out = &cell_raw_type };
	const struct cell_raw request = { flight->run.input, flight->run.n_input };
	struct cell_call *call = call_for(task, flight);
	struct cell_future future = cell_invoke_start(call, &none, &method, &request);
	const struct cell_error at_start = *cell_error(call);
	struct cell_raw reply = { 0 };
	bool was_lost;

	answer_wait(task, call, flight, &future);
	was_lost = cell_future_was_lost(&future);
	outcome->was_interrupted = cell_future_was_cut(&future);
	outcome->code = cell_future_take(&future, &reply, &outcome->was_sent);
	outcome->output = reply.bytes;
	outcome->n_output = reply.len;
	if (future.err)
		return cell_refuse(call, future.err, "%s", at_start.text);
	if (outcome->code && !cell_call_left_ns(call))
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
				   "the attempt took longer than its `timeout`");
	if (outcome->code == CELL_UNIMPLEMENTED &&
	    (flight->job->is_renamed || flight->job->is_partial))
		outcome->was_sent = false;
	if (was_lost && outcome->was_sent)
		return loss_explain(task, flight, outcome);
	/* A runtime may answer for a handler that it cancels. A node that stops loses locks. */
	if (outcome->code && is_draining(flight) &&
	    (outcome->code == CELL_CANCELLED || flight->is_dropped))
		outcome->was_interrupted = true;
	/* Only the workflow itself ends its run well. */
	if (!outcome->code && flight->job->policy.kind == KIND_WORKFLOW)
		return cell_refuse(call, CELL_INTERNAL, "a wrapper has skipped the workflow");
	return outcome->code;
}

/* In a mesh, a lock keeps the runs of a schedule apart. The wait for it is no attempt. */
static int lock_take(struct cell_call *call, struct flight *flight,
		     struct cell_lock **ret_lock)
{
	const struct cell_lock_options options = { .on_lost = on_lost, .userdata = flight };
	const struct job *job = flight->job;
	char name[sizeof "jobs/" + JOB_NAME_SIZE];
	int err;

	if (!policy_needs_lock(&job->policy))
		return 0;
	err = mesh_look(job->book->all, call);
	if (err || !job->book->all->has_cluster)
		return err;
	(void)snprintf(name, sizeof name, "jobs/%s", job->name);
	cell_idle_begin(call);
	err = cell_lock_take(call, name, &options, ret_lock);
	cell_idle_end(call);
	return err;
}

/* The wait for the lock is over. From here on the attempt counts. */
static int attempt_begin(struct cell_call *call, struct flight *flight)
{
	int err;

	if (!policy_is_excused(&flight->run))
		return 0;
	err = cell_call_apart(call, renew, flight);
	if (flight->is_dropped)
		return cell_refuse(call, CELL_CANCELLED, "it was cancelled");
	return err;
}

static int steps_check(struct cell_call *call, void *userdata)
{
	struct flight *flight = userdata;

	return passed_check_run(call, flight->job, &flight->run, &flight->is_unfit);
}

static void reach_note(struct job *job, const struct outcome *outcome)
{
	const int64_t now = cell_time_now();

	if (outcome->was_sent) {
		job->n_attempts++;
		job->failure.code = 0;
		job->hold_ms = 0;
		return;
	}
	(void)cell_fail(&job->failure, outcome->code ?: CELL_UNAVAILABLE, "%s", outcome->text);
	if (job->hold_until > now)
		return;
	job->hold_ms = backoff_next(job->hold_ms, HOLD_FIRST_MS, HOLD_MAX_MS);
	job->hold_until = now + (int64_t)job->hold_ms * 1000;
}

static void flight_end(struct flight *flight)
{
	struct job *job = flight->job;

	list_unlink(&flight->node);
	job->n_flights--;
	job_wake(job, 0);
	condition_wake(&job->book->all->rested);
	cell_arena_deinit(&flight->arena);
	free(flight);
}

static void flight_task(struct cell_call *call, void *userdata)
{
	struct flight *flight = userdata;
	struct outcome outcome = { .due = flight->due };
	struct cell_lock *lock = NULL;
	struct cell_error why;

	outcome.code = lock_take(call, flight, &lock) ?: attempt_begin(call, flight);
	if (!outcome.code) {
		outcome.code = cell_call_apart(call, steps_check, flight);
		outcome.pauses = flight->is_unfit;
	}
	if (!outcome.code)
		outcome.code = deliver(call, flight, &outcome);
	why = *cell_error(call);
	outcome.text = cell_jobs_error_text(&why);
	if (!outcome.pauses)
		reach_note(flight->job, &outcome);
	/* If this fails for good, the next look finds the run without a flight. */
	for (unsigned n = 0; n < SETTLE_TRIES; n++)
		if (runs_settle(call, flight->job, flight->run.id, flight->run.token,
				&outcome) == 0 ||
		    cell_sleep_ms(call, backoff_nth(n, HOLD_FIRST_MS, HOLD_MAX_MS)) < 0)
			break;
	cell_lock_release(call, lock);
	flight_end(flight);
}

void flight_start(struct cell_call *call, struct job *job, const struct run *run, int64_t due)
{
	const struct outcome no_room = {
		.due = due, .text = "the cell jobs has no room for another call"
	};
	struct flight *flight = calloc(1, sizeof *flight);

	if (flight) {
		flight->job = job;
		flight->due = due;
		list_append(&job->flights, &flight->node);
		job->n_flights++;
		job->book->all->n_started++;
		if (run_copy(&flight->arena, run, &flight->run) &&
		    cell_spawn_task(job->book->all->root, flight_task, flight) == 0)
			return;
		flight_end(flight);
	}
	reach_note(job, &no_room);
	(void)runs_settle(call, job, run->id, run->token, &no_room);
}
