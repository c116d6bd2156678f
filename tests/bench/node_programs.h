/*
 * Programs that are timed from outside: a command on a running node, and the floors for it
 * and for a cell's start. Each function prints its results, or ends the process.
 */
#pragma once

/* `cell greeter Ada` on the node of $CELL_RUNDIR, in turns with an empty program. */
void programs_measure_command(void);

/* bwrap without Cell: from its start to the first byte of the program in it. */
void programs_measure_bwrap(void);
