#include "replayed.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/replayed.h>
#include <limits.h>
#include <stdio.h>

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

/* A retry makes a run due later than the moment. */
static bool is_outdated(const struct job *job, const struct run *run)
{
	if (!moment || run->created > moment)
		return false;
	if (run->state == JOBS_STATE_RUNNING)
		return !delivery_exists(job, run->token);
	return run->due <= moment;
}

static int run_fail(struct cell_call *call, struct job *job, const char *id)
{
	struct run run;
	const int err = job_run_get(call, job, id, &run);

	if (err)
		return err;
	run_move(&run, JOBS_STATE_FAILED, cell_time_now());
	run_set_error(
		&run, CELL_ABORTED,
		"it was unfinished in the full backup, so a retry may repeat what it has done since");
	job->needs_count = true;
	job_wake(job, 0);
	return cell_table_put(call, job->queue->tables.runs, &run);
}

int replayed_fail_runs(struct cell_call *call, struct job *job, struct runs runs,
		       bool *ret_has_changed)
{
	if (!policy_is_schedule(&job->policy))
		return 0;
	for (size_t i = 0; i < runs.n; i++) {
		int err;

		if (!is_outdated(job, &runs.items[i]))
			continue;
		err = run_fail(call, job, runs.items[i].id);
		if (err)
			return err;
		*ret_has_changed = true;
	}
	return 0;
}
