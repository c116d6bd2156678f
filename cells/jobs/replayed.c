#include "replayed.h"

#include <cell/extend.h>
#include <cell/internal/file.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/replayed.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

/* In one commit, with their requests. */
#define BATCH_RUNS 8

static int64_t moment, skipped;

int replayed_load(const char *folder, struct cell_error *err)
{
	char path[PATH_MAX], text[64];

	(void)snprintf(path, sizeof path, "%s/" REPLAYED_FILE, folder);
	if (!path_exists(path))
		return 0;
	if (file_read_text(path, text, sizeof text) <= 0 ||
	    sscanf(text, "%" SCNd64 " %" SCNd64, &moment, &skipped) != 2)
		return cell_fail(
			err, CELL_DATA_LOSS,
			"'%s' is damaged; remove it if the schedules have run since the restore",
			path);
	return 0;
}

int64_t replayed_skipped(void)
{
	return skipped;
}

/* ---- the review ---- */

struct batch {
	const struct job *job;
	struct runs runs;
};

/* A delay or a sleep that ends later has not gone on. A signal may have come. */
static bool needs_doubt(const struct job *job, const struct run *run)
{
	if (run->created > moment)
		return false;
	if (run->state == JOBS_STATE_RUNNING)
		return true;
	if (run->state == JOBS_STATE_WAITING)
		return run->due <= moment ||
		       strncmp(run->waits_for, RUN_AWAITS, strlen(RUN_AWAITS)) == 0;
	/* The error of such a workflow is its result. */
	if (run->state == JOBS_STATE_FAILED && job->policy.kind == KIND_WORKFLOW)
		return false;
	return run->due <= moment &&
	       (run->state == JOBS_STATE_FAILED || run->state == JOBS_STATE_PAUSED);
}

static int run_doubt(struct cell_call *call, const struct job *job, const char *id)
{
	struct cell_error why;
	struct run run;
	const int err = job_run_get(call, job, id, &run);

	if (err == CELL_NOT_FOUND)
		return 0;
	if (err || !needs_doubt(job, &run))
		return err;
	if (run.state == JOBS_STATE_FAILED || run.state == JOBS_STATE_PAUSED) {
		(void)cell_fail(&why, CELL_ABORTED,
				"it may have been retried since the full backup: %s",
				run.error);
		run.error = cell_jobs_error_text(&why);
		return cell_table_put(call, job->queue->tables.runs, &run);
	}
	run_move(&run, policy_stuck_state(&job->policy), MIN(moment, cell_time_now()));
	run.waits_for = "";
	run_set_error(
		&run, CELL_ABORTED,
		"it was unfinished in the full backup, so a retry may repeat what it has done since");
	return cell_table_put(call, job->queue->tables.runs, &run);
}

static int batch_doubt(struct cell_call *call, void *userdata)
{
	const struct batch *batch = userdata;
	int err = 0;

	for (size_t i = 0; !err && i < batch->runs.n; i++)
		err = run_doubt(call, batch->job, batch->runs.items[i].id);
	return err;
}

static int batch_commit(struct cell_call *call, void *batch)
{
	return cell_atomically(call, batch_doubt, batch);
}

static int state_review(struct cell_call *call, const struct job *job, uint32_t state)
{
	struct runs runs = { 0 };
	size_t n = 0;
	int err = runs_read(call, job, state, 0, READ_HEADS, &runs);

	for (size_t i = 0; i < runs.n; i++)
		if (needs_doubt(job, &runs.items[i]))
			runs.items[n++] = runs.items[i];
	for (size_t i = 0; !err && i < n; i += BATCH_RUNS) {
		struct batch batch = { .job = job,
				       .runs = { .items = runs.items + i,
						 .n = MIN(n - i, BATCH_RUNS) } };

		err = cell_call_apart(call, batch_commit, &batch);
	}
	return err;
}

/* A run that the owner has let go on looks as before, so a file says that this is done. */
static int review_once(struct cell_call *call, const struct job *job)
{
	static const uint32_t states[] = { JOBS_STATE_FAILED, JOBS_STATE_PAUSED,
					   JOBS_STATE_RUNNING, JOBS_STATE_WAITING };
	const char *database = job->queue->database;
	const uint64_t hash = fnv64(fnv64(FNV64_BASIS, database, strlen(database) + 1),
				    job->first_name, strlen(job->first_name));
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/reviewed/%" PRId64 "-%016" PRIx64,
				  job->queue->all->state, moment, hash);

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	if (path_exists(path))
		return 0;
	for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
		const int err = state_review(call, job, states[i]);

		if (err)
			return err;
	}
	return path_write(path, "", 0, cell_error_slot(call));
}

int replayed_review(struct cell_call *call, struct job *job)
{
	bool is_shared;
	int err;

	if (!moment || job->is_reviewed)
		return 0;
	/* Its runs wait, and its kind is not known. */
	if (job->policy.kind == KIND_GONE && !job_heir(job))
		return 0;
	err = job_is_shared(call, job, &is_shared);
	if (!err && !is_shared)
		err = review_once(call, job);
	if (err)
		return err;
	job->is_reviewed = job->needs_count = true;
	job->is_outdated = !is_shared;
	return 0;
}

/* ---- the runs in doubt ---- */

static bool is_in_doubt(const struct run *run)
{
	return run->due <= moment &&
	       (run->state == JOBS_STATE_FAILED || run->state == JOBS_STATE_PAUSED ||
		run->state == JOBS_STATE_CANCELLED);
}

int replayed_find(struct cell_call *call, const struct job *job, uint32_t state,
		  bool *ret_has)
{
	struct runs first = { 0 };
	int err = 0;

	if (job->is_outdated)
		err = runs_read(call, job, state, 1, READ_HEADS, &first);
	if (!err)
		*ret_has = first.n && is_in_doubt(first.items);
	return err;
}

int replayed_check(struct cell_call *call, struct job *job, const char *id, uint32_t state)
{
	bool has_doubt = false;
	struct run run;
	int err = moment ? queue_tables(job->queue, call) : 0;

	if (!err)
		err = replayed_review(call, job);
	if (err || !job->is_outdated)
		return err;
	if (*id) {
		err = job_run_get(call, job, id, &run);
		has_doubt = !err && is_in_doubt(&run);
	} else {
		err = replayed_find(call, job, state, &has_doubt);
	}
	/* Another node may have that run. */
	if (!has_doubt)
		return err == CELL_NOT_FOUND ? 0 : err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"a restore has brought back this work of %s from the full backup, and it may have been done since; check that, and add --force",
		job->name);
}
