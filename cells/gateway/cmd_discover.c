/* cell gateway discover: nodes of other meshes nearby, to join one. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/identity.h>

/* Enough of it to tell meshes apart. */
#define MESH_SHOWN 4

static char *mesh_text(char out[static 2 * MESH_SHOWN + 1],
		       const struct gateway_neighbour *neighbour)
{
	out[0] = '\0';
	for (size_t i = 0; i < MESH_SHOWN && i < neighbour->n_mesh; i++)
		(void)snprintf(out + 2 * i, 3, "%02x", neighbour->mesh[i]);
	return out;
}

static int list_json(struct command *command, const struct gateway_neighbour_list *list)
{
	json_t *rows = json_array();
	char key[IDENTITY_TEXT_SIZE], mesh[2 * MESH_SHOWN + 1];

	for (size_t i = 0; i < list->n_neighbours; i++) {
		const struct gateway_neighbour *neighbour = &list->neighbours[i];

		(void)json_array_append_new(
			rows,
			json_pack("{s:s, s:s, s:o, s:s}", "node", neighbour->node, "mesh",
				  mesh_text(mesh, neighbour), "addresses",
				  cmd_strings_json(neighbour->addresses,
						   neighbour->n_addresses),
				  "key", cmd_key(key, neighbour->key, neighbour->n_key)));
	}
	return command_json(command, rows);
}

static void list_print(struct command *command, const struct gateway_neighbour_list *list)
{
	static const struct out_column columns[] = {
		{ .title = "NODE" },
		{ .title = "MESH" },
		{ "ADDRESSES", .may_shrink = true },
		{ "KEY", .may_shrink = true },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);
	char key[IDENTITY_TEXT_SIZE], addresses[512], mesh[2 * MESH_SHOWN + 1];

	for (size_t i = 0; i < list->n_neighbours; i++) {
		const struct gateway_neighbour *neighbour = &list->neighbours[i];

		out_cell(rows, OUT_PLAIN, "%s", neighbour->node);
		out_cell(rows, OUT_PLAIN, "%s", mesh_text(mesh, neighbour));
		out_cell(rows, OUT_PLAIN, "%s",
			 cmd_addresses(addresses, sizeof addresses, neighbour->addresses,
				       neighbour->n_addresses));
		out_cell(rows, OUT_PLAIN, "%s",
			 cmd_key(key, neighbour->key, neighbour->n_key));
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

int cmd_discover(struct command *command)
{
	struct gateway_neighbour_list list;
	struct gateway_gateway_status status;
	int err = gateway_discover(command_call(command), &list);

	if (err || command->is_json)
		return err ? err : list_json(command, &list);
	list_print(command, &list);
	if (!list.n_neighbours)
		command_note(command,
			     "no node of another mesh announces itself here; "
			     "`cell gateway listen 0.0.0.0 --discoverable` there does");
	/* Who listens on loopback hears loopback. */
	if (gateway_status(command_call(command), &status) == 0)
		cmd_note_reach(command, status.addresses, status.n_addresses);
	return 0;
}
