/* Decides whether the GraphQL of a new table of routes may replace that of the old one. */
#pragma once

#include "graph.h"

struct door;

/*
 * Get a verdict on each schema of TABLE that OLD lacks. The caller holds both tables. May
 * wait.
 *
 * Returns 0, or the fault of a graph that had none in OLD. A stored graph may have a fault,
 * and that must not stop the other routes or their changes. Without a verdict it returns
 * CELL_UNAVAILABLE, unless the graph only loses resolvers.
 */
int graphs_admit_change(struct door *door, struct cell_call *call, struct route_table *table,
			struct route_table *old);
