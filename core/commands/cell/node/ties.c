#include "ties.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

/* NULL if the node of TIED knows it, or does not tell. */
static const char *obstacle_find(const struct mesh_node *nodes, size_t n,
				 const struct ops_deployed *tied)
{
	const struct mesh_node *node = nodes;

	while (node < nodes + n && strcmp(node->name, tied->tied_to) != 0)
		node++;
	if (node == nodes + n)
		return "is not in the mesh; see cell-servers(7)";
	if (!node->names_deployed)
		return NULL;
	for (size_t i = 0; i < node->n_deployed; i++)
		if (strcmp(node->deployed[i].cell, tied->cell) == 0)
			return NULL;
	return "has not heard of it yet";
}

static bool troubles_have(const struct deploy_trouble *troubles, size_t n, const char *cell)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(troubles[i].cell, cell) == 0)
			return true;
	return false;
}

int ties_check(struct cell_call *call, const struct mesh_node *nodes, size_t n,
	       const char *cell, const struct deploy_trouble **troubles, size_t *n_troubles)
{
	const struct mesh_node *witness = nodes;
	struct deploy_trouble *all;

	/* A new node knows none yet. */
	while (witness < nodes + n && !witness->n_deployed)
		witness++;
	if (witness == nodes + n)
		return 0;
	all = array_copy(cell_arena(call), *troubles, *n_troubles, witness->n_deployed,
			 sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "the troubles");
	*troubles = all;
	for (size_t i = 0; i < witness->n_deployed; i++) {
		const struct ops_deployed *it = &witness->deployed[i];
		const char *text;

		if (!it->tied_to[0] || (cell && strcmp(cell, it->cell) != 0))
			continue;
		text = obstacle_find(nodes, n, it);
		if (!text || troubles_have(all, *n_troubles, it->cell))
			continue;
		text = cell_arena_printf(cell_arena(call), "it is tied to %s, which %s",
					 it->tied_to, text);
		if (!text)
			return no_memory(cell_error_slot(call), "a trouble");
		all[(*n_troubles)++] =
			(struct deploy_trouble){ .cell = it->cell, .text = text };
	}
	return 0;
}
