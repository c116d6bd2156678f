/* Asks where a deployment's callers and data are. */
#pragma once

#include "autoscaler.h"

/* The result is in ARENA, and notes a failure. Waits. */
struct locality locate_now(struct cell_call *call, const struct deploy_deployment *wanted,
			   const struct mesh *mesh, struct cell_arena *arena);

/* Renew the locality in DEPLOYMENT's tracker, if that is due. Waits. */
void locate(struct cell_call *call, struct deployment *deployment, const struct mesh *mesh);
