/*
 * After `cell restore --to`, local runs are as old as the full backup. Replicated tables and
 * the outside world may have what those runs have done since. Such a run is *in doubt*. It
 * has failed or is paused, with a time up to the restored moment, until the owner decides.
 */
#pragma once

#include "jobs.h"

/* Read what the restore has left in FOLDER, if anything. It blocks. */
int replayed_load(const char *folder, struct cell_error *err);

/* No time up to this one begins a run. */
int64_t replayed_skipped(void);

/* Put in doubt the runs of JOB that may have gone on. It does that once for each restore. */
int replayed_review(struct cell_call *call, struct job *job);

/* Whether JOB has a run in STATE that is in doubt. */
int replayed_find(struct cell_call *call, const struct job *job, uint32_t state,
		  bool *ret_has);

/* CELL_FAILED_PRECONDITION if the run ID is in doubt; or with "", any run in STATE. */
int replayed_check(struct cell_call *call, struct job *job, const char *id, uint32_t state);
