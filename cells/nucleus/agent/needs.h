/* Whether this node has all that the declarations of a version need. */
#pragma once

#include "../nucleus.h"

/* Set `unmet_need` in HOLDING's slots. Waits, so the caller holds the agent's lock. */
void needs_check(struct holding *holding, struct cell_call *call);
