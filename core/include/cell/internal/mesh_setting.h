/* For a shipped cell whose setting the servers share: see `[settings]` in cell-facts(5). */
#pragma once

#include <cell/cell.h>
#include <config.cell.h>
#include <core.cell.h>
#include <string.h>

#define MESH_FILES_WAIT_MS 5000

/*
 * The setting of CELL, in CALL. `used` is what this node obeys. It asks only this node, and
 * waits for that. Fails only on a server.
 */
static inline int mesh_setting_get(struct cell_call *call, const char *cell,
				   struct config_setting *ret_setting)
{
	const struct config_setting local = {
		.cell = cell, .value = "", .own = "", .used = ""
	};
	struct core_node_status node;
	struct core_servers servers;
	int err = core_status(call, &node);

	if (err)
		return err;
	if (strcmp(node.resolver, config_ref.cell) == 0) {
		err = config_get(call, &local, ret_setting);
		if (!err)
			return 0;
	}
	if (err && err != CELL_UNIMPLEMENTED && core_get_servers(call, &servers) == 0 &&
	    servers.n_nodes)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the nucleus does not tell the setting of %s; see: "
				   "cell nucleus settings",
				   cell);
	*ret_setting = local;
	return 0;
}

/*
 * A CELL of the kind "files" calls this before it reads them, if it would run without them.
 * On a new server it waits a moment for them. If they come later, the nucleus restarts CELL.
 */
static inline void mesh_files_await(struct cell_call *call, const char *cell)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct config_setting setting;
	struct core_servers servers;

	if (core_get_servers(call, &servers) == 0 && servers.n_nodes)
		(void)mesh_setting_get(cell_within_ms(call, MESH_FILES_WAIT_MS), cell,
				       &setting);
	cell_rewind(call, mark);
}
