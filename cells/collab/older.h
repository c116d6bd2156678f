/* A collab of an earlier release may change values, and stores new documents unsealed. */
#pragma once

#include "state.h"

/* Whether NODE answers, and has such a collab. The health then says so. Waits. */
bool node_is_older(struct collab *collab, struct cell_call *call, const char *node);

/* CELL_FAILED_PRECONDITION if any node has one. Waits. */
int older_nodes_refuse(struct collab *collab, struct cell_call *call);

/* Ask all other nodes in a task, if the mesh has documents or subjects. Never waits. */
void older_nodes_find(struct collab *collab);
