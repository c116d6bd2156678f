/* The leader's part when a node becomes a member: invite it, let it learn, let it vote. */
#pragma once

#include "../group/group.h"

/*
 * Have the consensus cell of NODE join GROUP of CLUSTER, in the place of its node's old
 * member if there is one, and of the one on REPLACES ("" = nobody). Waits until it votes; 0
 * at once if it does. The statuses of Cluster.Add, and CELL_ABORTED if this member does not
 * lead.
 */
int admit(struct cell_call *call, struct group *group, const uint8_t cluster[16],
	  const char *node, const char *replaces);
