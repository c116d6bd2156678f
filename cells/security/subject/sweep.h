/*
 * A sweep clears this node's hashes and files of the subjects that the key file knows as
 * forgotten. Each restore restarts a cell, so an engine or blob is swept when it starts.
 */
#pragma once

#include "security.cell.h"
#include "subjects.h"

int sweeps_start(struct cell_call *root, struct subjects *subjects);

/* Sweep now, in all cells. Waits. A place that fails is only in REPORT, and is tried again.
 */
int sweep_now(struct cell_call *call, struct subjects *subjects,
	      struct security_report *report);
