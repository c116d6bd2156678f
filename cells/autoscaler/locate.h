/* Asks where a deployment's callers and data are. */
#pragma once

#include "autoscaler.h"

/* Renew the locality in DEPLOYMENT's tracker, if that is due. It notes a failure. Waits. */
void locate(struct cell_call *call, struct deployment *deployment, const struct mesh *mesh);
