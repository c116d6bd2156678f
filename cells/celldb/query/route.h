/* Where a query runs, and what it reads each table from. */
#pragma once

#include "../celldb.h"

/* Carry out REQUEST, an OP_QUERY, on tables of any modes. */
int query_route(struct celldb *celldb, struct cell_call *call, const struct request *request);
