#include <cell/internal/override.h>

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Overrides lie beside the real node.conf. */
int override_find(struct cell_call *call, const char *name, const char **ret_path)
{
	struct core_deployers node;
	char real[PATH_MAX] = "";
	int err = core_get_deployers(call, &node);

	if (err)
		return err;
	if (!realpath(node.conf, real) &&
	    (readlink(node.conf, real, sizeof real - 1) < 0 || *real != '/'))
		(void)snprintf(real, sizeof real, "%s", node.conf);
	*ret_path = cell_arena_printf(cell_arena(call), "%s/%s", dirname(real), name);
	return *ret_path ? 0 : cell_refuse(call, -ENOMEM, "no memory for a path");
}

int override_apply(struct cell_call *call, const char *cell, const char *path,
		   const char *text)
{
	struct core_instance_info instance;
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page);

	if (err)
		return err;
	if (page.n_cells && page.cells->of_user)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this needs Cell's own %s, but a user's cell has that name; "
			"rename that cell to use both",
			cell);
	if (text)
		err = path_write(path, text, strlen(text), cell_error_slot(call));
	else
		err = path_remove(path, cell_error_slot(call));
	if (err)
		return err;
	err = core_retire(call, &(struct core_retire_request){ .cell = cell }, &instance);
	if (err && err != CELL_NOT_FOUND)
		return err;
	return core_spawn(call,
			  &(struct core_spawn_request){ .cell = cell, .only_if_none = true },
			  &instance);
}

bool server_is_local(const char *server)
{
	const char *rest = text_after(server, "localhost") ?: text_after(server, "[::1]");

	if (!rest && starts_with(server, "127."))
		rest = server + strspn(server, "0123456789.");
	return rest && (!*rest || *rest == ':');
}
