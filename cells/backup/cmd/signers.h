/*
 * The audit trail is in replicated tables, but the keys that may sign it are the names of
 * files. So each part of a round lists those, as `signers` of its cursor. Both block.
 */
#pragma once

#include "mesh.h"

int signers_note(struct saving *saving);
/* Make the files that CURSOR names. The stage is the current folder. */
int signers_restore(struct command *command, const json_t *cursor);
