/* For commands that have started a cell. */
#pragma once

#include <cell/internal/command.h>

/*
 * If CELL has routes, see to it that this node serves them, and say where; or warn why it
 * does not. INSTANCE is the one to ask, or 0.
 */
void routes_announce(struct command *command, const char *cell, uint64_t instance);
