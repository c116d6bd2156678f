/* Holdings, and what a release lets them run. Pure. */
#pragma once

#include "agent.h"

/* NULL if there is none. */
struct holding *holding_find(const struct agent *agent, const char *cell);
struct slot *holding_slot(struct holding *holding, uint64_t number);

/*
 * Make a copy of KEPT the state of its cell's holding, which is added if need be. Slots
 * follow the revisions. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT; then nothing has
 * changed.
 */
int holding_put(struct agent *agent, const struct deploy_kept *kept,
		struct holding **ret_holding, struct cell_error *err);

/* HOLDING's state with its loaded revisions, as a file has it. In ARENA. */
struct cell_bytes holding_encode(const struct holding *holding, struct cell_arena *arena);
/* The opposite. Errors as for holding_put(), and CELL_DATA_LOSS. */
int holding_decode(struct agent *agent, struct cell_bytes file, struct holding **ret_holding,
		   struct cell_error *err);

void holdings_free(struct agent *agent);

/* Whether the newest release is the one that this node has accepted. */
bool holding_is_accepted(const struct holding *holding);

/* 0 if the newest release may follow the accepted one. Its signature is the caller's matter.
 */
int holding_check_release(const struct holding *holding, struct cell_arena *arena,
			  struct cell_error *err);

/* The bundle at which the accepted release's rollout has ended; "" if it has not. */
const char *holding_settled(const struct holding *holding);

/* What the accepted release grants to BUNDLE; NULL if that may not start. */
const struct deploy_allowed *holding_allowed(const struct holding *holding,
					     const char *bundle);

/* Whether the cell's name belongs to the deployment on this node. */
bool holding_is_active(const struct holding *holding);

/* Whether the deployment is tied to this very node, whose name is NODE. */
bool holding_is_tied_here(const struct holding *holding, const char *node);

/*
 * Whether WANTED is tied to the name NODE, but an earlier node of that name may have had its
 * local data. HOLDING is what this node knew before, or NULL.
 */
bool holding_lacks_data(const struct holding *holding, const struct deploy_deployment *wanted,
			const char *node);

/* Why this node does not run SLOT; NULL if it may. */
const char *holding_refusal(const struct holding *holding, const struct slot *slot);

__attribute__((format(printf, 3, 4))) void trouble_set(struct trouble *trouble, int code, const char *format, ...);
