/* When to look at a job. The watch and the timer say so; nothing polls. */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define PAUSE_FIRST_MS 50
#define PAUSE_MAX_MS   5000
/* A program chooses the names in its table, so those without a job have a limit too. */
#define BOOK_JOBS_MAX (8 * JOBS_MAX)

/* ---- jobs ---- */

struct job *book_job(struct book *book, const char *stored)
{
	struct job *job;
	char *end;

	list_walk(job, &book->jobs, struct job, node)
		if (strcmp(job->stored, stored) == 0)
			return job;
	if (book->n_jobs == BOOK_JOBS_MAX ||
	    strlen(stored) + strlen(book->program) + 1 >= JOB_NAME_SIZE ||
	    !(job = malloc(sizeof *job)))
		return NULL;
	*job = (struct job){ .book = book, .policy = policy_gone, .needs_count = true };
	end = *book->program ? stpcpy(stpcpy(job->name, book->program), "/") : job->name;
	job->stored = memcpy(end, stored, strlen(stored) + 1);
	(void)snprintf(job->program, sizeof job->program, "%.*s",
		       (int)strcspn(job->name, "/"), job->name);
	list_init(&job->flights);
	list_init(&job->waiters);
	list_append(&book->jobs, &job->node);
	book->n_jobs++;
	cell_event_set(&book->wake);
	return job;
}

void job_wake(struct job *job, int64_t at)
{
	if (at >= job->look_at)
		return;
	job->look_at = at;
	cell_event_set(&job->book->wake);
}

const char *job_trouble(const struct job *job, struct cell_error *out)
{
	const enum kind kind = job->policy.kind;
	const char *runs = job->n_stuck == 1 ? "run" : "runs";
	const int code = CELL_FAILED_PRECONDITION;

	out->code = 0;
	if (job->trouble.code)
		(void)cell_fail(out, code, "%s: %s", job->name, job->trouble.text);
	else if (job->failure.code == CELL_UNIMPLEMENTED && job->is_renamed)
		(void)cell_fail(out, code,
				"%s was renamed, and waits for a version that has its "
				"function; let the rollout end, or restart %s: %s",
				job->name, job->program, job->failure.text);
	else if (job->failure.code == CELL_UNIMPLEMENTED && job->is_partial)
		return NULL; /* it waits for an instance of its version, or the rollout's end
			      */
	else if (job->failure.code)
		(void)cell_fail(
			out, code,
			"%s is due, but cannot start; run `cell run %s`, or if it is gone "
			"`cell jobs forget %s`: %s",
			job->name, job->program, job->program, job->failure.text);
	else if (job->last.code == CELL_UNIMPLEMENTED)
		(void)cell_fail(
			out, code,
			"the last run of %s has failed; restart %s, or if it has no jobs "
			"any more, run `cell jobs forget %s`: %s",
			job->name, job->program, job->program, job->last.text);
	else if (job->last.code)
		(void)cell_fail(out, code,
				"the last run of %s has failed; `cell jobs run %s` "
				"starts another: %s",
				job->name, job->name, job->last.text);
	else if (kind == KIND_GONE && !store_has(job->book->all, job->program))
		return NULL; /* it was forgotten, and its runs wait for its return */
	else if (job->n_stuck && kind == KIND_GONE)
		(void)cell_fail(
			out, code,
			"%s has %" PRIu64 " unfinished %s, but is no job any more; give "
			"its successor name = \"%s\", or run `cell jobs cancel --all %s`",
			job->name, job->n_stuck, runs, strchr(job->name, '/') + 1, job->name);
	else if (job->n_stuck)
		(void)cell_fail(out, code,
				"%s has %" PRIu64
				" %s %s; see `cell jobs list --state %s %s`, "
				"then retry or cancel%s",
				job->name, job->n_stuck,
				kind == KIND_TASK ? "failed" : "paused", runs,
				kind == KIND_TASK ? "failed" : "paused", job->name,
				kind == KIND_TASK ? ""
						  : "; --force skips an undo that fails");
	else if (job->skew.code)
		*out = job->skew;
	else if (policy_is_schedule(&job->policy))
		*out = job->book->all->mesh_trouble;
	return out->code ? out->text : NULL;
}

/* ---- watching ---- */

static bool is_stuck(const struct run *run)
{
	return run && (run->state == JOBS_STATE_FAILED || run->state == JOBS_STATE_PAUSED);
}

static void on_ended(struct job *job, const struct run *run)
{
	/* A workflow ends its own run, and still has to return. */
	if (run->state == JOBS_STATE_CANCELLED && job->policy.kind != KIND_WORKFLOW)
		flight_drop(job, run->token);
	if (run->due + job->policy.keep_us < job->sweep_at) {
		job->sweep_at = run->due + job->policy.keep_us;
		cell_event_set(&job->book->wake);
	}
}

static void on_change(struct book *book, const struct run *before, const struct run *run)
{
	struct job *job = before || run ? book_job(book, (run ?: before)->job) : NULL;
	struct waiter *waiter;

	if (!job)
		return;
	if (run && run->state >= JOBS_STATE_PAUSED)
		list_walk(waiter, &job->waiters, struct waiter, node)
			if (strcmp(waiter->id, run->id) == 0)
				cell_event_set(&waiter->event);
	job->needs_count |=
		is_stuck(before) || is_stuck(run) || job->policy.kind == KIND_GONE;
	if (job->needs_count || policy_is_schedule(&job->policy) ||
	    (before && before->has_slot && strcmp(before->node, book->all->node) != 0))
		job_wake(job, 0);
	if (run && run_has_ended(run))
		on_ended(job, run);
	/* Otherwise the end of a flight makes us look. */
	else if (run && job->n_flights < job->policy.parallel && !is_stuck(run) &&
		 (!run->has_slot || strcmp(run->node, book->all->node) != 0))
		job_wake(job, run->due);
}

int book_tables(struct book *book, struct cell_call *call)
{
	struct tables tables;
	int err;

	if (book->tables.runs)
		return 0;
	err = !*book->program
		      ? cell_jobs_tables(call, &tables)
		      : cell_own_table_of(call, &cell_jobs_runs, book->database, book->program,
					  &tables.runs)
				?: cell_own_table_of(call, &cell_jobs_steps, book->database,
						     book->program, &tables.steps);
	if (!err)
		book->tables = tables;
	return err;
}

/* The watch comes first, and then all is read anew. So no change falls between the two. */
static int watch(struct book *book, struct cell_call *call, uint64_t *pause_ms)
{
	struct cell_cursor cursor = cell_table_watch(call, book->tables.runs, UINT64_MAX);

	if (!cursor.err) {
		book->is_watched = book->needs_survey = true;
		book->trouble.code = 0;
		*pause_ms = 0;
		cell_event_set(&book->wake);
	}
	for (const struct cell_change *it; (it = cell_cursor_next(&cursor));)
		on_change(book, it->before, it->row);
	return cell_cursor_end(&cursor);
}

static void book_blame(struct book *book, struct cell_call *call, int err)
{
	if (err == CELL_NOT_FOUND && *book->program)
		(void)cell_fail(&book->trouble, err,
				"%s no longer has the runs of %s; start the program, or run "
				"`cell jobs forget %s`",
				book->database, book->program, book->program);
	else
		(void)cell_fail(&book->trouble, err, "the runs of %s cannot be read: %s",
				*book->program ? book->program : "schedules",
				cell_error(call)->text);
}

static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct book *book = userdata;
	uint64_t pause_ms = 0;

	if (!book->is_open || book->watcher)
		return;
	book->watcher = call;
	cell_idle_begin(call);
	do {
		int err = book_tables(book, call) ?: watch(book, call, &pause_ms);

		if (book->watcher != call)
			break;
		book->is_watched = false;
		book_blame(book, call, err ?: CELL_UNAVAILABLE);
		condition_wake(&book->all->rested);
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
	if (book->watcher == call)
		book->watcher = NULL;
}

/* ---- looking ---- */

/* Find every name in the table, one seek for each, and have all jobs read anew. */
static int survey(struct cell_call *call, void *userdata)
{
	struct book *book = userdata;
	struct waiter *waiter;
	struct run from = { .job = "" };
	struct job *job;
	int err = 0;

	for (size_t n = 0; !err && from.job && n < BOOK_JOBS_MAX; n++) {
		struct cell_cursor cursor =
			cell_table_scan(call, book->tables.runs,
					&(struct cell_scan){
						.from = &from, .n_from = 1, .limit = 1 });
		const struct run *run = cell_cursor_next(&cursor);

		if (run)
			(void)book_job(book, run->job);
		from.job = run ? cell_arena_printf(cell_arena(call), "%s\1", run->job) : NULL;
		err = cell_cursor_end(&cursor);
	}
	list_walk(job, &book->jobs, struct job, node) {
		job->look_at = job->sweep_at = job->hold_until = 0;
		job->needs_count = true;
		list_walk(waiter, &job->waiters, struct waiter, node)
			cell_event_set(&waiter->event);
	}
	return err;
}

/* A call of its own forgets the rows that it has read. */
static void job_look(struct cell_call *call, struct job *job)
{
	int err;

	job->look_at = RUN_NEVER;
	err = cell_call_apart(call, look, job);
	/* Another node was first. */
	if (err == CELL_ABORTED || err == CELL_ALREADY_EXISTS)
		job->trouble.code = 0;
	else
		job->trouble = err ? *cell_error(call) : (struct cell_error){ 0 };
	job->retry_ms = err ? backoff_next(job->retry_ms, 5, PAUSE_MAX_MS) : 0;
	if (!err)
		return;
	job->look_at = cell_time_now() + (int64_t)job->retry_ms * 1000;
	if (job->sweep_at < job->look_at)
		job->sweep_at = job->look_at;
}

static int64_t job_next(const struct job *job)
{
	return job->look_at < job->sweep_at ? job->look_at : job->sweep_at;
}

/* Returns the time of the next look. */
static int64_t book_look(struct book *book, struct cell_call *call)
{
	const int64_t now = cell_time_now();
	int64_t next = RUN_NEVER;
	struct job *job;

	if (!book->is_watched || book->all->is_draining)
		return next;
	/* The clock was set back, so the planned looks are too late. */
	if (now < book->looked_at)
		book->needs_survey = true;
	book->looked_at = now;
	if (book->needs_survey) {
		book->needs_survey = false;
		if (cell_call_apart(call, survey, book) < 0) {
			book->needs_survey = true;
			next = cell_time_now() + PAUSE_MAX_MS * INT64_C(1000);
		}
	}
	list_walk(job, &book->jobs, struct job, node)
		if (book->is_open && !book->all->is_draining &&
		    job_next(job) <= cell_time_now())
			job_look(call, job);
	list_walk(job, &book->jobs, struct job, node)
		next = job_next(job) < next ? job_next(job) : next;
	return next;
}

static void on_timer(struct ev_loop *, ev_io *timer, int)
{
	uint64_t count;

	(void)!read(timer->fd, &count, sizeof count);
	cell_event_set(&cell_container_of(timer, struct book, timer)->wake);
}

/* An absolute time follows a machine that was suspended. A clock that is set wakes us. */
static void timer_set(struct book *book, int64_t at)
{
	struct itimerspec spec = { 0 };

	if (at != RUN_NEVER) {
		/* The clock of a test may be ahead of the machine's. */
		at -= cell_time_now();
		at += (int64_t)clock_us(CLOCK_REALTIME);
		at = at > 0 ? at : 1;
		spec.it_value =
			(struct timespec){ cell_time_seconds(at), cell_time_nanos(at) };
	}
	(void)timerfd_settime(book->timer.fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
			      &spec, NULL);
	/* It was set back during the look. */
	if (at != RUN_NEVER && cell_time_now() < book->looked_at)
		cell_event_set(&book->wake);
}

static void look_task(struct cell_call *call, void *userdata)
{
	struct book *book = userdata;
	int err = 0;

	while (!err) {
		book->is_looking = true;
		timer_set(book, book_look(book, call));
		book->is_looking = false;
		condition_wake(&book->all->rested);
		cell_idle_begin(call);
		err = cell_event_wait(call, &book->wake);
		cell_idle_end(call);
	}
}

/* ---- life ---- */

static struct book *book_new(struct jobs *all, struct cell_call *call, const char *program,
			     const char *database)
{
	int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	struct book *book = fd < 0 ? NULL : calloc(1, sizeof *book);

	if (!book || cell_spawn_task(all->root, look_task, book) < 0) {
		(void)cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				  "no room for another program");
		if (fd >= 0)
			(void)close(fd);
		free(book);
		return NULL;
	}
	book->all = all;
	(void)snprintf(book->program, sizeof book->program, "%s", program);
	(void)snprintf(book->database, sizeof book->database, "%s", database);
	list_init(&book->jobs);
	ev_io_init(&book->timer, on_timer, fd, EV_READ);
	list_append(&all->books, &book->node);
	return book;
}

struct book *book_open(struct jobs *all, struct cell_call *call, const char *program,
		       const char *database)
{
	struct book *book, *found = NULL;

	list_walk(book, &all->books, struct book, node)
		if (strcmp(book->program, program) == 0 &&
		    strcmp(book->database, database) == 0)
			found = book;
	book = found ?: book_new(all, call, program, database);
	if (!book || book->is_open)
		return book;
	book->is_open = true;
	if (cell_spawn_task(all->root, watch_task, book) < 0) {
		book->is_open = false;
		(void)cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for another task");
		return NULL;
	}
	ev_io_start(cell_loop_ev(call), &book->timer);
	return book;
}

void book_shut(struct book *book)
{
	struct cell_call *watcher = cell_steal(&book->watcher);

	book->is_open = book->is_watched = false;
	book->trouble.code = 0;
	ev_io_stop(cell_loop_ev(book->all->root), &book->timer);
	if (watcher)
		cell_task_cancel(watcher);
}

void book_free(struct book *book)
{
	struct job *job;

	list_walk(job, &book->jobs, struct job, node)
		free(job);
	(void)close(book->timer.fd);
	free(book);
}

/* ---- for the clock of a test ---- */

static bool is_busy(const struct jobs *all)
{
	const struct book *book;
	const struct job *job;

	list_walk(book, &all->books, struct book, node) {
		if (book->is_looking ||
		    (book->is_open && !book->is_watched && !book->trouble.code))
			return true;
		list_walk(job, &book->jobs, struct job, node)
			if (job->n_flights ||
			    (book->is_watched && job_next(job) <= cell_time_now()))
				return true;
	}
	return false;
}

/* A watch may lag, so only a look at all jobs that starts nothing shows that all is done. */
int jobs_settle(struct cell_call *call, void *self, cell_time *next)
{
	struct jobs *all = self;
	struct book *book;
	struct job *job;
	uint64_t n_started;
	bool was_busy;
	int err = 0;

	do {
		n_started = all->n_started;
		was_busy = is_busy(all);
		list_walk(book, &all->books, struct book, node)
			list_walk(job, &book->jobs, struct job, node)
				job_wake(job, 0);
		while (!err && is_busy(all))
			err = condition_wait(&all->rested, call);
	} while (!err && (was_busy || n_started != all->n_started));
	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node)
			if (book->is_watched && job->look_at < *next)
				*next = job->look_at;
	return err;
}
