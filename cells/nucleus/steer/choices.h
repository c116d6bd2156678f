/* The instances of a deployed cell that are nearest to a caller, and to each leader. Pure. */
#pragma once

#include "nucleus.cell.h"
#include "steering.cell.h"

#include <cell/internal/deployment.h>

struct candidates {
	const struct deploy_deployment *wanted;
	const struct nucleus_entry *entries; /* its instances */
	size_t n_entries;
	const struct nucleus_node *nodes; /* the caller's is the first */
	size_t n_nodes;
};

/*
 * Make a plan in ARENA, with a copy of LAYOUT. Each revision keeps its weight in each choice.
 * Returns 0 or -ENOMEM.
 */
int choices_plan(const struct candidates *candidates, const struct steering_layout *layout,
		 struct cell_arena *arena, struct steering_plan *ret_plan);
