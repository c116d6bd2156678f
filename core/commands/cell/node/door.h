/* Takes a node's front door out of service, before the cells behind it stop. */
#pragma once

#include <cell/internal/command.h>

/*
 * Wait until its load balancers have noticed, and then at most DRAIN_MS for its requests.
 * A door that does not answer is left to cellcore, so nothing fails.
 */
void door_leave(struct command *command, uint64_t drain_ms);
