#include "nodes.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/memory.h>
#include <string.h>

/* So many of the nearest are listed. Any member among them knows the leader. */
#define NEAREST 16

int nodes_of_mesh(struct cell_call *call, const char *own, struct nodes *ret_nodes)
{
	struct gateway_member_list list = { 0 };
	struct core_node_status status;
	struct nodes nodes = { 0 };
	int err = core_status(call, &status);

	if (!err && *status.gateway)
		err = gateway_list_members(call, &list);
	if (err)
		return err;
	nodes.names =
		cell_arena_calloc(cell_arena(call), list.n_members + 1, sizeof *nodes.names);
	if (!nodes.names)
		return no_memory(cell_error_slot(call), "%zu nodes", list.n_members);
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed && strcmp(list.members[i].node, own) != 0)
			nodes.names[nodes.n++] = list.members[i].node;
	*ret_nodes = nodes;
	return 0;
}

static int discover(struct cell_call *call, const char *own, struct nodes *nodes)
{
	const struct nucleus_query query = { .cell = "consensus", .limit = NEAREST };
	struct nucleus_discover_cursor cursor = nucleus_discover(call, &query);
	const struct nucleus_entry *entry;

	while ((entry = nucleus_discover_next(&cursor)) && nodes->n < NEAREST) {
		const char *node = cell_arena_strdup(cell_arena(call), entry->node);

		if (node && strcmp(node, own) != 0)
			nodes->names[nodes->n++] = node;
	}
	return nucleus_discover_end(&cursor);
}

int nodes_with_consensus(struct cell_call *call, const char *own, struct nodes *ret_nodes)
{
	struct nodes nodes = { .names = cell_arena_calloc(cell_arena(call), NEAREST + 1,
							  sizeof *nodes.names) };
	struct core_node_status status;
	int err;

	if (!nodes.names)
		return no_memory(cell_error_slot(call), "a list of nodes");
	err = core_status(call, &status);
	if (!err && *status.resolver)
		err = discover(call, own, &nodes);
	if (!err)
		*ret_nodes = nodes;
	return err;
}
