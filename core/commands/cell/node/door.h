/*
 * Takes a node's front door out of service, before the cells behind it stop. A door that does
 * not answer is left to cellcore, so nothing fails.
 */
#pragma once

#include <cell/internal/command.h>

/* Wait up to MAX_MS until its load balancers have noticed. Returns whether it is public. */
bool door_leave(struct command *command, uint64_t max_ms);

/* Close the ports of a public door, and wait up to DRAIN_MS for its requests. */
void door_close(struct command *command, uint64_t drain_ms);
