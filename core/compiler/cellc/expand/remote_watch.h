/* Lets make see that the schema of a cell::remote has changed. */
#pragma once

#include "../cmdline/project.h"

/*
 * If a running cell has another schema than PROJECT was built with, touch the lock, on which
 * the objects depend. That happens once for each change. Errors are left to the compilation.
 */
void remote_watch(const struct project *project, struct cell_arena *arena);
