/*
 * The state machine of a rollout. For each step it starts new instances, gives them calls,
 * and asks the gate. Its state is in the record, so another autoscaler can go on from any
 * point; that one only repeats the watch of the current step. Pure.
 */
#pragma once

#include "gate.h"
#include "mesh.h"
#include "record.h"

#include <cell/arena.h>

/* A rollout fails if its instances are not ready so long, while none starts. */
#define ROLLOUT_STALL_MS 15000

/* What need not outlive the autoscaler. A zeroed one is ready for use. */
struct rollout_watch {
	struct deploy_rollout seen; /* the state in which the gate was opened */
	struct gate gate;
	uint64_t moved_ms; /* when the rollout last made progress */
	bool lacks_calls;
	uint32_t n_steps;
	char progress[CELL_ERROR_TEXT_MAX];
};

/* Set the weights, and say how many instances each revision of RECORD should have now. */
void rollout_aim(struct record *record, uint32_t wanted[static DEPLOYMENT_REVISIONS_MAX]);

/*
 * Take the loads that MESH has, and move RECORD's rollout on if it can. ROOM is that of
 * place(). New texts are in ARENA. True if the aim has changed.
 */
bool rollout_step(struct record *record, struct rollout_watch *watch, const struct mesh *mesh,
		  const uint32_t *room, uint64_t now_ms, struct cell_arena *arena);

/* Pass the gate of the current step. */
void rollout_pass(struct record *record);

/* Go back to the stable revision. If there is none, the deployment ends. */
void rollout_abort(struct record *record, const char *reason);
