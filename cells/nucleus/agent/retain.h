/* The bundles that this node keeps, so that `cell rollout undo` finds them. */
#pragma once

#include "../nucleus.h"

/* Have the registry delete the bundles that HOLDING no longer needs. Waits. */
void retain_prune(const struct holding *holding, struct cell_call *call);

/* Whether this node should have HOLDING's earlier versions, also those that it never ran. */
bool retain_wants_history(const struct holding *holding);

/* Fetch those that it lacks from the other servers. Waits. Returns 0, or the last error. */
int retain_fetch_history(const struct holding *holding, struct cell_call *call);
