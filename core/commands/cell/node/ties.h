/* Tied cells that cannot run, before their node or the autoscaler says so. */
#pragma once

#include "deploy.cell.h"
#include "mesh.h"

/*
 * Add a trouble for CELL (NULL: each cell) if it has none, may have data, and its node is not
 * among the N NODES or has not heard of it. *TROUBLES lives in CALL. 0 or -ENOMEM.
 */
int ties_check(struct cell_call *call, const struct mesh_node *nodes, size_t n,
	       const char *cell, const struct deploy_trouble **troubles, size_t *n_troubles);
