/* The metrics that cellcore and single cells know: the disk, links, nodes, consensus, celldb
 * and its replicas. */
#pragma once

#include "sheet.h"

/* Add what cellcore knows of the node. *RET_NODE, its name, lives in CALL. Waits. */
int sources_ask_node(struct cell_call *call, struct sheet *sheet, const char **ret_node);

/*
 * If CELL is such a one, ask the instance that CALL goes to, and add its series to SHEET.
 * Waits. What the instance does not tell is left out.
 */
void sources_ask(struct cell_call *call, const char *cell, struct sheet *sheet);
