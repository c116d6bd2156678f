/* The autoscaler's loop. It sleeps while all is as wanted and nothing is autoscaled. */
#pragma once

#include "autoscaler.h"

/* Start its tasks. 0 or a status. */
int turn_start(struct autoscaler *autoscaler);

/*
 * Wait for a turn that begins after now, and for what the nodes have to be imported. Returns
 * that turn's failure, if it had one.
 */
int turn_await(struct autoscaler *autoscaler, struct cell_call *call);
