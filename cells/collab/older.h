/* A collab of an earlier release may change values, and stores new documents unsealed. */
#pragma once

#include "state.h"

/* Whether NODE answers, and has such a collab. Waits. */
bool node_is_older(struct cell_call *call, const char *node);

/* CELL_FAILED_PRECONDITION if any node has one. Waits. */
int older_nodes_refuse(struct collab *collab, struct cell_call *call);

/*
 * If documents have subjects, ask all other nodes in a task, for the health. Without
 * subjects, an upgrade goes on in good health. Never waits.
 */
void older_nodes_find(struct collab *collab);
