/*
 * The agent makes this node run its share of each deployment (proto/deploy.proto). It keeps a
 * copy of each on disk, so it needs the autoscaler only for changes.
 */
#pragma once

#include "busy.h"
#include "pick.h"
#include "plan.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/deployment.h>
#include <cell/internal/list.h>
#include <cell/internal/manifest.h>

#define AGENT_PATH_SIZE 256
#define AGENT_RETIRED_MAX 64

/* One revision on this node. It is free if its number is 0. */
struct slot {
	uint64_t number;
	char bundle[DEPLOYMENT_HASH_SIZE];
	char manifest[AGENT_PATH_SIZE]; /* "": the bundle is not here and checked */
	bool is_fetching;
	bool must_check; /* an instance has ended: the bundle may be gone */
	uint32_t fetched_percent;
	unsigned n_spawning;
	uint64_t stuck_ms; /* as last measured */
	uint32_t failures;
	uint64_t last_seen, last_failed, last_drained; /* instances */
	uint64_t
		suspect_above; /* instances above it replace one that ended by itself; or 0 */
	uint64_t pause_ms, retry_ms;       /* after a failure: how long, and until when */
	char reason[2 * CELL_ERROR_TEXT_MAX]; /* of the last failure */
	char refusal[CELL_ERROR_TEXT_MAX]; /* it lasts until the next order */
	const char *unmet_need;            /* see needs.h; or NULL */
};

/* As struct cell_error, with room for the whole text of one, its context and advice. */
struct trouble {
	int code;
	char text[2 * CELL_ERROR_TEXT_MAX];
};

/* How far the providers have followed a deployment. See declare.h. */
struct declaring {
	struct plan tried; /* last */
	struct trouble trouble;
	uint64_t held_back;          /* the revision that must not start for that; or 0 */
	uint64_t pause_ms, retry_ms; /* after a trouble: how long, and until when */
	bool is_running, must_repeat;
	bool is_waiting;     /* being held back is no failure yet */
	bool is_replacing;   /* tables may have the rules of the release's other version */
	bool is_moving;      /* a table is on its way to this cell, or from it */
	bool lacks_instance; /* a version had none here to ask for its schema */
};

/* How far a server has fetched a deployment's earlier versions. See retain.h. */
struct history_fetch {
	uint64_t generation;         /* of the deployment, when all were here */
	uint64_t pause_ms, retry_ms; /* after a failure: how long, and until when */
	bool is_running;
};

/* This node's part in one deployment. It is never freed while the nucleus runs. */
struct holding {
	struct list in_agent; /* ordered by name */
	struct nucleus *nucleus;
	char cell[CELL_NAME_MAX + 1];

	struct cell_arena arena; /* of the next three, which each change replaces */
	struct deploy_kept kept; /* without `loaded`, which the slots have */
	struct deploy_deployment wanted;
	struct deploy_grant grant; /* of kept.accepted; no bundles if there is none */

	uint64_t first_seen; /* the newest revision when this process met the deployment */

	struct slot slots[DEPLOYMENT_REVISIONS_MAX];
	struct cell_error
		unaccepted;         /* why the newest release is refused; code 0: it is not */
	struct cell_error untold;   /* why cellcore refuses the deployment */
	struct cell_error unstored; /* why the file is not up to date */
	struct trouble lost_data;   /* the advice for kept.lacks_data */
	bool is_registered;         /* cellcore knows it as deployed */
	/* These have not heard of the last change: cellcore, the file, the registry. */
	bool must_tell, must_store, must_keep;

	bool is_matching; /* match.c has a task for it */
	struct cell_event changed;
	uint64_t retired[AGENT_RETIRED_MAX]; /* the last instances that it has retired */
	size_t n_retired;
	struct cell_error killed; /* one of them has not ended in time */
	uint64_t killed_revision;
	struct list samples; /* meter.c's */
	bool has_metric;
	double metric;
	struct picker picker;
	struct busy busy;
	bool is_watched;  /* spill.c has a task for it */
	bool is_spilling; /* its callers may go to other nodes */
	struct declaring declaring;
	struct history_fetch history;
};

struct agent {
	struct list holdings;
	struct task_lock lock; /* for all that waits while it uses a holding */
	bool is_drained;
	bool is_summoning;          /* a task starts the autoscaler */
	struct cell_error headless; /* why that fails; code 0: it does not */
};
