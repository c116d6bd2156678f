#include "older.h"

#include "store.h"
#include "subject.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <nucleus.cell.h>
#include <string.h>

#define ASK_MS     3000
#define HEAD_FOUND 1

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

static int mesh_check(struct collab *collab, struct cell_call *call,
		      const struct nucleus_node_list *mesh)
{
	for (size_t i = 0; i < mesh->n_nodes; i++) {
		const char *node = mesh->nodes[i].name;

		if (strcmp(node, collab->node) != 0 && node_is_older(collab, call, node))
			return cell_refuse(call, collab->older.code, "%s",
					   collab->older.text);
	}
	collab->older.code = 0;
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

static int head_found(struct cell_call *, const struct head *, void *)
{
	return HEAD_FOUND;
}

/* A question starts the cell on each node. So none is asked in a mesh without documents. */
static bool is_used(struct collab *collab, struct cell_call *call)
{
	struct kinds kinds;

	if (collab->has_opened || store_each(call, "", head_found, NULL) == HEAD_FOUND)
		return true;
	return kinds_list(call, "", &kinds) == 0 && kinds.n > 0;
}

static void nodes_ask(struct cell_call *call, void *userdata)
{
	struct collab *collab = userdata;
	struct nucleus_node_list mesh;

	cell_idle_begin(call);
	if (nucleus_nodes(cell_to(call, collab->resolver, 0), &mesh) == 0 &&
	    (collab->older.code || (mesh.n_nodes > 1 && is_used(collab, call))))
		(void)mesh_check(collab, call, &mesh);
	cell_idle_end(call);
	collab->is_asking_nodes = false;
}

void older_nodes_find(struct collab *collab)
{
	if (*collab->resolver && !collab->is_asking_nodes)
		collab->is_asking_nodes =
			cell_spawn_task(collab->root, nodes_ask, collab) == 0;
}
