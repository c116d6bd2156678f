/* The routes of a table as a tree of segments. Pure. */
#pragma once

#include "route.h"

/*
 * Put ROUTE into the tree at *ROOT, unless a route there answers the same requests. That one
 * is *ret_other then; else NULL. Returns 0 or -ENOMEM.
 */
int tree_add(struct route_node **root, struct cell_arena *arena, const struct route *route,
	     const struct route **ret_other);
