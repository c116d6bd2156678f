/* Stores the debts of debt.h, and finds the runs that have ended with one. */
#pragma once

#include "policy.h"

struct job;
struct jobs;

#define CUT_TEXT_SIZE (RUN_NAME_MAX + 64)

/* The runs that have ended with a debt. */
struct dropped_steps {
	uint64_t n;
	/* Of the newest: */
	int64_t ended_at;
	char id[RUN_ID_MAX + 1];
	char text[CUT_TEXT_SIZE];
};

/* The token of a new attempt. */
uint64_t cut_token(const struct job *job, uint64_t random);

/*
 * Store the debts of those of the N RUNS whose last attempt a cell of an earlier release has
 * ended. This must come before their claim. It commits apart from CALL.
 */
int cuts_adopt(struct cell_call *call, struct job *job, const struct run *runs, size_t n);

/* The same for all runs of PROGRAM, before it loses a step. */
int cuts_adopt_all(struct cell_call *call, struct jobs *all, const char *program);

/* A forced cancel is about to end the run ID. Store what it may owe, in CALL's transaction.
 */
int cut_abandon(struct cell_call *call, const struct job *job, const char *id);

/* An attempt of RUN has ended. It joins the call's transaction, and may store RUN. */
int cut_settle(struct cell_call *call, const struct job *job, struct run *run,
	       const struct outcome *outcome);

/* Note in RUN that it needs no cuts_adopt(). Returns whether that has changed it. */
bool cut_mark_settled(const struct job *job, struct run *run);

/* Settle the runs that have ended without cut_settle(), and set JOB's `dropped` and
 * `has_debts`. */
int cuts_review(struct cell_call *call, struct job *job);

/* The steps that RUN owes, as a sentence in CALL; or "". */
int cut_describe(struct cell_call *call, const struct job *job, const struct run *run,
		 const char **ret_text);

/* Delete the debts of RUN, which has ended. The caller stores RUN in the same transaction. */
int cut_forgive(struct cell_call *call, const struct job *job, struct run *run);

enum { CUT_DISMISSED = 1 };

/*
 * A person cancels the run ID by name. If health names it for a debt, that ends. A run that
 * was not cancelled before still owes the step, so its retry needs force.
 * CUT_DISMISSED: nothing is left to cancel.
 */
int cut_dismiss(struct cell_call *call, const struct job *job, const char *id);
