/* For commands that have started a cell. */
#pragma once

#include <cell/internal/command.h>

/*
 * If CELL has routes, see to it that this node serves them, and say where; or warn why it
 * does not. INSTANCE is the one to ask, or 0.
 */
void routes_announce(struct command *command, const char *cell, uint64_t instance);

/* Whether CELL is `http`, runs, and has routes. No request from the web can start it. */
bool routes_need(struct cell_call *call, const char *cell);

/* Replace each instance of `http`. It stays if its successor fails, or is the only unhealthy
 * one. */
int routes_restart(struct command *command);

/* A start of CELL has failed. If it is `http` and another instance serves, end the retries.
 */
void routes_give_up(struct cell_call *call, const char *cell);
