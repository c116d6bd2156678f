/* Finds the mesh's autoscaler, and starts one while this node has deployments and none runs.
 */
#pragma once

#include "../nucleus.h"

/* The directory or the deployments have changed. */
void summon_check(struct nucleus *nucleus);

/*
 * CALL, with autoscaler_ stubs going to an autoscaler that answers. Waits for one to start,
 * as long as CALL allows. CELL_FAILED_PRECONDITION: the mesh needs a cluster first.
 */
int summon(struct nucleus *nucleus, struct cell_call *call, struct cell_call **ret_call);
