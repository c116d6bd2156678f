/*
 * What verbs have in common that make the node know or run a cell no more.
 */
#pragma once

#include <cell/internal/command.h>

/* As long as a manifest may let calls go on, and what TERM and KILL take. */
#define KNOWN_STOP_MS (3600000u + 10000u)

/* End all instances of CELL that run here, when their calls are done. None is no error. */
int known_stop(struct command *command, const char *cell);
