/*
 * Whether a deployment that is tied to this node has data that no other node has. The
 * autoscaler stores the answer, so that a later node of this name does not start the cell
 * without that data.
 */
#pragma once

#include "../nucleus.h"

/* Update `local_data` of each holding. Waits, so the caller holds the agent's lock. */
void local_data_check(struct nucleus *nucleus, struct cell_call *call);
