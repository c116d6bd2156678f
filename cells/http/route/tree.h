/* The routes of a table as a tree of segments. Pure. */
#pragma once

#include "route.h"

/*
 * Put ROUTE into TABLE's tree, unless a route there answers the same requests. That one is
 * *ret_other then; else NULL. Returns 0 or -ENOMEM.
 */
int tree_add(struct route_table *table, const struct route *route,
	     const struct route **ret_other);
