/*
 * The files that say where a cell with `node-data` has the data of this node:
 *
 *	NAME/MARK		here; its facts name the marks, and the cell makes them
 *	.disabled/NAME.borrowed	on the node that this file names. For an engine with an
 *				outside server, "*" means on any
 *
 * A cell that is borrowed from one node counts as disabled, since it would start empty here.
 */
#pragma once

#include "launch.h"

extern const struct kernel_data_marks data_marks;

/* 0, or CELL_FAILED_PRECONDITION if CELL is borrowed. ERR then says how to end that. */
int data_marks_check_start(struct launch *launch, const struct kernel_cell *cell,
			   struct cell_error *err);
