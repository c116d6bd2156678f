/* The methods of proto/jobs.proto, proto/deliver.proto and proto/ops_release.proto. */
#pragma once

#include "jobs.h"

/* ---- rpc.c ---- */

/* Whether the caller is the cell NAME of this node. */
bool caller_is_cell(struct cell_call *call, const struct jobs *all, const char *name);
bool caller_may_use(struct cell_call *call, const struct jobs *all, const struct job *job);
/* The job NAME, if the caller may use it. WANTS_LEFT prefers a former kind that has runs. */
int job_find(struct cell_call *call, struct jobs *all, const char *name, bool wants_left,
	     struct job **ret_job);
/* The same, but CELL_FAILED_PRECONDITION if the job is gone or has moved. */
int job_find_live(struct cell_call *call, struct jobs *all, const char *name,
		  struct job **ret_job);

/* ---- rpc_read.c ---- */

/* The result points into RUN and CALL. */
struct jobs_run run_describe(struct cell_call *call, const struct job *job,
			     const struct run *run);
/* OUT then points into JOB's program, which may register again during the next wait. */
void types_fill(const struct job *job, struct jobs_details *out);

int rpc_list(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_job_list *out);
int rpc_list_runs(struct cell_call *call, void *self, const struct jobs_query *in,
		  struct jobs_run_list *out);
int rpc_show(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_details *out);
int rpc_wait(struct cell_call *call, void *self, const struct jobs_query *in,
	     struct jobs_details *out);

/* ---- rpc_change.c ---- */

int rpc_start(struct cell_call *call, void *self, const struct jobs_order *in,
	      struct jobs_run *out);
int rpc_retry(struct cell_call *call, void *self, const struct jobs_query *in,
	      struct jobs_changed *out);
int rpc_cancel(struct cell_call *call, void *self, const struct jobs_query *in,
	       struct jobs_changed *out);
int rpc_signal(struct cell_call *call, void *self, const struct jobs_sending *in);
