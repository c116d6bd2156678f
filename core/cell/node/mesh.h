/*
 * The health of all nodes, as the nucleus of this one sees it. A node may have none: then it
 * stands for itself.
 */
#pragma once

#include <cell/internal/command.h>

/*
 * Print how many instances of each node are well. Each is asked, and has TIMEOUT_NS to
 * answer. *ret_is_healthy: all are, and all nodes.
 */
int mesh_health(struct command *command, const char *cell, uint64_t timeout_ns,
		bool *ret_is_healthy);

/* One line for people, if a nucleus runs here and knows other nodes. Asks no instance. */
void mesh_note(struct command *command);
