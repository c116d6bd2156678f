#include "writer.h"

#include "replies.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/thread.h>

/* A batch takes no more jobs after so long, as the first ones wait for its end. */
#define BATCH_MS 50

struct job {
	struct list link;
	db_fn *fn;
	void *userdata;
	struct driver_env env;
	struct cell_error error; /* of FN */
	bool is_taken;           /* by a batch: its handler must stay */
	bool has_run;            /* in that batch */
	atomic_bool is_cancelled;
	struct cell_event returned;
};

struct batch {
	struct store *store;
	struct list jobs;
	bool has_written;
};

/* ---- on the worker ---- */

static int begin(struct db *db, void *userdata)
{
	struct store *store = userdata;
	struct db_result state;
	int r;

	/* The owner of external tables relies on its foreign keys. */
	db->is_guest = store->is_foreign && !store->provisioner;
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_ENABLE_FKEY, db->is_guest, NULL);
	r = store_check_file(store, db->env.err) ?: db_exec(db, "BEGIN IMMEDIATE");
	if (r || store->is_foreign)
		return r;
	r = db_run(db, "SELECT max(last) FROM _cell_state", DB_NO_ARGS, &state);
	if (!r)
		store->last_commit = state.rows[0][0].integer;
	return r;
}

static int commit(struct db *db, struct store *store)
{
	if (store->is_foreign)
		return replies_commit(store, db);
	return db_run(db, "UPDATE _cell_state SET last = ?1 WHERE last <> ?1",
		      DB_ARGS(db_int(store->last_commit)), NULL)
		       ?: db_exec(db, "COMMIT");
}

static int roll_back(struct db *db, void *)
{
	db_undo(db, "ROLLBACK");
	return 0;
}

static void job_run(struct db *db, struct job *job)
{
	const struct driver_env own = db->env;
	int r;

	db->env = job->env;
	db->is_cancelled = &job->is_cancelled;
	r = db_exec(db, "SAVEPOINT job");
	if (!r) {
		r = job->fn(db, job->userdata);
		if (r)
			db_undo(db, "ROLLBACK TO job");
		db_undo(db, "RELEASE job");
	}
	if (!r && !db_is_in_transaction(db))
		r = cell_fail(&job->error, CELL_ABORTED,
			      "SQLite has rolled the transaction back");
	job->error.code = r;
	job->has_run = true;
	db->is_cancelled = NULL;
	db->env = own;
}

static int batch_run(struct db *db, void *userdata)
{
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + BATCH_MS;
	struct batch *batch = userdata;
	struct job *job, *other;
	int64_t last;
	int r = begin(db, batch->store);

	if (r)
		return r;
	last = batch->store->last_commit;
	list_walk(job, &batch->jobs, struct job, link) {
		job_run(db, job);
		/* Some errors end the whole transaction. Then the other jobs run again. */
		if (!db_is_in_transaction(db)) {
			list_walk(other, &batch->jobs, struct job, link)
				other->has_run = other == job;
			return 0;
		}
		if (clock_ms(CLOCK_MONOTONIC) > end_ms)
			break;
	}
	batch->has_written = batch->store->last_commit != last;
	return commit(db, batch->store);
}

struct lone_job {
	struct store *store;
	const struct seal *seal;
	db_fn *fn;
	void *userdata;
};

static int lone_job_run(struct db *db, void *userdata)
{
	const struct lone_job *job = userdata;

	db->env.seal = job->seal;
	return job->fn(db, job->userdata) ?: commit(db, job->store);
}

/* ---- on the loop ---- */

/* After a write. Damage stays in one part of a file, while others can be written. */
static void fault_clear(struct store *store)
{
	if (store->fault.code != CELL_DATA_LOSS)
		store->fault = store->writer->fault;
}

/* Wake the handlers of finished jobs, and queue the others again. FAILURE ends them all. */
static void batch_return(struct batch *batch, const struct cell_error *failure)
{
	struct job *job;

	list_walk(job, &batch->jobs, struct job, link) {
		job->is_taken = false;
		if (failure) {
			job->error = *failure;
			job->has_run = true;
		}
		if (job->has_run || job->is_cancelled) {
			list_unlink(&job->link);
			cell_event_set(&job->returned);
		}
	}
	list_move_all(&batch->jobs, &batch->store->jobs.queue);
	list_move_all(&batch->store->jobs.queue, &batch->jobs);
}

static void batch_next(struct batcher *jobs, struct cell_call *call)
{
	struct store *store = cell_container_of(jobs, struct store, jobs);
	struct batch batch = { .store = store };
	struct job *job;
	int r = task_lock_take(&store->lock, call);

	list_init(&batch.jobs);
	list_move_all(&batch.jobs, &jobs->queue);
	list_walk(job, &batch.jobs, struct job, link)
		job->is_taken = true;
	if (!r) {
		r = store_try_write(store, call, batch_run, &batch);
		if (!r && batch.has_written)
			fault_clear(store);
		store_unlock(store);
	}
	if (r == -EBUSY) {
		list_walk(job, &batch.jobs, struct job, link)
			job->has_run = false;
		r = store_pause(store, call);
	}
	if (r == CELL_CANCELLED || r == CELL_DEADLINE_EXCEEDED)
		r = cell_refuse(call, CELL_UNAVAILABLE, "the writer of %s was stopped",
				store->path);
	batch_return(&batch, r ? cell_error(call) : NULL);
}

int writer_run(struct driver_session *s, struct store *store, db_fn *fn, void *userdata)
{
	struct job job = { .fn = fn,
			   .userdata = userdata,
			   .env = driver_env_of(s->call, s->driver) };
	int r;

	job.env.err = &job.error;
	r = batcher_add(&store->jobs, store->stores->root, batch_next, &job.link);
	if (!r)
		r = cell_event_wait(s->call, &job.returned);
	if (job.is_taken) {
		job.is_cancelled = true;
		thread_wait_event(s->call, &job.returned);
	}
	list_unlink(&job.link);
	if (!job.has_run)
		return cell_refuse(s->call, r, "%s is locked or busy", store->path);
	if (job.error.code)
		return cell_refuse(s->call, job.error.code, "%s", job.error.text);
	return 0;
}

int writer_begin(struct store *store, struct cell_call *call)
{
	for (;;) {
		int r = store_load(store, call) ?: store_try_write(store, call, begin, store);

		if (r != -EBUSY)
			return r;
		r = store_pause(store, call);
		if (r)
			return r;
	}
}

void writer_end(struct store *store, struct cell_call *call)
{
	const struct cell_error error = *cell_error(call);

	if (store->writer && db_is_in_transaction(store->writer))
		(void)store_try_write(store, call, roll_back, NULL);
	store_unlock(store);
	*cell_error_slot(call) = error;
}

int writer_run_locked(struct driver_session *s, struct store *store,
		      struct store *const *locked, size_t n, db_fn *fn, void *userdata)
{
	struct lone_job job = {
		.store = store, .seal = s->driver->seal, .fn = fn, .userdata = userdata
	};
	size_t n_held = 0;
	int r = 0;

	while (!r && n_held < n) {
		r = task_lock_take(&locked[n_held]->lock, s->call);
		if (!r)
			r = writer_begin(locked[n_held++], s->call);
	}
	if (!r) {
		const int64_t last = store->last_commit;

		r = store_try_write(store, s->call, lone_job_run, &job);
		if (!r && (store->last_commit != last || store->is_foreign))
			fault_clear(store);
	}
	while (n_held)
		writer_end(locked[--n_held], s->call);
	return r;
}
