/*
 * The running or deployed programs that have an old libcell. Only `cell health` looks for
 * them: rollouts, routing and upgrades must treat them as healthy.
 */
#pragma once

#include "ops_checks.cell.h"

#include <cell/internal/command.h>

/*
 * A fault for each such cell on NODE (NULL: this one), or only for CELL (unless ""). On this
 * node, programs from a shell count too. Returns how many. Prints a note if some programs
 * cannot be read from here. With --json, it adds that to the array UNCHECKED.
 */
size_t old_programs_find(struct command *command, const char *node, const char *cell,
			 json_t *unchecked, const struct ops_fault **ret_faults);
