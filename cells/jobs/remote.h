/* The owner's commands reach the runs of a schedule that other nodes have. See notes.h. */
#pragma once

#include "jobs.h"

typedef int remote_change_fn(struct cell_call *, const struct jobs_query *,
			     struct jobs_changed *);

/* Whether the caller is the cell jobs of another server, which speaks for this node's owner.
 */
bool caller_is_server(struct cell_call *call);

/* Add those in STATE to OUT, up to LIMIT runs. */
int remote_list(struct cell_call *call, const struct job *job, uint32_t state, size_t limit,
		struct jobs_run_list *out);
/* These two are for a run that this node lacks, with the error CELL_NOT_FOUND in CALL. */
int remote_show(struct cell_call *call, const struct job *job, const struct jobs_query *in,
		struct jobs_details *out);
int remote_change_one(struct cell_call *call, const struct job *job, remote_change_fn *change,
		      const struct jobs_query *in, struct jobs_changed *out);
/* Let each node CHANGE its runs in the states from FIRST to LAST, and add them to OUT. */
int remote_change_all(struct cell_call *call, const struct job *job, remote_change_fn *change,
		      const struct jobs_query *in, uint32_t first, uint32_t last,
		      struct jobs_changed *out);

/*
 * This node lacks the job of IN, and CALL has that error. Health names the runs of all
 * servers, so the owner's request goes to a server that has the job: *RET_THERE calls it.
 */
int remote_job_find(struct cell_call *call, const struct jobs_query *in,
		    struct cell_call **ret_there);
