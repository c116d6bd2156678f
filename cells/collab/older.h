/* A collab of an earlier release may change values, and stores new documents unsealed. */
#pragma once

#include "state.h"

/* Whether NODE answers, and has such a collab. The health then says so. Waits. */
bool node_is_older(struct collab *collab, struct cell_call *call, const char *node);

/* Ask all other nodes, in a task. Never waits. */
void older_nodes_find(struct collab *collab);
