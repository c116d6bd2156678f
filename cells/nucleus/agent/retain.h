/* The bundles that this node keeps, so that `cell rollout undo` finds them. */
#pragma once

#include "../nucleus.h"

/* Have the registry delete the bundles that HOLDING no longer needs. Waits. */
void retain_prune(const struct holding *holding, struct cell_call *call);

/* Whether this node should have HOLDING's earlier versions, also those that it never ran. */
bool retain_wants_history(const struct holding *holding);

/* Report whether this node has the version that an undo of WANTED needs. Waits. */
struct checks;
void retain_check(struct checks *checks, const struct deploy_deployment *wanted);

/* Fetch those that it lacks from the other servers. Waits. Returns 0, or the last error. */
int retain_fetch_history(const struct holding *holding, struct cell_call *call);
