/* Lists of the mesh's other nodes. They live in the call. */
#pragma once

#include <cell/cell.h>

struct nodes {
	const char **names; /* with room for one more */
	size_t n;
};

/* All that the gateway trusts, except OWN. A node without a gateway is alone. */
int nodes_of_mesh(struct cell_call *call, const char *own, struct nodes *ret_nodes);

/* Those on which nucleus knows a consensus cell, the nearest first, except OWN. */
int nodes_with_consensus(struct cell_call *call, const char *own, struct nodes *ret_nodes);
