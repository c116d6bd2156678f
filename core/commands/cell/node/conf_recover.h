/* The settings of a node whose state directory has come without them. */
#pragma once

#include <cell/internal/command_setup.h>

struct command;

/*
 * After setup_make(): restore the settings from the copy in the state directory, if node.conf
 * was missing or is the default of a new machine. Says what it did or could not do, also
 * with -q.
 */
int conf_recover(struct command *command, const struct setup *setup);
