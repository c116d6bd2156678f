/*
 * The node of one size, with celldb and the cell "echo". It ends with the process.
 */
#pragma once

#include "scale.h"

#include <cell/call.h>

/* Start it, and make it the node of this process and its children. Returns cellcore's pid. */
pid_t node_start(const struct scale_side *side);

/* The process of CELL, which is started if it does not run. */
pid_t node_pid(struct cell_call *call, const char *cell);

/* Send SIGKILL to the process of CELL, and wait until it has ended. */
void node_kill(struct cell_call *call, const char *cell);

/* Run `cell db VERB [TABLE]` to its end. Dies if it fails. */
void node_db(const char *verb, const char *table);
