/*
 * A deployment that can be changed. It shares texts and lists with the one that it was opened
 * from, so a change puts a new list in place of the old one. Pure.
 */
#pragma once

#include "deploy.cell.h"

#include <cell/internal/deployment.h>

#define HISTORY_MAX 10

/* It points into itself: do not copy it. */
struct record {
	struct deploy_deployment wanted;
	struct deploy_revision revisions[DEPLOYMENT_REVISIONS_MAX];
	struct deploy_rollout rollout; /* counts only if wanted.rollout points here */
	struct deploy_past history[HISTORY_MAX];
	struct deploy_revision added; /* for the history: record_add() may be called once */
};

/* FROM has passed deployment_check(), or has ended and has nothing. */
void record_open(struct record *record, const struct deploy_deployment *from);

/* The revision NUMBER, or NULL. */
struct deploy_revision *record_revision(struct record *record, uint64_t number);

/* Add REVISION as the newest, with the next number and no shares. Returns that number. */
uint64_t record_add(struct record *record, const struct deploy_revision *revision,
		    const struct deploy_allowed *allowed, uint64_t wall_ms);
void record_remove(struct record *record, size_t i);

/* Note in the history how the rollout to NUMBER has ended, unless that is known. */
void record_conclude(struct record *record, uint64_t number, enum deploy_outcome outcome,
		     const char *reason);

/* Autoscale by SCALING, and bring the count within its limits. NULL ends autoscaling. */
void record_set_scaling(struct record *record, const struct deploy_scaling *scaling);

/* The node FROM is called TO now. 0 or -ENOMEM. */
int record_rename(struct record *record, const char *from, const char *to,
		  struct cell_arena *arena);

/* Nothing runs any more. The history stays. */
void record_end(struct record *record);
