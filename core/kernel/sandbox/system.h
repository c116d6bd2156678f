/* The parts of the system that lie outside /usr, such as a newer gcc and its libraries. */
#pragma once

#include "argv.h"

/*
 * Set `system` of PLAN: the folders that the loader's settings name, and for a build that of
 * the default gcc. None holds a folder of the node. Returns 0 or -ENOMEM. It may run gcc.
 */
int system_folders_find(struct sandbox_plan *plan, struct cell_arena *arena,
			struct cell_error *err);
