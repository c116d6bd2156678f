/* The verbs `hold` and `release` of a cell that serves proto/due.proto. */
#pragma once

#include <cell/internal/command.h>

/* For the table of a command whose queue has no parts. */
extern const struct opts_command hold_verb, release_verb;

/*
 * Hold or release PART of the queue of CELL, and say so; "" is the whole queue. Blocks.
 * Returns 0, or an error for command_end().
 */
int hold_command_run(struct command *command, const char *cell, const char *part,
		     bool is_held);
