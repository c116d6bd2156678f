/* One turn of one deployment: autoscaling, the rollout, and placement. Pure. */
#pragma once

#include "place.h"
#include "rollout.h"
#include "scale.h"

/* A deployment that lacks instances so long is in trouble, and `cell health` says so. */
#define TROUBLE_AFTER_MS 15000
/* The gate gets new figures so often. */
#define ROLLOUT_TURN_MS 200

/* What the autoscaler remembers of a deployment between turns. Starts zeroed. */
struct tracker {
	struct rollout_watch rollout;
	struct place_memory place;
	uint64_t unmet_ms; /* since when a goal is missed; 0: none is */

	struct scale_memory memory;
	struct load window; /* since the period began */
	uint64_t window_ms; /* when that was; 0: it has not */
	uint64_t scaled_ms; /* when the count last changed */
	struct scale_decision decision;
	uint64_t decided_ms; /* 0: never */

	uint32_t ready;    /* instances, at the last turn */
	bool is_short;     /* or crashing, at the last turn */
	uint64_t noted_ms; /* when that began, or the trouble was last noted */
	uint64_t attempt;  /* of the record, at the last turn */
	uint32_t failures; /* as the nodes have counted them */
	uint32_t crashes;  /* turns with a new failure, up to CRASHED_MS */
	uint64_t crashed_ms;
};

/* How often the nodes must measure WANTED's load; 0: not at all. */
uint64_t decide_measure_ms(const struct deploy_deployment *wanted);

/*
 * Change RECORD by what the nodes of MESH report. Each report's loads must come here only
 * once. New lists and texts are in ARENA. 0 or -ENOMEM.
 */
int decide(struct record *record, struct tracker *tracker, struct mesh *mesh, uint64_t now_ms,
	   struct cell_arena *arena);

/* Whether the goals of WANTED need a turn every MOVE_LOOK_MS. */
bool decide_watches_goals(const struct deploy_deployment *wanted,
			  const struct tracker *tracker, const struct mesh *mesh);
