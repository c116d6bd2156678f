/* One attempt: a call of the program, the lease while it lasts, and its outcome. */
#include "debt.h"
#include "handle.h"
#include "jobs.h"
#include "stand_in.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deliver.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/raw.h>
#include <cell/jobs.h>
#include <cell/permanent.h>
#include <stdio.h>
#include <stdlib.h>

#define HOLD_FIRST_MS 100
#define HOLD_MAX_MS   10000
#define SETTLE_TRIES  8
#define N_VALUES      4
#define DAY_S         86400
/* From a lost connection to the end of its process. It fits into the lease. */
#define END_MS  10000
#define LONG_NS UINT64_C(2000000000)

struct delivery {
	struct list node;
	struct job *job;
	struct cell_arena arena; /* of the run */
	struct run run;
	int64_t due;   /* before its claim */
	bool is_first; /* no attempt has reached the program before */
	/* The notes before its claim. */
	bool is_suspect, is_in_step;
	bool is_calling; /* the program has the call */
	bool is_shared;  /* it has lost its connection together with others */
	uint64_t started_ns;
	struct cell_event event;
	bool is_dropped;
	bool is_refused;      /* by an instance that names no steps */
	bool is_incompatible; /* only another version can continue the run */
	/* The instance of this node that has the call, and what cellcore says of it. */
	uint64_t instance;
	bool is_retired, has_ended;
	char reason[CELL_ERROR_TEXT_MAX];
};

static struct delivery *delivery_find(const struct job *job, uint64_t token)
{
	struct delivery *delivery;

	list_walk(delivery, &job->deliveries, struct delivery, node)
		if (delivery->run.token == token)
			return delivery;
	return NULL;
}

bool delivery_exists(const struct job *job, uint64_t token)
{
	return delivery_find(job, token);
}

uint64_t deliveries_count_unsure(const struct job *job)
{
	const struct delivery *delivery;
	uint64_t n = 0;

	list_walk(delivery, &job->deliveries, struct delivery, node)
		if (delivery->run.attempts > 1 ||
		    cell_now_ns() - delivery->started_ns > LONG_NS)
			n++;
	return n;
}

static void on_answer(void *delivery)
{
	cell_event_set(&((struct delivery *)delivery)->event);
}

static void on_lost(void *delivery)
{
	((struct delivery *)delivery)->is_dropped = true;
	on_answer(delivery);
}

void delivery_drop(struct job *job, uint64_t token)
{
	struct delivery *delivery = delivery_find(job, token);

	if (delivery)
		on_lost(delivery);
}

static void deliveries_each(struct jobs *all, void (*fn)(struct delivery *, const void *),
			    const void *userdata)
{
	struct delivery *delivery;
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			list_walk(delivery, &job->deliveries, struct delivery, node)
				fn(delivery, userdata);
}

static void delivery_note_instance(struct delivery *delivery, const void *userdata)
{
	const struct core_instance_info *info = userdata;

	if (info->instance != delivery->instance ||
	    info->state == CORE_INSTANCE_STATE_READY ||
	    info->state == CORE_INSTANCE_STATE_STARTING || delivery->has_ended)
		return;
	delivery->has_ended = info->state != CORE_INSTANCE_STATE_DRAINING;
	/* Its reason is still that of the drain. */
	if (delivery->is_retired && !info->retired)
		(void)snprintf(delivery->reason, sizeof delivery->reason,
			       "it crashed while it drained");
	else
		(void)snprintf(delivery->reason, sizeof delivery->reason, "%s", info->reason);
	delivery->is_retired = info->retired;
	cell_event_set(&delivery->event);
}

/* An instance of PROGRAM has ended. It may have been the last older one. */
static void older_instances_forget(struct jobs *all, const char *program)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (strcmp(job->program, program) == 0)
				job->has_older_instance = false;
}

static void on_instance(void *userdata, const struct core_instance_info *info,
			const char *cell)
{
	struct jobs *all = userdata;

	membership_on_instance(&all->membership, info, cell);
	if (!info)
		return;
	deliveries_each(all, delivery_note_instance, info);
	if (info->state != CORE_INSTANCE_STATE_READY &&
	    info->state != CORE_INSTANCE_STATE_STARTING)
		older_instances_forget(all, info->cell);
}

static void delivery_wake(struct delivery *delivery, const void *)
{
	cell_event_set(&delivery->event);
}

static void before_drain(struct cell_call *, void *userdata)
{
	struct jobs *all = userdata;

	all->is_draining = true;
	deliveries_each(all, delivery_wake, NULL);
}

int deliveries_watch(struct jobs *all, struct cell_call *call)
{
	cell_before_drain(call, before_drain, all);
	cell_on_instance(call, on_instance, all);
	return core_watch(call, &(struct core_watch_request){ .cell = "" });
}

static bool is_draining(const struct delivery *delivery)
{
	return delivery->is_retired || delivery->job->queue->all->is_draining;
}

/* A drain is noted at its start: at its end, this cell or the database may be gone. */
static int renew(struct cell_call *call, void *userdata)
{
	struct delivery *delivery = userdata;
	const struct job *job = delivery->job;
	struct run run;
	int err = job_run_get(cell_within_ms(call, RENEW_MS), job, delivery->run.id, &run);

	if (err == CELL_NOT_FOUND)
		delivery->is_dropped = true;
	if (err)
		return err;
	if (run.token != delivery->run.token || run.state == JOBS_STATE_CANCELLED)
		delivery->is_dropped = true;
	if (delivery->is_dropped || run.state != JOBS_STATE_RUNNING)
		return 0;
	run.due = policy_lease_end(due_clock_now());
	if (is_draining(delivery))
		policy_note_drain(&run);
	else if (policy_is_excused(&run))
		run.error = "";
	return cell_table_put(cell_within_ms(call, RENEW_MS), job->queue->tables.runs, &run);
}

/* Whether only a program that names its steps takes the attempt. */
static bool needs_names(const struct delivery *delivery)
{
	return delivery->job->policy.kind == KIND_WORKFLOW &&
	       debt_token_has(delivery->run.token, DEBT_TAG_NAMED);
}

/* The values of a delivery's call. */
struct values {
	char token[24], keep[24], handle[HANDLE_SIZE];
	struct jobs_value items[N_VALUES];
};

static void values_fill(struct values *values, const struct delivery *delivery)
{
	const struct job_policy *policy = &delivery->job->policy;
	/* The pauses between attempts last up to an hour each. */
	const int64_t keep_s =
		policy->keep_us / CELL_TIME_SECOND + DAY_S + policy->retries * INT64_C(3600);

	(void)snprintf(values->token, sizeof values->token, "%s%" PRIu64,
		       needs_names(delivery) ? RUN_NAMED_PREFIX : "", delivery->run.token);
	(void)snprintf(values->keep, sizeof values->keep, "%" PRId64, keep_s);
	values->items[0] =
		(struct jobs_value){ .name = RUN_VALUE_ID, .text = delivery->run.id };
	values->items[1] =
		(struct jobs_value){ .name = RUN_VALUE_TOKEN, .text = values->token };
	values->items[2] = (struct jobs_value){ .name = "cell-keep", .text = values->keep };
	handle_write(values->handle, delivery->job, &delivery->run);
	values->items[3] =
		(struct jobs_value){ .name = CELL_JOBS_VALUE_RUN, .text = values->handle };
}

/* The call with the run's key and values, and the job's deadline. */
static struct cell_call *call_for(struct cell_call *call, const struct delivery *delivery)
{
	const struct job *job = delivery->job;
	struct values values;

	values_fill(&values, delivery);
	if (delivery->run.n_trace == RUN_TRACE_BYTES)
		cell_call_set_trace(call, delivery->run.trace);
	call = renames_with_methods(call, job);
	call = cell_with_key(call, delivery->run.key, strlen(delivery->run.key));
	for (size_t i = 0; i < N_VALUES; i++)
		call = cell_with_value(call, values.items[i].name, values.items[i].text);
	return cell_within_ms(cell_to(call, job->program, 0),
			      (uint64_t)job->policy.timeout_us / 1000);
}

/* Until FUTURE, a call in CALL, is ready or given up. */
static void answer_wait(struct cell_call *task, struct cell_call *call,
			struct delivery *delivery, struct cell_future *future)
{
	bool must_renew = is_draining(delivery);

	delivery->instance = cell_future_instance(future);
	cell_future_notify(future, on_answer, delivery);
	while (!delivery->is_dropped && !cell_future_is_ready(future) &&
	       !cell_call_is_cancelled(call)) {
		if (must_renew) {
			/* A step of the workflow, or a signal, may have changed the row. */
			must_renew = cell_call_apart(task, renew, delivery) == CELL_ABORTED;
			continue;
		}
		must_renew = cell_event_wait(cell_within_ms(call, RENEW_MS),
					     &delivery->event) < 0 ||
			     is_draining(delivery);
	}
}

static void delivery_note_loss(struct delivery *delivery, const void *userdata)
{
	struct delivery *lost = *(struct delivery *const *)userdata;

	if (delivery->is_calling && delivery->instance == lost->instance &&
	    strcmp(delivery->job->program, lost->job->program) == 0)
		delivery->is_shared = lost->is_shared = true;
}

/* The connection was lost during the attempt. Find out why, and say it in TASK. */
static int loss_explain(struct cell_call *task, struct delivery *delivery,
			struct outcome *outcome)
{
	struct cell_call *briefly = cell_within_ms(task, END_MS);
	const struct cell_error lost = *cell_error(task);
	const char *program = delivery->job->program;

	deliveries_each(delivery->job->queue->all, delivery_note_loss, &delivery);
	outcome->has_crashed = true;
	outcome->is_shared = delivery->is_shared;
	if (!delivery->instance)
		return cell_refuse(task, outcome->code,
				   "%s; it ran on another node, see `cell ps --mesh`",
				   lost.text);
	while (!delivery->has_ended && cell_event_wait(briefly, &delivery->event) == 0)
		continue;
	outcome->was_interrupted = delivery->is_retired;
	if (!delivery->has_ended)
		return cell_refuse(task, outcome->code, "%s", lost.text);
	return cell_refuse(task, outcome->code, "%s has ended: %s", program,
			   delivery->reason);
}

/* NAME is that of the method. */
static int input_send(struct cell_call *task, struct delivery *delivery, const char *name,
		      struct cell_bytes input, struct outcome *outcome)
{
	static struct cell_ref none = { .cell = "" };
	const struct cell_method method = { .name = name,
					    .full_name = name,
					    .hash = cell_method_hash(name),
					    .channel = CELL_CHANNEL_DELIVER,
					    .in = &cell_raw_type,
					    .out = &cell_raw_type };
	const struct cell_raw request = { .bytes = input.at, .len = input.len };
	struct cell_call *call = call_for(task, delivery);
	struct cell_future future = cell_invoke_start(call, &none, &method, &request);
	const struct cell_error at_start = *cell_error(call);
	struct cell_raw reply = { 0 };
	bool was_lost;

	delivery->is_calling = true;
	answer_wait(task, call, delivery, &future);
	delivery->is_calling = false;
	outcome->is_lost = delivery->is_dropped && !cell_future_is_ready(&future);
	was_lost = cell_future_was_lost(&future);
	outcome->was_interrupted = cell_future_was_cut(&future);
	outcome->code = cell_future_take(&future, &reply, &outcome->was_sent);
	outcome->is_permanent = cell_error_is_permanent(call, outcome->code);
	outcome->output = reply.bytes;
	outcome->n_output = reply.len;
	if (future.err)
		return cell_refuse(call, future.err, "%s", at_start.text);
	if (outcome->code && !cell_call_left_ns(call)) {
		outcome->is_lost = true;
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
				   "the attempt took longer than its `timeout`");
	}
	if (outcome->code == CELL_UNIMPLEMENTED &&
	    (delivery->job->is_renamed || delivery->job->is_partial ||
	     job_heir(delivery->job)))
		outcome->was_sent = false;
	if (outcome->code && error_has_mark(call, MARK_NO_KEY))
		outcome->was_sent = false;
	if (was_lost && outcome->was_sent)
		return loss_explain(task, delivery, outcome);
	/* A runtime may answer for a handler that it cancels. A node that stops loses locks.
	 */
	if (outcome->code && is_draining(delivery) &&
	    (outcome->code == CELL_CANCELLED || delivery->is_dropped))
		outcome->was_interrupted = true;
	return outcome->code;
}

static int deliver(struct cell_call *task, struct delivery *delivery, struct outcome *outcome)
{
	struct cell_bytes input = run_input(&delivery->run);
	const struct cell_bytes members = cell_personal_members_take(&input);
	const struct declared_job *declared = job_declared(delivery->job);
	struct cell_arena *arena = cell_arena(task);
	const char *method = cell_arena_strdup(arena, delivery->job->method), *stable = "";
	int err;

	if (declared && declared->stable_method)
		stable = cell_arena_strdup(arena, declared->stable_method);
	if (!method || !stable || !personal_delivery_make(arena, members, &input))
		return no_memory(cell_error_slot(task), "a request");
	err = input_send(task, delivery, method, input, outcome);
	if (err != CELL_UNIMPLEMENTED || !*stable)
		return err;
	/* The connection leads to the stable version, whose function has another name. */
	err = input_send(task, delivery, stable, input, outcome);
	if (err == CELL_UNIMPLEMENTED)
		outcome->was_sent = false;
	return err;
}

/* The same for a TEST that stands in for the program. It is on this node, so no lease ends.
 */
static int deliver_to_test(struct cell_call *task, struct delivery *delivery,
			   struct stand_in *test, struct outcome *outcome)
{
	const struct run *run = &delivery->run;
	const struct job *job = delivery->job;
	struct values values;
	const struct jobs_delivery request = {
		.job = job->name,
		.method = job->method,
		.token = run->token,
		.n_input = run->n_input,
		.input = run->input,
		.key = run->key,
		.n_values = N_VALUES,
		.values = values.items,
		.n_trace = run->n_trace == RUN_TRACE_BYTES ? RUN_TRACE_BYTES : 0,
		.trace = run->trace,
		.timeout_ms = (uint64_t)job->policy.timeout_us / 1000,
	};

	values_fill(&values, delivery);
	return stand_in_deliver(task, test, &request, outcome);
}

/* In a mesh, a lock keeps the runs of a schedule apart. The wait for it is no attempt. */
static int lock_take(struct cell_call *call, struct delivery *delivery,
		     struct cell_lock **ret_lock)
{
	const struct cell_lock_options options = { .on_lost = on_lost, .userdata = delivery };
	const struct job *job = delivery->job;
	char name[sizeof "jobs/" + JOB_NAME_SIZE];
	int err;

	if (!policy_needs_lock(&job->policy))
		return 0;
	err = mesh_refresh(job->queue->all, call);
	if (err || !job->queue->all->has_cluster)
		return err;
	(void)snprintf(name, sizeof name, "jobs/%s", job->first_name);
	cell_idle_begin(call);
	err = cell_lock_take(call, name, &options, ret_lock);
	cell_idle_end(call);
	return err;
}

/* The wait for the lock is over. From here on the attempt counts. */
static int attempt_begin(struct cell_call *call, struct delivery *delivery)
{
	int err;

	if (!policy_is_excused(&delivery->run))
		return 0;
	err = cell_call_apart(call, renew, delivery);
	if (delivery->is_dropped)
		return cell_refuse(call, CELL_CANCELLED, "it was cancelled");
	return err;
}

static int steps_check(struct cell_call *call, void *userdata)
{
	struct delivery *delivery = userdata;

	return compat_check_run(call, delivery->job, &delivery->run,
				&delivery->is_incompatible);
}

static void reachability_note(struct job *job, const struct outcome *outcome)
{
	const int64_t now = cell_time_now();

	if (outcome->was_sent) {
		job->n_attempts++;
		job->failure.code = 0;
		job->hold_ms = 0;
		return;
	}
	(void)cell_fail(&job->failure, outcome->code ?: CELL_UNAVAILABLE, "%s",
			outcome->text);
	if (job->hold_until > now)
		return;
	job->hold_ms = backoff_next(job->hold_ms, HOLD_FIRST_MS, HOLD_MAX_MS);
	job->hold_until = now + (int64_t)job->hold_ms * 1000;
}

static void delivery_end(struct delivery *delivery)
{
	struct job *job = delivery->job;

	list_unlink(&delivery->node);
	job->n_deliveries--;
	if (delivery->is_suspect)
		suspect_end(job);
	/* A review of debts leaves out a run that has a delivery. */
	job->needs_count |= job->has_debts;
	job_wake(job, 0);
	condition_wake(&job->queue->all->idle);
	cell_arena_deinit(&delivery->arena);
	free(delivery);
}

/* An older program has refused the token, if the run is still as the claim has left it. */
static int refusal_check(struct cell_call *call, void *userdata)
{
	struct delivery *delivery = userdata;
	struct run run;

	delivery->is_refused =
		job_run_get(call, delivery->job, delivery->run.id, &run) == 0 &&
		run.state == JOBS_STATE_RUNNING && run.token == delivery->run.token;
	return 0;
}

/* Returns the attempt's status. The caller releases *RET_LOCK, also after an error. */
static int attempt_run(struct cell_call *call, struct delivery *delivery,
		       struct outcome *outcome, struct cell_lock **ret_lock)
{
	const struct job *job = delivery->job;
	struct stand_in *test;
	int err = lock_take(call, delivery, ret_lock);

	if (err)
		return err;
	err = attempt_begin(call, delivery) ?: renames_mend_run(call, job, delivery->run.id);
	if (err)
		return err;
	err = cell_call_apart(call, steps_check, delivery);
	outcome->pauses = delivery->is_incompatible;
	if (err)
		return err;
	if (job->policy.kind == KIND_GONE)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s has just gone", job->name);
	test = stand_in_find(job->queue->all, job->program);
	if (test)
		err = deliver_to_test(call, delivery, test, outcome);
	else
		err = deliver(call, delivery, outcome);
	/* Only the workflow itself ends its run well. */
	if (!err && job->policy.kind == KIND_WORKFLOW)
		return cell_refuse(call, CELL_INTERNAL, "a wrapper has skipped the workflow");
	return err;
}

/* If this fails for good, the next dispatch finds the run without a delivery. */
static void outcome_store(struct cell_call *call, struct delivery *delivery,
			  const struct outcome *outcome)
{
	const struct run *run = &delivery->run;

	for (unsigned n = 0; n < SETTLE_TRIES; n++) {
		if (runs_settle(call, delivery->job, run->id, run->token, outcome) == 0)
			return;
		if (cell_sleep_ms(call, backoff_nth(n, HOLD_FIRST_MS, HOLD_MAX_MS)) < 0)
			return;
	}
}

static void delivery_task(struct cell_call *call, void *userdata)
{
	struct delivery *delivery = userdata;
	struct outcome outcome = { .due = delivery->due,
				   .is_first = delivery->is_first,
				   .was_suspect = delivery->is_suspect,
				   .was_in_step = delivery->is_in_step };
	struct cell_lock *lock = NULL;
	struct cell_error why;

	outcome.code = attempt_run(call, delivery, &outcome, &lock);
	why = *cell_error(call);
	outcome.text = cell_jobs_error_text(&why);
	if (outcome.code == CELL_FAILED_PRECONDITION && outcome.was_sent &&
	    needs_names(delivery))
		(void)cell_call_apart(call, refusal_check, delivery);
	if (delivery->is_refused) {
		delivery->job->has_older_instance = true;
		outcome.was_sent = false;
	} else if (!outcome.pauses) {
		reachability_note(delivery->job, &outcome);
	}
	outcome_store(call, delivery, &outcome);
	/* A signal may have come just before the attempt read its steps. */
	if (renames_mend_run(call, delivery->job, delivery->run.id) < 0)
		delivery->job->needs_mend = true;
	cell_lock_release(call, lock);
	delivery_end(delivery);
}

void delivery_start(struct cell_call *call, struct job *job, const struct run *run,
		    const struct run *before)
{
	const struct outcome no_room = {
		.due = before->due,
		.is_first = !before->token,
		.was_suspect = run_has_note(before, RUN_NOTE_SUSPECT),
		.was_in_step = run_has_note(before, RUN_NOTE_IN_STEP),
		.text = "the cell jobs has no room for another call",
	};
	struct delivery *delivery = calloc(1, sizeof *delivery);

	if (delivery) {
		delivery->job = job;
		delivery->due = before->due;
		delivery->is_first = !before->token;
		delivery->is_suspect = no_room.was_suspect;
		delivery->is_in_step = no_room.was_in_step;
		delivery->started_ns = cell_now_ns();
		list_append(&job->deliveries, &delivery->node);
		job->n_deliveries++;
		job->queue->all->n_started++;
		if (run_copy(&delivery->arena, run, &delivery->run) &&
		    cell_spawn_task(job->queue->all->root, delivery_task, delivery) == 0)
			return;
		delivery_end(delivery);
	}
	if (no_room.was_suspect)
		suspect_end(job);
	reachability_note(job, &no_room);
	(void)runs_settle(call, job, run->id, run->token, &no_room);
}
