#include "tools.h"

#include "../engine/apply.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <celldb.cell.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* ---- numbers ---- */

int celldb_stats(struct database *db, struct cell_call *call, struct celldb_stats *ret)
{
	const struct catalog_table *const *tables;
	struct group_stats writing;
	const struct view *view;
	char trouble[160];
	size_t n;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	*ret = (struct celldb_stats){ 0 };
	if (r == 0)
		r = cell_store_stat(db->store, &ret->store, cell_error_slot(call));
	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		uint64_t rows;

		r = apply_count(view, tables[i], &rows, cell_error_slot(call));
		ret->rows += r == 0 ? rows : 0;
		ret->versions += tables[i]->n_versions;
		for (size_t k = 0; k < tables[i]->schema->n_columns; k++)
			ret->encrypted += tables[i]->schema->columns[k].told->encrypted;
	}
	group_stats(db->group, &writing);
	group_trouble(db->group, trouble);
	ret->tables = n;
	ret->version = writing.version;
	ret->log_entries = writing.log_entries;
	ret->log_from = writing.log_from;
	ret->commits = writing.commits;
	ret->refused = writing.refused;
	ret->batches = writing.batches;
	ret->sync_ns = writing.sync_ns;
	ret->queued = writing.queued;
	ret->prepared = writing.prepared;
	ret->gets = db->reader->gets;
	ret->scans = db->reader->scans;
	ret->watches = db->watchers.n;
	ret->seal_key = seal_in_use(view->seal).number;
	ret->trouble = cell_arena_strdup(cell_arena(call), trouble);
	if (!ret->trouble)
		return no_memory(cell_error_slot(call), "statistics");
	return r;
}

/* ---- work on a thread of its own
 * ---------------------------------------------------------------- */

struct thread_job {
	int (*run)(struct thread_job *job);
	struct database *db;
	int fd; /* that a backup goes to */
	uint64_t entries, freed_bytes;
	int done_fd;
	bool is_left; /* nobody waits for it any more */
	int status;
	struct cell_error err;
};

static void *thread_job_run(void *argument)
{
	static const uint64_t one = 1;
	struct thread_job *job = argument;

	job->status = job->run(job);
	(void)!write(job->done_fd, &one, sizeof one);
	return NULL;
}

static int thread_job_start(struct thread_job *job, pthread_t *ret)
{
	int r;

	job->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (job->done_fd < 0)
		return -errno;
	r = thread_start(ret, thread_job_run, job);
	if (r < 0)
		(void)close(job->done_fd);
	return r;
}

/*
 * Waits. The process ends if CALL is cancelled: then the thread, which may itself wait for a
 * pipe that nobody reads, is left alone with what it uses, until it ends with the process.
 */
static int thread_job_await(struct database *db, struct cell_call *call,
			    struct thread_job *job)
{
	pthread_t thread;
	int r;

	if (db->is_busy)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a compaction, a backup or a verification is under way");
	job->db = db;
	r = thread_job_start(job, &thread);
	if (r < 0)
		return cell_refuse(call, r, "starting a thread: %s", strerror(-r));
	db->is_busy = true;
	r = cell_wait_readable(call, job->done_fd);
	if (r < 0 && cell_call_is_cancelled(call)) {
		(void)pthread_detach(thread);
		job->is_left = db->is_left = true;
		return r;
	}
	(void)pthread_join(thread, NULL);
	(void)close(job->done_fd);
	db->is_busy = false;
	if (job->status < 0)
		return cell_refuse(call, job->status, "%s", job->err.text);
	return 0;
}

/* Unless it was left alone. */
static void thread_job_free(struct thread_job *job)
{
	if (job->is_left)
		return;
	if (job->fd >= 0)
		(void)close(job->fd);
	free(job);
}

static int thread_job_new(struct thread_job **ret, struct cell_call *call,
			  int (*run)(struct thread_job *job), int fd)
{
	struct thread_job *job = calloc(1, sizeof *job);

	if (!job)
		return no_memory(cell_error_slot(call), "a thread");
	job->run = run;
	job->fd = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
	if (fd >= 0 && job->fd < 0) {
		free(job);
		return cell_refuse(call, -errno, "a backup: %s", strerror(errno));
	}
	*ret = job;
	return 0;
}

static int run_backup(struct thread_job *job)
{
	return cell_store_backup(job->db->store, job->fd, &job->err);
}

int celldb_backup(struct database *db, struct cell_call *call, int fd)
{
	struct thread_job *job = NULL;
	int r = thread_job_new(&job, call, run_backup, fd);

	if (r < 0)
		return r;
	r = thread_job_await(db, call, job);
	thread_job_free(job);
	return r;
}

static int run_verify(struct thread_job *job)
{
	int r = cell_store_settle(job->db->store, &job->err);

	if (r < 0)
		return r;
	return cell_store_verify(job->db->dir, &job->entries, &job->err);
}

int celldb_verify(struct database *db, struct cell_call *call, uint64_t *ret_entries)
{
	struct thread_job *job = NULL;
	int r = thread_job_new(&job, call, run_verify, -1);

	if (r < 0)
		return r;
	r = thread_job_await(db, call, job);
	if (r == 0)
		*ret_entries = job->entries;
	thread_job_free(job);
	return r;
}

static int run_compact(struct thread_job *job)
{
	return cell_store_compact(job->db->store, &job->freed_bytes, &job->err);
}

int celldb_compact(struct database *db, struct cell_call *call, struct celldb_compacted *sum)
{
	struct cell_store_stat stat;
	struct thread_job *job = NULL;
	int r = thread_job_new(&job, call, run_compact, -1);

	if (r < 0)
		return r;
	/* In round one, the loop's snapshot keeps the pages that were freed last. */
	for (int round = 0; r == 0 && round < 2; round++) {
		r = thread_job_await(db, call, job);
		if (r == 0)
			sum->freed_bytes += job->freed_bytes;
		reader_refresh(db->reader);
	}
	thread_job_free(job);
	if (r == 0)
		r = cell_store_stat(db->store, &stat, cell_error_slot(call));
	if (r < 0)
		return r;
	sum->file_bytes += stat.file_bytes;
	sum->free_bytes += stat.free_bytes;
	return 0;
}

/* ---- keys ---- */

static int run_rotate(struct engine *engine, struct job *job)
{
	int r = engine_may_reseal(engine, &job->err);

	/* A refused rotation makes no key, since the number of keys is limited. */
	if (r >= 0)
		r = seal_rotate(engine->seal, &job->err);

	/* Readers must know the key before they meet a row that is sealed with it. */
	if (r == 0)
		atomic_fetch_add(&engine->pulse->seal, 1);
	if (r < 0)
		return r;
	return engine_reseal(engine, job->out, &job->err);
}

static int run_forget(struct engine *engine, struct job *job)
{
	return seal_forget(engine->seal, seal_newest(engine->seal), &job->err);
}

int celldb_rotate(struct database *db, struct cell_call *call, uint64_t *ret_rows)
{
	cell_cleanup(job_freep) struct job *job = NULL, *forget = NULL;
	int r = job_new(&job, call, run_rotate, NULL, NULL, sizeof *ret_rows);

	if (r == 0) {
		job->is_solo = true;
		r = job_wait(&job, db->group, call);
	}
	if (r < 0)
		return r;
	*ret_rows = *(const uint64_t *)job->out;
	/* Only now that nothing in the store needs them: the commit has happened. */
	r = job_new(&forget, call, run_forget, NULL, NULL, 0);
	if (r == 0) {
		forget->is_solo = true;
		r = job_wait(&forget, db->group, call);
	}
	return r;
}
