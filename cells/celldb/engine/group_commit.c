#include "group_commit.h"

#include "lone_writer.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/condition.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/mesh_clock.h>
#include <cell/internal/node.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/thread.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Jobs in one transaction: what waits longer than a commit takes. */
#define BATCH_MAX 256
/*
 * And bytes of their requests, unless one has more: it takes some ten times as many to change
 * rows, their log and the map with them.
 */
#define BATCH_BYTES (16u * 1024 * 1024)
/* The loop never writes a larger request itself. */
#define LONE_BYTES 4096
/*
 * With a log, the thread waits for more jobs half as long as its last batch took, or so long.
 */
#define LINGER_MAX_NS UINT64_C(2000000)
/* An unhurried job waits so long for another, if the last one came within twice that time. */
#define UNHURRIED_MS 50
/* So many of them are worth an entry of their own. */
#define UNHURRIED_MAX 8
/* Asking a coordinator is harmless, and one that lives has told by then. */
#define PATIENCE_US 900000

struct group {
	struct engine *engine;
	struct cell_arena scratch; /* for the job that runs */
	void (*on_batch)(void *userdata);
	void *userdata;
	struct worker writer;
	/* under the writer's lock */
	struct job *queue, **queue_last;
	unsigned n_queued;
	size_t queued_bytes;
	struct job *finished, **finished_last;
	struct group_stats stats;
	struct group_doubt *doubts;
	size_t n_doubts;
	char trouble[160];
	bool is_lent;        /* the loop has the engine */
	unsigned n_expected; /* with a log: jobs that were under way when the last batch ended
			      */
	uint64_t linger_until_ns;
	/* the loop's */
	struct list in_sleepers;
	struct cell_call *call;
	int done_fd;
	unsigned n_outstanding;
	bool is_watched, is_stopped;
	struct lone_writer lone;
	unsigned n_unhurried; /* jobs that wait for `company` */
	struct condition company;
	uint64_t hurried_ms; /* when the last other job came */
	group_gate_fn *gate;
	void *gate_userdata;
};

/* Groups whose threads are woken when the loop has read all requests. */
static struct list sleepers = { &sleepers, &sleepers };

/* ---- the writing thread
 * ----------------------------------------------------------------------- */

static void job_run(struct group *group, struct job *job)
{
	if (atomic_load(&job->is_cancelled)) {
		job->status =
			cell_fail(&job->err, CELL_CANCELLED, "cancelled before it started");
		return;
	}
	job->err.code = 0;
	memset(job->out, 0, job->out_size);
	job->scratch = &group->scratch;
	group->engine->violation.table = NULL;
	job->status = job->is_plain_commit ? 0 : outbox_join_flush(group->engine, &job->err);
	group->engine->join.is_allowed = job->is_plain_commit;
	if (job->status == 0)
		job->status = job->run(group->engine, job);
	if (job->status < 0 && group->engine->violation.table)
		job->violation = message_clone(&job->arena, &table_violation_type,
					       &group->engine->violation);
	cell_arena_reset(&group->scratch);
	cell_arena_trim(&group->scratch);
}

static void fail_all(struct job *jobs, int status, const struct cell_error *err)
{
	for (struct job *job = jobs; job; job = job->next) {
		if (job->status < 0)
			continue;
		job->status = status;
		job->err = *err;
	}
}

static bool runs_alone(const struct job *job)
{
	return job->is_solo || job->is_raw;
}

/*
 * One more small job for a batch that has run N; NULL if none comes soon. A round of the log
 * costs about the same for one job as for many, and the clients of the last batch are about
 * to come again. Without this wait they would stay in two halves that take turns.
 */
static struct job *linger(struct group *group, unsigned n)
{
	struct job *job;

	(void)pthread_mutex_lock(&group->writer.lock);
	while (!group->queue && n < group->n_expected && !group->writer.stops &&
	       clock_ns(CLOCK_MONOTONIC) < group->linger_until_ns)
		worker_sleep(&group->writer, group->linger_until_ns);
	job = group->queue;
	if (job && (n >= BATCH_MAX || runs_alone(job) || job->size_bytes > LONE_BYTES))
		job = NULL;
	if (job) {
		group->queue = cell_steal(&job->next);
		if (!group->queue)
			group->queue_last = &group->queue;
		group->queued_bytes -= job->size_bytes;
		group->n_queued--;
	}
	(void)pthread_mutex_unlock(&group->writer.lock);
	return job;
}

/* If it MAY_GROW, jobs that come meanwhile are added to JOBS. */
static int try_batch(struct group *group, struct job *jobs, bool may_grow,
		     struct cell_error *err)
{
	struct engine *engine = group->engine;
	unsigned n = 0;
	uint64_t began;
	int r;

	/* Not to a clock that is behind the mesh: new answers would seem old once it is
	 * mended. */
	engine_rewind(engine, mesh_clock_latest(engine->options.clock));
	r = engine_begin(engine, cell_time_now(), mesh_clock_earliest(engine->options.clock),
			 err);
	if (r < 0)
		return r;
	for (struct job *job = jobs; job; job = job->next) {
		job_run(group, job);
		if (engine_is_broken(engine) || (job->is_solo && job->status < 0)) {
			*err = job->err;
			engine_abort(engine);
			return job->status < 0 ? job->status : CELL_INTERNAL;
		}
		n++;
		if (may_grow && !job->next)
			job->next = linger(group, n);
	}
	began = clock_ns(CLOCK_MONOTONIC);
	r = engine_end(engine, err);
	began = clock_ns(CLOCK_MONOTONIC) - began;
	(void)pthread_mutex_lock(&group->writer.lock);
	group->stats.batches++;
	group->stats.sync_ns += began;
	(void)pthread_mutex_unlock(&group->writer.lock);
	return r;
}

/* What keeps others from being written, too: not what one request has asked for. */
static bool is_trouble(int status)
{
	if (status == DRAFT_OUTGROWN)
		return false;
	return status > -1000 || status == CELL_RESOURCE_EXHAUSTED ||
	       status == CELL_DATA_LOSS;
}

static void note_trouble(struct group *group, int status, const struct cell_error *err)
{
	char quoted[200];
	bool is_new;

	(void)pthread_mutex_lock(&group->writer.lock);
	is_new = status < 0 && !group->trouble[0];
	group->trouble[0] = '\0';
	if (status < 0)
		(void)snprintf(group->trouble, sizeof group->trouble, "%.159s", err->text);
	(void)pthread_mutex_unlock(&group->writer.lock);
	if (is_new)
		cell_log(CELL_LOG_ERR, "group", "write_failed", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, err->text));
}

static void run_batch(struct group *group, struct job *jobs)
{
	struct cell_error err = { .code = 0 };
	const struct engine_log *log = group->engine->options.log;
	bool was_solo = jobs->is_solo;
	int r;

	if (jobs->is_raw) {
		job_run(group, jobs);
		if (jobs->status == 0)
			note_trouble(group, 0, NULL);
		return;
	}
	r = try_batch(group, jobs, log && !log->call && !was_solo, &err);
	if (r == CELL_RESOURCE_EXHAUSTED && engine_give_way(group->engine))
		r = try_batch(group, jobs, false, &err);
	/* A solo job has its own error, unless the end of its transaction has failed. */
	if (r == 0 || (was_solo && !is_trouble(r) && jobs->status < 0)) {
		if (r == 0)
			note_trouble(group, 0, NULL);
		return;
	}
	if (!jobs->next) {
		fail_all(jobs, r, &err);
		if (is_trouble(r))
			note_trouble(group, r, &err);
		return;
	}
	for (struct job *job = jobs; job; job = job->next) {
		struct job *next = job->next;

		job->next = NULL;
		r = try_batch(group, job, false, &err);
		if (r < 0)
			fail_all(job, r, &err);
		note_trouble(group, r < 0 && is_trouble(r) ? r : 0, &err);
		job->next = next;
	}
}

/* What others may know of the engine, while nobody changes it. */
static void publish(struct group *group, struct job *jobs)
{
	const struct engine *engine = group->engine;
	size_t n = participants_count(engine->participants);
	struct group_doubt *doubts = n ? calloc(n, sizeof *doubts) : NULL;
	size_t i = 0;

	for (const struct participant *at = participants_first(engine->participants);
	     doubts && at; at = at->next, i++) {
		memcpy(doubts[i].txn, at->txn, LAYOUT_ID);
		(void)snprintf(doubts[i].coordinator, sizeof doubts[i].coordinator, "%s",
			       at->record.coordinator);
		doubts[i].at_us = at->record.at_us;
		doubts[i].lease = engine->options.log ? at->record.lease : 0;
		doubts[i].patience_us = doubts[i].lease
						? at->record.timeout_ms * UINT64_C(1000)
						: PATIENCE_US;
	}
	(void)pthread_mutex_lock(&group->writer.lock);
	/* With the last whole list, their decisions are still asked for. */
	if (engine->lacks_prepared) {
		free(doubts);
	} else {
		free(group->doubts);
		group->doubts = doubts;
		group->n_doubts = doubts ? n : 0;
		group->stats.prepared = (uint32_t)n;
	}
	group->stats.version = engine->durable.version;
	group->stats.log_entries = engine->durable.log_entries;
	group->stats.log_from = engine->durable.log_from;
	for (struct job *job = jobs; job; job = job->next) {
		group->stats.commits += !job->is_raw && job->status == 0;
		group->stats.refused += !job->is_raw && job->status < 0;
	}
	(void)pthread_mutex_unlock(&group->writer.lock);
}

static void linger_plan(struct group *group, const struct job *jobs, uint64_t began_ns)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC), wait_ns = (now_ns - began_ns) / 2;

	(void)pthread_mutex_lock(&group->writer.lock);
	group->n_expected = jobs->is_raw ? 0 : group->n_queued;
	for (; jobs && !jobs->is_raw; jobs = jobs->next)
		group->n_expected += !jobs->is_unhurried;
	group->linger_until_ns = now_ns + (wait_ns < LINGER_MAX_NS ? wait_ns : LINGER_MAX_NS);
	(void)pthread_mutex_unlock(&group->writer.lock);
}

/* All that wait, up to one that wants to be alone. NULL: to stop. */
static struct job *take(struct group *group)
{
	struct job *jobs, **last;
	size_t bytes = 0;
	unsigned n = 0;

	(void)pthread_mutex_lock(&group->writer.lock);
	while ((!group->queue || group->is_lent) && !group->writer.stops)
		(void)pthread_cond_wait(&group->writer.wake, &group->writer.lock);
	jobs = group->queue;
	for (last = &group->queue;
	     *last && n < BATCH_MAX && (n == 0 || !runs_alone(*last));) {
		bool is_solo = runs_alone(*last);

		bytes += (*last)->size_bytes;
		if (n > 0 && bytes > BATCH_BYTES)
			break;
		group->queued_bytes -= (*last)->size_bytes;
		last = &(*last)->next;
		n++;
		if (is_solo)
			break;
	}
	if (jobs) {
		struct job *rest = *last;

		*last = NULL;
		group->queue = rest;
		if (!rest)
			group->queue_last = &group->queue;
		group->n_queued -= n;
	}
	(void)pthread_mutex_unlock(&group->writer.lock);
	return jobs;
}

static void give_back(struct group *group, struct job *jobs)
{
	static const uint64_t one = 1;
	struct job *last = jobs;

	while (last->next)
		last = last->next;
	(void)pthread_mutex_lock(&group->writer.lock);
	*group->finished_last = jobs;
	group->finished_last = &last->next;
	(void)pthread_mutex_unlock(&group->writer.lock);
	(void)!write(group->done_fd, &one, sizeof one);
}

static void *write_loop(void *argument)
{
	struct group *group = argument;
	struct job *jobs;

	while ((jobs = take(group))) {
		uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);

		run_batch(group, jobs);
		if (group->engine->options.log)
			linger_plan(group, jobs, began_ns);
		publish(group, jobs);
		give_back(group, jobs);
	}
	return NULL;
}

int group_start(struct group **ret, struct cell_call *call, struct engine *engine,
		void (*on_batch)(void *userdata), void *userdata, struct cell_error *err)
{
	struct group *group = calloc(1, sizeof *group);
	int r;

	if (!group)
		return no_memory(err, "the writing thread");
	/*
	 * The loop writes too. Beyond RLIMIT_FSIZE it must get an error, as the thread does.
	 */
	(void)signal(SIGXFSZ, SIG_IGN);
	group->engine = engine;
	cell_arena_init(&group->scratch, 0);
	group->call = call;
	group->on_batch = on_batch;
	group->userdata = userdata;
	group->queue_last = &group->queue;
	group->finished_last = &group->finished;
	worker_init(&group->writer);
	group->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	publish(group, NULL);
	r = group->done_fd < 0 ? -errno : worker_start(&group->writer, write_loop, group);
	if (r < 0) {
		worker_deinit(&group->writer);
		if (group->done_fd >= 0)
			(void)close(group->done_fd);
		free(group->doubts);
		free(group);
		return cell_fail(err, r, "starting the writing thread: %s", strerror(-r));
	}
	*ret = group;
	return 0;
}

static void collect(struct group *group);

static void group_free(struct group *group)
{
	cell_arena_deinit(&group->scratch);
	(void)close(group->done_fd);
	worker_deinit(&group->writer);
	free(group->doubts);
	free(group);
}

void group_stop(struct group *group)
{
	static const uint64_t one = 1;

	if (!group)
		return;
	worker_stop(&group->writer);
	group->on_batch = NULL;
	collect(group);
	list_unlink(&group->in_sleepers);
	group->is_stopped = true;
	/* The task that watches it frees it, when it wakes. */
	if (group->is_watched)
		(void)!write(group->done_fd, &one, sizeof one);
	else
		group_free(group);
}

/* ---- the loop ---- */

/* Wake whose jobs are done. */
static void collect(struct group *group)
{
	struct job *jobs;
	uint64_t count;

	(void)!read(group->done_fd, &count, sizeof count);
	(void)pthread_mutex_lock(&group->writer.lock);
	jobs = group->finished;
	group->finished = NULL;
	group->finished_last = &group->finished;
	(void)pthread_mutex_unlock(&group->writer.lock);
	while (jobs) {
		struct job *job = jobs;

		jobs = job->next;
		group->n_outstanding--;
		job->is_done = true;
		if (job->is_abandoned)
			job_free(job);
		else
			cell_event_set(&job->done);
	}
	if (group->on_batch)
		group->on_batch(group->userdata);
}

/*
 * There is one of these as long as jobs are under way: it does not keep a drain from ending.
 */
static void watch(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;

	while (group->n_outstanding && cell_wait_readable(call, group->done_fd) == 0)
		collect(group);
	group->is_watched = false;
	if (group->is_stopped)
		group_free(group);
}

int job_new(struct job **ret, struct cell_call *call, job_fn *run,
	    const struct cell_message_type *in_type, const void *in, size_t out_size)
{
	const struct cell_peer *peer = cell_call_peer(call);
	size_t size = in_type ? in_type->bound(in) : 0;
	struct job *job;
	uint8_t *bytes;
	void *copy = NULL;
	int r = 0;

	if (size > GROUP_QUEUE_BYTES)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a request of %zu bytes, limit %u", size,
				   GROUP_QUEUE_BYTES);
	job = calloc(1, sizeof *job);
	if (!job)
		return no_memory(cell_error_slot(call), "a job");
	cell_arena_init(&job->arena, 0);
	bytes = cell_arena_alloc(&job->arena, size + 1);
	job->out = cell_arena_calloc(&job->arena, 1, out_size);
	if (in_type)
		copy = cell_arena_alloc(&job->arena, in_type->size);
	if (!bytes || !job->out || (in_type && !copy))
		r = no_memory(cell_error_slot(call), "a job");
	if (r == 0 && in_type)
		r = in_type->decode(copy, bytes, (size_t)(in_type->encode(in, bytes) - bytes),
				    CELL_DECODE_IN_PLACE, &job->arena, cell_error_slot(call));
	if (r < 0) {
		job_free(job);
		return r;
	}
	job->in = copy;
	job->in_type = in_type;
	job->out_size = out_size;
	job->size_bytes = size;
	job->run = run;
	job_set_peer(job,
		     &(struct catalog_peer){ .cell = peer->cell,
					     .is_owner = peer->is_owner,
					     .has_no_grants = grants_exclude_caller(call) });
	*ret = job;
	return 0;
}

void job_set_peer(struct job *job, const struct catalog_peer *peer)
{
	size_t len = strnlen(peer->cell, sizeof job->peer_cell - 1);

	memcpy(job->peer_cell, peer->cell, len);
	job->peer_cell[len] = '\0';
	job->peer = *peer;
	job->peer.cell = job->peer_cell;
}

/*
 * Clients that were answered together commit together again. So the thread is woken when the
 * loop has read all requests. Woken by the first, it would wait for the disk with that one
 * alone.
 */
static bool wake_writers(void *call)
{
	struct group *group;

	cell_on_batch(call, NULL, NULL);
	list_walk(group, &sleepers, struct group, in_sleepers) {
		list_unlink(&group->in_sleepers);
		(void)pthread_cond_signal(&group->writer.wake);
	}
	return false;
}

static void wake_writer_soon(struct group *group)
{
	list_move(&sleepers, &group->in_sleepers);
	cell_on_batch(group->call, wake_writers, group->call);
}

static int submit(struct group *group, struct job *job, struct cell_call *call)
{
	int r = 0;

	(void)pthread_mutex_lock(&group->writer.lock);
	if (group->n_queued >= GROUP_QUEUE_MAX ||
	    group->queued_bytes + job->size_bytes > GROUP_QUEUE_BYTES) {
		r = cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				"%u commits wait to be written, limit %d", group->n_queued,
				GROUP_QUEUE_MAX);
	} else {
		*group->queue_last = job;
		group->queue_last = &job->next;
		group->queued_bytes += job->size_bytes;
		if (group->n_queued++ == 0)
			wake_writer_soon(group);
	}
	(void)pthread_mutex_unlock(&group->writer.lock);
	return r;
}

/* As job_wait(), but 0 means only that the job is done. */
static int write_on_thread(struct job **in, struct group *group, struct cell_call *call)
{
	struct job *job = *in;
	int r = 0;

	if (!group->is_watched)
		r = cell_spawn_task(call, watch, group);
	if (r < 0)
		return cell_refuse(call, r, "no task to wait for the writing thread");
	group->is_watched = true;
	r = submit(group, job, call);
	if (r < 0)
		return r;
	group->n_outstanding++;
	r = cell_event_wait(call, &job->done);
	if (job->is_done)
		return 0;
	atomic_store(&job->is_cancelled, true);
	job->is_abandoned = true;
	*in = NULL;
	return r;
}

/* The thread has no job, so the engine is free. */
static void write_on_loop(struct job *job, struct group *group)
{
	run_batch(group, job);
	publish(group, job);
	if (group->on_batch)
		group->on_batch(group->userdata);
}

/* Jobs that come meanwhile wait in the queue. */
static void engine_lend(struct group *group, struct cell_call *call)
{
	(void)pthread_mutex_lock(&group->writer.lock);
	group->engine->options.log->call = call;
	group->is_lent = call != NULL;
	if (!call && group->queue)
		wake_writer_soon(group);
	(void)pthread_mutex_unlock(&group->writer.lock);
}

/* An entry of the log costs each copy a sync, however little it holds. */
static int company_await(struct group *group, struct cell_call *call)
{
	int r;

	if (group->n_unhurried + 1 >= UNHURRIED_MAX ||
	    clock_ms(CLOCK_MONOTONIC) >= group->hurried_ms + 2 * UNHURRIED_MS)
		return 0;
	group->n_unhurried++;
	r = condition_wait_ms(&group->company, call, UNHURRIED_MS);
	group->n_unhurried--;
	return r;
}

static int write_to_log(struct job **in, struct group *group, struct cell_call *call)
{
	/* They reach the queue before the thread is woken. */
	condition_wake(&group->company);
	if (!(*in)->is_unhurried)
		group->hurried_ms = clock_ms(CLOCK_MONOTONIC);
	if (group->n_outstanding || group->is_lent || group->n_expected > 1 ||
	    group->n_unhurried || (*in)->is_solo || (*in)->size_bytes > LONE_BYTES)
		return write_on_thread(in, group, call);
	engine_lend(group, call);
	write_on_loop(*in, group);
	engine_lend(group, NULL);
	return 0;
}

static int write_to_journal(struct job **in, struct group *group, struct cell_call *call)
{
	struct job *job = *in;
	bool is_alone =
		!group->n_outstanding && !job->is_solo && job->size_bytes <= LONE_BYTES;
	uint64_t began_ns = is_alone ? clock_ns(CLOCK_MONOTONIC) : 0;
	uint64_t frames = cell_frames_read(call);
	int r = 0;

	if (is_alone && lone_writer_is_proven(&group->lone, began_ns))
		write_on_loop(job, group);
	else
		r = write_on_thread(in, group, call);
	if (is_alone && frames == cell_frames_read(call) && !cell_frames_wait(call))
		lone_writer_note(&group->lone, began_ns, clock_ns(CLOCK_MONOTONIC));
	else
		group->lone = (struct lone_writer){ 0 };
	return r;
}

void group_set_gate(struct group *group, group_gate_fn *fn, void *userdata)
{
	group->gate = fn;
	group->gate_userdata = userdata;
}

int job_wait(struct job **in, struct group *group, struct cell_call *call)
{
	struct job *job = *in;
	int r;

	if (job->is_unhurried && group->engine->options.log) {
		r = company_await(group, call);
		if (r < 0)
			return r;
	}
	if (group->gate && !job->passes_gate) {
		r = group->gate(group->gate_userdata, call, job);
		if (r < 0)
			return r;
	}
	if (group->engine->options.log)
		r = write_to_log(in, group, call);
	else
		r = write_to_journal(in, group, call);
	if (r != 0 || job->status >= 0)
		return r;
	r = cell_refuse(call, job->status, "%s",
			job->err.code ? job->err.text : cell_status_name(job->status));
	if (job->violation)
		(void)cell_error_add_detail(call, &table_violation_type, job->violation);
	return r;
}

int job_run_solo(struct group *group, struct cell_call *call, job_fn *run, void *ret_out,
		 size_t out_size)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run, NULL, NULL, out_size);

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, group, call);
	if (r < 0)
		return r;
	memcpy(ret_out, job->out, out_size);
	return 0;
}

void job_free(struct job *job)
{
	if (!job)
		return;
	if (job->owned_free)
		job->owned_free(job->owned);
	cell_arena_deinit(&job->arena);
	free(job);
}

void job_freep(struct job **job)
{
	job_free(*job);
}

void group_stats(struct group *group, struct group_stats *ret)
{
	(void)pthread_mutex_lock(&group->writer.lock);
	*ret = group->stats;
	ret->queued = group->n_queued;
	(void)pthread_mutex_unlock(&group->writer.lock);
}

void group_trouble(struct group *group, char out[static 160])
{
	(void)pthread_mutex_lock(&group->writer.lock);
	memcpy(out, group->trouble, sizeof group->trouble);
	(void)pthread_mutex_unlock(&group->writer.lock);
}

/* The clock of an earlier leader may have been far ahead. */
static bool is_overdue(const struct group_doubt *doubt, uint64_t now_us)
{
	return (now_us > doubt->at_us ? now_us - doubt->at_us : doubt->at_us - now_us) >
	       doubt->patience_us;
}

size_t group_doubts(struct group *group, uint64_t now_us, struct group_doubt *ret, size_t max)
{
	size_t n = 0;

	(void)pthread_mutex_lock(&group->writer.lock);
	for (size_t i = 0; i < group->n_doubts && n < max; i++)
		if (is_overdue(&group->doubts[i], now_us))
			ret[n++] = group->doubts[i];
	(void)pthread_mutex_unlock(&group->writer.lock);
	return n;
}
