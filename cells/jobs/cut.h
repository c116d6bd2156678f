/* Finds the runs of a workflow that were cancelled without the undo of a cut step. */
#pragma once

#include "policy.h"

struct job;

struct dropped_step {
	char id[RUN_ID_MAX + 1]; /* of the run, or "" */
	char text[RUN_NAME_MAX + 64];
};

/* The last attempt of RUN was cut. Store where, before the next one begins. */
int cut_store(struct cell_call *call, const struct job *job, const struct run *run);

/* An attempt of RUN has ended. It joins the call's transaction, and may store RUN. */
int cut_settle(struct cell_call *call, const struct job *job, struct run *run,
	       const struct outcome *outcome);

/* The same for the runs whose last attempt nobody has settled. */
int cuts_review(struct cell_call *call, const struct job *job);

/* The newest run that health must name. */
int cuts_find_dropped(struct cell_call *call, const struct job *job,
		      struct dropped_step *ret_dropped);

enum { CUT_DISMISSED = 1 };

/*
 * A person cancels the run ID by name, and so knows of its step. CUT_DISMISSED: the run was
 * cancelled already. It leaves health, and may expire at once.
 */
int cut_dismiss(struct cell_call *call, const struct job *job, const char *id);
