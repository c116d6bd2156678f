#include "older.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <nucleus.cell.h>
#include <string.h>

#define ASK_MS 3000

bool node_is_older(struct collab *collab, struct cell_call *call, const char *node)
{
	const char *peer = cell_arena_printf(cell_arena(call), COLLAB_CELL "@%s", node);

	if (!peer || collab_peer_check_sealing(cell_within_ms(cell_to(call, peer, 0),
							      ASK_MS)) != CELL_UNIMPLEMENTED)
		return false;
	(void)cell_fail(
		&collab->older, CELL_FAILED_PRECONDITION,
		"%s cannot seal documents, and may change their values; upgrade Cell there, and run `cell retire collab`",
		peer);
	return true;
}

static void nodes_ask(struct cell_call *call, void *userdata)
{
	struct collab *collab = userdata;
	struct nucleus_node_list mesh;
	bool has_older = false;
	int err;

	cell_idle_begin(call);
	err = nucleus_nodes(cell_to(call, collab->resolver, 0), &mesh);
	for (size_t i = 0; !err && !has_older && i < mesh.n_nodes; i++)
		if (strcmp(mesh.nodes[i].name, collab->node) != 0)
			has_older = node_is_older(collab, call, mesh.nodes[i].name);
	if (!err && !has_older)
		collab->older.code = 0;
	cell_idle_end(call);
	collab->is_asking_nodes = false;
}

void older_nodes_find(struct collab *collab)
{
	if (*collab->resolver && collab->has_opened && !collab->is_asking_nodes)
		collab->is_asking_nodes =
			cell_spawn_task(collab->root, nodes_ask, collab) == 0;
}
