#include "older.h"

#include "subject.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <nucleus.cell.h>
#include <string.h>

#define ASK_MS 3000

bool node_is_older(struct cell_call *call, const char *node)
{
	const char *peer = cell_arena_printf(cell_arena(call), COLLAB_CELL "@%s", node);

	if (!peer || collab_peer_check_sealing(cell_within_ms(cell_to(call, peer, 0),
							      ASK_MS)) != CELL_UNIMPLEMENTED)
		return false;
	cell_log(CELL_LOG_WARN, "route", "older_node", "node=%s", node);
	return true;
}

static int mesh_check(struct collab *collab, struct cell_call *call,
		      const struct nucleus_node_list *mesh)
{
	for (size_t i = 0; i < mesh->n_nodes; i++) {
		const char *node = mesh->nodes[i].name;

		if (strcmp(node, collab->node) != 0 && node_is_older(call, node))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				COLLAB_CELL
				"@%s cannot seal documents; upgrade Cell there, and run `cell retire collab`",
				node);
	}
	return 0;
}

int older_nodes_refuse(struct collab *collab, struct cell_call *call)
{
	struct nucleus_node_list mesh;
	int err;

	if (!*collab->resolver)
		return 0;
	err = nucleus_nodes(cell_to(call, collab->resolver, 0), &mesh);
	return err ?: mesh_check(collab, call, &mesh);
}

/* A question starts the cell on each node. So none is asked in a mesh without subjects. */
static void trouble_update(struct collab *collab, struct cell_call *call)
{
	struct nucleus_node_list mesh;
	struct kinds kinds = { 0 };

	if (nucleus_nodes(cell_to(call, collab->resolver, 0), &mesh) < 0)
		return;
	if (mesh.n_nodes > 1 && kinds_list(call, "", &kinds) < 0)
		return;
	if (kinds.n && mesh_check(collab, call, &mesh) < 0)
		collab->older = *cell_error(call);
	else
		collab->older.code = 0;
}

static void nodes_ask(struct cell_call *call, void *userdata)
{
	struct collab *collab = userdata;

	cell_idle_begin(call);
	trouble_update(collab, call);
	cell_idle_end(call);
	collab->is_asking_nodes = false;
}

void older_nodes_find(struct collab *collab)
{
	if (*collab->resolver && !collab->is_asking_nodes)
		collab->is_asking_nodes =
			cell_spawn_task(collab->root, nodes_ask, collab) == 0;
}
