/* The part of the cell that trains models, and predicts with them. */
#pragma once

#include "store.h"

#include <cell/internal/due_queue.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/condition.h>

struct samples;

struct trainer {
	struct cell_call *root;
	char node[64];
	struct task_lock running; /* one run at a time, for its memory */
	struct list served;       /* of serve.c */
	bool is_active;         /* this node has had a training, so the cell starts with it */
	struct due_queue queue; /* a held task asks again, so nothing watches it */
	struct cell_event health_changed;
	cell_time ordered_since;   /* a run is ordered, and has not begun; or 0 */
	cell_time scheduled_until; /* runs that were due by then have a task here */
	struct cell_error trouble; /* for the cell's health */
};

/* --- rpc.c --- */

/* Serve all methods. TRAINER is zeroed before, and is closed after CALL. */
int trainer_open(struct trainer *trainer, struct cell_call *call);
void trainer_close(struct trainer *trainer);

/* --- declare.c --- */

/* Follow releases, and erase the models of removed programs. */
int declare_serve(struct trainer *trainer, struct cell_call *call);
/* As at the start of a program: take DECLARATION unless a release rules. Waits. */
int declare_started(struct cell_call *call, const char *name,
		    const struct ml_declaration *declaration,
		    struct ml_training *ret_training);

/* --- schedule.c --- */

int schedule_serve(struct trainer *trainer, struct cell_call *call);
/* Have this node look at TRAINING when it is due. Waits. */
int schedule_next(struct trainer *trainer, struct cell_call *call,
		  const struct ml_training *training);

/* Have this node look at the training NAME now. Waits. */
int schedule_now(struct cell_call *call, const char *name);

/* --- run.c --- */

/* Train NAME, if that is due and no other node does. A failed run is stored, and gives 0. */
int run_if_due(struct trainer *trainer, struct cell_call *call, const char *name);

/* --- serve.c --- */

int served_predict(struct cell_call *call, void *trainer, const struct ml_question *in,
		   struct ml_answer *out);
/* The next predictions ask which model is promoted. */
void served_expire(struct trainer *trainer);
/* Add this node's figures to SUMMARY. */
int served_describe(const struct trainer *trainer, struct cell_call *call,
		    struct ml_summary *summary);
/* Why this node could not load the promoted model of TRAINING; or NULL. */
const char *served_trouble(const struct trainer *trainer, const struct ml_training *training);
/* Add the metrics. */
void served_collect(const struct trainer *trainer, struct samples *samples);
void served_free_all(struct trainer *trainer);

/* --- health.c --- */

/* Report failed and late runs from now on, also after a restart. */
int health_activate(struct trainer *trainer, struct cell_call *call);
/* At the start: go on if an earlier process has done so. */
int health_resume(struct trainer *trainer, struct cell_call *call);
