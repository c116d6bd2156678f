/* When to dispatch a job. The watch and the timer say so; nothing polls. */
#include "debt.h"
#include "jobs.h"
#include "stand_in.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/mesh_clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define PAUSE_FIRST_MS 50
#define PAUSE_MAX_MS   5000

/* ---- watching ---- */

static bool is_stuck(const struct run *run)
{
	return run && (run->state == JOBS_STATE_FAILED || run->state == JOBS_STATE_PAUSED);
}

/* Whether a change from or to RUN may change what health says of JOB. */
static bool is_counted(const struct job *job, const struct run *run)
{
	if (!run || job->policy.kind != KIND_WORKFLOW)
		return is_stuck(run);
	if (run_is_cancel_late(run) || run_has_dropped_step(run))
		return true;
	/* Its claim or its forced cancel may come with a debt. */
	if (debt_is_unchecked(run) || (run->state == JOBS_STATE_CANCELLED && run->token))
		return true;
	if (run_has_ended(run))
		return job->has_debts || policy_is_given_up(&job->policy, run);
	/* After a cut, each node must learn of the debt. */
	if (run->state == JOBS_STATE_WAITING)
		return run_has_note(run, RUN_NOTE_SUSPECT) ||
		       run_has_note(run, RUN_NOTE_IN_STEP);
	return is_stuck(run);
}

static void on_ended(struct job *job, const struct run *run)
{
	/* A workflow ends its own run, and still has to return. */
	if (run->state == JOBS_STATE_CANCELLED && job->policy.kind != KIND_WORKFLOW)
		delivery_drop(job, run->token);
	if (!policy_is_given_up(&job->policy, run) &&
	    run->due + job->policy.keep_us < job->sweep_at) {
		job->sweep_at = run->due + job->policy.keep_us;
		cell_event_set(&job->queue->wake);
	}
}

static bool runs_elsewhere(const struct queue *queue, const struct run *run)
{
	return run->has_slot && strcmp(run->node, queue->all->node) != 0;
}

static void waiters_wake(struct job *job, const char *id)
{
	struct waiter *waiter;

	list_walk(waiter, &job->waiters, struct waiter, node)
		if (strcmp(waiter->id, id) == 0)
			cell_event_set(&waiter->event);
}

/* BEFORE is NULL for a new row, and RUN for a deleted one. */
static void on_change(struct queue *queue, const struct run *before, const struct run *run)
{
	const struct run *row = run ?: before;
	struct job *job = row ? job_get(queue, row->job) : NULL;
	int64_t yield_us;

	if (!job)
		return;
	yield_us = job->yields ? JOB_YIELD_US : 0;
	if (is_counted(job, before) || is_counted(job, run) || job->policy.kind == KIND_GONE)
		job->needs_count = true;
	if (row->state == RUN_HOLD)
		job->needs_hold_read = true;
	if (job->needs_count || job->needs_hold_read || job->stalled_at != CELL_TIME_MAX ||
	    policy_is_schedule(&job->policy))
		job_wake(job, 0);
	if (before && runs_elsewhere(queue, before))
		job_wake(job, cell_time_now() + yield_us);
	if (!run)
		return;
	if (run->state >= JOBS_STATE_PAUSED)
		waiters_wake(job, run->id);
	if (run_has_ended(run)) {
		on_ended(job, run);
		return;
	}
	if (run->state == JOBS_STATE_WAITING && run->due < job->oldest_due) {
		job->oldest_due = run->due;
		job_wake_if_overdue(job, run->due);
	}
	/* The end of a delivery causes a dispatch anyway. */
	if (job->n_deliveries >= job->policy.parallel || is_stuck(run))
		return;
	if (!run->has_slot)
		job_wake(job, MIN(run->due, RUN_NEVER - yield_us) + yield_us);
	else if (runs_elsewhere(queue, run))
		job_wake_for_lease(job, run);
}

int tables_in(struct cell_call *call, const char *database, const char *store,
	      struct tables *ret_tables)
{
	ret_tables->job_name = NULL;
	return cell_own_table_of(call, &cell_jobs_runs, database, store, &ret_tables->runs)
		       ?: cell_own_table_of(call, &cell_jobs_steps, database, store,
					    &ret_tables->steps);
}

static bool may_have_moved(const struct queue *queue)
{
	return *queue->program && (strcmp(queue->tables.runs->store, queue->program) != 0 ||
				   program_other(queue->all, queue->program));
}

int queue_tables(struct queue *queue, struct cell_call *call)
{
	struct tables tables = queue->tables;
	int err = 0;

	if (!tables.runs && *queue->program)
		err = tables_in(call, queue->database, queue->program, &tables);
	else if (!tables.runs)
		err = cell_jobs_tables(call, &tables);
	if (err)
		return err;
	queue->tables = tables;
	return may_have_moved(queue) ? queue_follow(queue, call) : 0;
}

/* The watch comes first, and then all is read anew. So no change falls between the two. */
static int watch(struct queue *queue, struct cell_call *call, uint64_t *pause_ms)
{
	struct cell_cursor cursor = cell_table_watch(call, queue->tables.runs, UINT64_MAX);

	if (!cursor.err) {
		queue->is_watched = queue->needs_rescan = true;
		queue->trouble.code = 0;
		*pause_ms = 0;
		cell_event_set(&queue->wake);
	}
	for (const struct cell_change *it; (it = cell_cursor_next(&cursor));)
		on_change(queue, it->before, it->row);
	return cell_cursor_end(&cursor);
}

static void queue_set_trouble(struct queue *queue, struct cell_call *call, int err)
{
	if (err == CELL_NOT_FOUND && *queue->program)
		(void)cell_fail(&queue->trouble, err,
				"%s no longer has the runs of %s; start the program, or run "
				"`cell jobs forget %s`",
				queue->database, queue->program, queue->program);
	else
		(void)cell_fail(&queue->trouble, err, "the runs of %s cannot be read: %s",
				*queue->program ? queue->program : "schedules",
				cell_error(call)->text);
}

/* Its queue is open only for the runs of a task that has moved. */
static bool has_ended(const struct queue *queue)
{
	const struct program *program = program_find(queue->all, queue->program);

	return program && program->stored.is_forgotten &&
	       !stand_in_find(queue->all, queue->program);
}

static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct queue *queue = userdata;
	uint64_t pause_ms = 0;

	if (!queue->is_open || queue->watcher)
		return;
	queue->watcher = call;
	cell_idle_begin(call);
	do {
		int err = queue_tables(queue, call) ?: watch(queue, call, &pause_ms);

		if (queue->watcher != call)
			break;
		if (err == CELL_NOT_FOUND && has_ended(queue)) {
			queue_close(queue);
			break;
		}
		queue->is_watched = false;
		queue_set_trouble(queue, call, err ?: CELL_UNAVAILABLE);
		condition_wake(&queue->all->idle);
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
	if (queue->watcher == call)
		queue->watcher = NULL;
}

/* ---- dispatching ---- */

/* Give each name in the table a job. That takes one seek for each. */
static int names_find(struct queue *queue, struct cell_call *call)
{
	struct run from = { .job = "" };
	const struct cell_scan scan = { .from = &from, .n_from = 1, .limit = 1 };

	for (size_t n = 0; from.job && n < QUEUE_JOBS_MAX; n++) {
		struct cell_cursor cursor = cell_table_scan(call, queue->tables.runs, &scan);
		const struct run *run = cell_cursor_next(&cursor);
		int err;

		if (!run)
			return cell_cursor_end(&cursor);
		(void)job_get(queue, run->job);
		from.job = cell_arena_printf(cell_arena(call), "%s\1", run->job);
		err = cell_cursor_end(&cursor);
		if (err)
			return err;
	}
	return 0;
}

/* Changes may have been missed, so all jobs read their rows anew. */
static int rescan(struct cell_call *call, void *userdata)
{
	struct queue *queue = userdata;
	const int err = queue_tables(queue, call) ?: names_find(queue, call);
	struct waiter *waiter;
	struct job *job;

	list_walk(job, &queue->jobs, struct job, node) {
		job->dispatch_at = job->sweep_at = job->hold_until = 0;
		job->clock_check = (struct clock_check){ 0 };
		job->oldest_due = 0;
		job->needs_count = job->needs_hold_read = true;
		list_walk(waiter, &job->waiters, struct waiter, node)
			cell_event_set(&waiter->event);
	}
	return err;
}

/* A call of its own forgets the rows that it has read. */
static void dispatch_apart(struct cell_call *call, struct job *job)
{
	int err;

	job->dispatch_at = RUN_NEVER;
	err = cell_call_apart(call, job_dispatch, job);
	job->trouble.code = 0;
	if (err == CELL_NOT_FOUND && queue_follow(job->queue, call) == 0)
		err = cell_call_apart(call, job_dispatch, job);
	if (!err) {
		job->retry_ms = 0;
		return;
	}
	/* These two say only that another node was first. */
	if (err != CELL_ABORTED && err != CELL_ALREADY_EXISTS)
		job->trouble = *cell_error(call);
	job->retry_ms = backoff_next(job->retry_ms, 5, PAUSE_MAX_MS);
	job->dispatch_at = cell_time_now() + (int64_t)job->retry_ms * 1000;
	if (job->sweep_at < job->dispatch_at)
		job->sweep_at = job->dispatch_at;
}

static int64_t job_next(const struct job *job)
{
	return job->dispatch_at < job->sweep_at ? job->dispatch_at : job->sweep_at;
}

/* Returns the time of the next dispatch. */
static int64_t queue_dispatch(struct queue *queue, struct cell_call *call)
{
	const int64_t now = cell_time_now(), latest = clock_latest();
	int64_t next = RUN_NEVER;
	struct job *job;

	if (!queue->is_watched || queue->all->is_draining)
		return next;
	/* A clock was set back, so the planned dispatches are too late. */
	if (now < queue->dispatched_at || due_is_too_far(queue->dispatched_latest, latest, 0))
		queue->needs_rescan = true;
	queue->dispatched_at = now;
	queue->dispatched_latest = latest;
	if (queue->needs_rescan) {
		queue->needs_rescan = false;
		if (cell_call_apart(call, rescan, queue) < 0) {
			queue->needs_rescan = true;
			next = cell_time_now() + PAUSE_MAX_MS * INT64_C(1000);
		}
	}
	list_walk(job, &queue->jobs, struct job, node)
		if (queue->is_open && !queue->all->is_draining &&
		    job_next(job) <= cell_time_now())
			dispatch_apart(call, job);
	list_walk(job, &queue->jobs, struct job, node)
		if (job_next(job) < next)
			next = job_next(job);
	/* Clocks are mended one by one, and no timer tells when the mesh's time follows. */
	if (next != RUN_NEVER && latest > now + MESH_CLOCK_TOLERANCE_US)
		return MIN(next, cell_time_now() + MESH_CLOCK_TOLERANCE_US);
	return next;
}

static void on_timer(struct ev_loop *, ev_io *timer, int)
{
	uint64_t count;

	(void)!read(timer->fd, &count, sizeof count);
	cell_event_set(&cell_container_of(timer, struct queue, timer)->wake);
}

/* An absolute time follows a machine that was suspended. A clock that is set wakes us. */
static void timer_set(struct queue *queue, int64_t at)
{
	struct itimerspec spec = { 0 };

	if (at != RUN_NEVER) {
		/* The clock of a test may be ahead of the machine's. */
		at -= cell_time_now();
		at += (int64_t)clock_us(CLOCK_REALTIME);
		/* 0 would stop the timer. */
		if (at <= 0)
			at = 1;
		spec.it_value.tv_sec = cell_time_seconds(at);
		spec.it_value.tv_nsec = cell_time_nanos(at);
	}
	(void)timerfd_settime(queue->timer.fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
			      &spec, NULL);
	/* It was set back during the dispatch. */
	if (at != RUN_NEVER && cell_time_now() < queue->dispatched_at)
		cell_event_set(&queue->wake);
}

static void dispatch_task(struct cell_call *call, void *userdata)
{
	struct queue *queue = userdata;
	int err = 0;

	while (!err) {
		queue->is_dispatching = true;
		timer_set(queue, queue_dispatch(queue, call));
		queue->is_dispatching = false;
		condition_wake(&queue->all->idle);
		cell_idle_begin(call);
		err = cell_event_wait(call, &queue->wake);
		cell_idle_end(call);
	}
}

/* ---- life ---- */

static struct queue *queue_new(struct jobs *all, struct cell_call *call, const char *program,
			       const char *database)
{
	int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	struct queue *queue = fd < 0 ? NULL : calloc(1, sizeof *queue);

	if (!queue || cell_spawn_task(all->root, dispatch_task, queue) < 0) {
		(void)cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				  "no room for another program");
		if (fd >= 0)
			(void)close(fd);
		free(queue);
		return NULL;
	}
	queue->all = all;
	(void)snprintf(queue->program, sizeof queue->program, "%s", program);
	(void)snprintf(queue->database, sizeof queue->database, "%s", database);
	list_init(&queue->jobs);
	ev_io_init(&queue->timer, on_timer, fd, EV_READ);
	list_append(&all->queues, &queue->node);
	return queue;
}

struct queue *queue_get(struct jobs *all, struct cell_call *call, const char *program,
			const char *database)
{
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		if (programs_are_same(all, queue->program, program) &&
		    strcmp(queue->database, database) == 0)
			return queue;
	return queue_new(all, call, program, database);
}

struct queue *queue_open(struct jobs *all, struct cell_call *call, const char *program,
			 const char *database)
{
	struct queue *queue = queue_get(all, call, program, database);

	/* It may have a former name of the cell. */
	if (queue && !program_is_known(all, queue->program))
		(void)snprintf(queue->program, sizeof queue->program, "%s", program);
	if (!queue || queue->is_open)
		return queue;
	queue->is_open = true;
	if (cell_spawn_task(all->root, watch_task, queue) < 0) {
		queue->is_open = false;
		(void)cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for another task");
		return NULL;
	}
	ev_io_start(cell_loop_ev(call), &queue->timer);
	return queue;
}

void queue_close(struct queue *queue)
{
	struct cell_call *watcher = cell_steal(&queue->watcher);

	queue->is_open = queue->is_watched = false;
	queue->trouble.code = 0;
	ev_io_stop(cell_loop_ev(queue->all->root), &queue->timer);
	if (watcher)
		cell_task_cancel(watcher);
}

void queue_free(struct queue *queue)
{
	struct job *job;

	list_walk(job, &queue->jobs, struct job, node)
		free(job);
	(void)close(queue->timer.fd);
	free(queue);
}

/* ---- for the clock of a test ---- */

static bool is_busy(const struct jobs *all)
{
	const struct queue *queue;
	const struct job *job;

	list_walk(queue, &all->queues, struct queue, node) {
		if (queue->is_dispatching ||
		    (queue->is_open && !queue->is_watched && !queue->trouble.code))
			return true;
		list_walk(job, &queue->jobs, struct job, node)
			if (job->n_deliveries ||
			    (queue->is_watched && job_next(job) <= cell_time_now()))
				return true;
	}
	return false;
}

/* A watch may lag, so only a dispatch of all jobs that starts nothing shows that all is done.
 */
int jobs_settle(struct cell_call *call, void *self, cell_time *next)
{
	struct jobs *all = self;
	struct queue *queue;
	struct job *job;
	uint64_t n_started;
	bool was_busy;
	int err = 0;

	do {
		n_started = all->n_started;
		was_busy = is_busy(all);
		list_walk(queue, &all->queues, struct queue, node)
			list_walk(job, &queue->jobs, struct job, node)
				job_wake(job, 0);
		while (!err && is_busy(all))
			err = condition_wait(&all->idle, call);
	} while (!err && (was_busy || n_started != all->n_started));
	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (queue->is_watched && job->dispatch_at < *next)
				*next = job->dispatch_at;
	return err;
}
