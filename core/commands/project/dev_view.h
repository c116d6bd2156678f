/* What `cell dev` shows of the running cells: their requests, their logs, and their crashes.
 */
#pragma once

#include "dev_cells.h"

#include <cell/internal/command.h>
#include <sys/types.h>

/*
 * Print what happens from SINCE_NS (wall time) on, until the process BUILDER has ended. That
 * gets SIGTERM when we get a signal of steps.h, or cannot go on. Returns 0, or
 * CELL_UNAVAILABLE if the node has stopped; the text is in COMMAND.
 */
int dev_view(struct command *command, struct dev_cells *cells, uint64_t since_ns,
	     pid_t builder);
