/* What people are told of a deployment. Pure. */
#pragma once

#include "decide.h"

/*
 * Describe WANTED as of MESH. *RET_STATUS points into all three, and into ARENA.
 * 0 or -ENOMEM.
 */
int status_make(const struct deploy_deployment *wanted, const struct tracker *tracker,
		const struct mesh *mesh, uint64_t now_ms, struct cell_arena *arena,
		struct autoscaler_status *ret_status);
