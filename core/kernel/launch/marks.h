/*
 * The owner's choices for a cell on this node. They are empty files in the state directory,
 * which lasts longer than a run directory:
 *
 *	.disabled/NAME	the cell does not run here until it is enabled again
 *	NAME/deployed	a cell with `start = deployed` starts with the node
 *
 * The second is in the cell's own folder, so the cell can read, make and remove it.
 */
#pragma once

#include "launch.h"

bool disabled_has(const struct launch *launch, const char *name);

/* Also for cells that have no file there. 0, or -errno with the path in ERR. */
int disabled_set(struct launch *launch, struct kernel_cell *cell, bool is_disabled,
		 struct cell_error *err);

bool state_folder_exists(const struct launch *launch, const struct kernel_cell *cell);
/* Marks and caches do not count. A missing folder is empty, an unreadable one is not. */
bool state_folder_is_empty(const struct launch *launch, const struct kernel_cell *cell);

bool deployed_has(const struct launch *launch, const struct kernel_cell *cell);

/* 0, or -errno with the path in ERR. */
int deployed_set(struct launch *launch, struct kernel_cell *cell, struct cell_error *err);
