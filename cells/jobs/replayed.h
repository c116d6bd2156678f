/*
 * After `cell restore --to`, the rows of schedules are as old as the full backup. The tables
 * of their programs may have the results of later runs.
 */
#pragma once

#include "jobs.h"

/* Read what the restore has left in FOLDER, if anything. It blocks. */
int replayed_load(const char *folder, struct cell_error *err);

/* No time up to this one begins a run. */
int64_t replayed_skipped(void);

/*
 * Fail those of a schedule's RUNS that may have ended before the restored moment. If there
 * was one, it sets *RET_HAS_CHANGED, and JOB gets another dispatch.
 */
int replayed_fail_runs(struct cell_call *call, struct job *job, struct runs runs,
		       bool *ret_has_changed);
