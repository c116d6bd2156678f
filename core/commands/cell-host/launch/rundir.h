/*
 * The run directory of a command. Each of its processes finds core.sock and connect.sock
 * there, as outside a cell. But they lead to the cells under [uses], in the cell's name.
 */
#pragma once

#include "../folder.h"
#include "../relay.h"

struct command_rundir {
	struct socket_folder folder;
	struct users users;
	struct relays relays;
	int control, listener;
};

/* Serve it while CALL, the root call, lasts, and set $CELL_RUNDIR. RUNDIR is zeroed. */
int command_rundir_open(struct command_rundir *rundir, struct cell_call *call, int control);

/* Deliver the last one-way calls, and remove the folder. Accepts a zeroed RUNDIR. */
void command_rundir_close(struct command_rundir *rundir, struct cell_call *call);
