/* cell run --region. */
#pragma once

#include <cell/internal/command.h>

/*
 * Have WHAT, a cell's name or a path, run in REGION. With MORE, start an instance even if one
 * runs there. If there is something to start, the process becomes `cell deploy`.
 */
int region_run(struct command *command, const char *what, const char *region, bool more);
