/* cell gateway discover: nodes of other meshes nearby, to join one. */
#include "cmd.h"

#include <cell/cell.h>

/* Enough of it to tell meshes apart. */
#define MESH_SHOWN 4

static const struct show listing = {
	.rows = "neighbours",
	.columns = { { .key = "node" },
		     { .key = "mesh" },
		     { "addresses", .may_shrink = true },
		     { "key", .may_shrink = true } },
	.none = "no node of another mesh announces itself here; "
		"`cell gateway listen 0.0.0.0 --discoverable` there does",
	.keys = "neighbours(node mesh addresses key:key)",
	.is_bare = true,
};

int cmd_discover(struct command *command)
{
	struct gateway_neighbour_list list;
	struct gateway_gateway_status status;
	int err = gateway_discover(command_call(command), &list);

	/* The reply is in our own arena. */
	for (size_t i = 0; !err && i < list.n_neighbours; i++)
		if (list.neighbours[i].n_mesh > MESH_SHOWN)
			((struct gateway_neighbour *)list.neighbours)[i].n_mesh = MESH_SHOWN;
	err = err ? err : show_reply(command, &gateway_neighbour_list_type, &list, &listing);
	if (err || command->is_json)
		return err;
	/* A node that listens on loopback hears only loopback. */
	if (gateway_status(command_call(command), &status) == 0)
		cmd_note_reach(command, status.addresses, status.n_addresses);
	return 0;
}
