/* A temporary node takes some settings from the user's own node. */
#pragma once

/*
 * The setting `sandbox` in the node.conf of the user's node. Without it, and without
 * CELL_SANDBOX, the mode that this node runs with. NULL if there is none.
 */
const char *user_node_sandbox(void);
