/*
 * Bring the user's node to a generation of installed.h. No node needs to run. These functions
 * block, and leave an error's text in command->error.
 */
#pragma once

#include "../resolve/lock.h"

#include <cell/internal/command.h>

/* CELL_ALREADY_EXISTS if PIN's new CELL has the name of one that is not from a package. */
int rollout_check_name(struct command *command, const struct pin *pin, const char *cell);

/* Whether a running node knows a CELL that is not from a package. */
bool rollout_has_own(struct command *command, const char *cell);

/*
 * Make GENERATION the current one. Replace the instances of its changed CELLS, in that order,
 * and stop those of cells that it lacks. If a cell does not start, say why, go back to the
 * old generation, and name that cell in *RET_FAILED.
 */
int rollout(struct command *command, const char *generation, const struct strings *cells,
	    const char **ret_failed);
