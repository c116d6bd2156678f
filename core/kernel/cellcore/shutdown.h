/* The order in which a node stops: consumers before providers, the log last. Pure. */
#pragma once

#include "kernel.h"

/* End every instance within GRACE_NS. From now on nothing starts. */
void shutdown_begin(struct kernel *kernel, uint64_t grace_ns, uint64_t now_ns);
/* An instance of CELL has ended: stop the cells that are next, if the node is stopping. */
void shutdown_step(struct kernel *kernel, const struct kernel_cell *cell, uint64_t now_ns);
/*
 * Once the grace period is over, terminate every instance that is left. While a program on a
 * port runs, the cells whose turn has not come wait for its end.
 */
void shutdown_tick(struct kernel *kernel, uint64_t now_ns);
