#include <cell/internal/unheard.h>

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/text.h>

#define ASK_MS 1000

size_t unheard_servers(struct cell_call *call, const char *const **ret_names)
{
	const char **names = NULL;
	struct nucleus_node_list mesh;
	struct core_servers servers;
	size_t n = 0;

	*ret_names = NULL;
	if (core_get_servers(call, &servers) < 0 || servers.n_nodes < 2 ||
	    !node_runs(call, "nucleus") ||
	    nucleus_nodes(cell_within_ms(call, ASK_MS), &mesh) < 0)
		return 0;
	for (const struct nucleus_node *it = mesh.nodes; it < mesh.nodes + mesh.n_nodes;
	     it++) {
		/* A node gets an incarnation with the first news of its life. */
		if (it->state == NUCLEUS_NODE_STATE_ALIVE || it->incarnation ||
		    !strings_have(servers.nodes, servers.n_nodes, it->name))
			continue;
		if (cell_append(call, n, names, it->name) < 0)
			break;
	}
	*ret_names = names;
	return n;
}
