#include <cell/internal/deployed_mark.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

static const char *mark_path(char path[static PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/" CELL_DEPLOYED_FILE, cell_state_folder() ?: ".");
	return path;
}

bool deployed_mark_exists(void)
{
	char path[PATH_MAX];

	return path_exists(mark_path(path));
}

int deployed_mark_put(struct cell_error *err)
{
	char path[PATH_MAX];
	const int r = path_put(mark_path(path), "", 0, 0600, PUT_SYNC_NAME);

	return r ? path_fail(err, r, "write", path) : 0;
}
