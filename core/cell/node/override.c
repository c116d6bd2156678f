#include <cell/internal/override.h>

#include "core.cell.h"

#include <cell/cell.h>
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

bool server_is_local(const char *server)
{
	const char *rest = text_after(server, "localhost") ?: text_after(server, "[::1]");

	if (!rest && starts_with(server, "127."))
		rest = server + strspn(server, "0123456789.");
	return rest && (!*rest || *rest == ':');
}
