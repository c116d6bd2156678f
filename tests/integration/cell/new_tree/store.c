#include "store.h"

#include <cell/cell.h>
#include <cell/internal/state.h>
#include <cell/internal/path.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <zlib.h>

static int put(struct cell_call *call, const char *name, const char *text)
{
	char path[PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, "%s/%s", cell_state_folder(), name);
	r = path_put(path, text, strlen(text), 0600, 0);
	return r < 0 ? cell_refuse(call, r, "cannot write %s", name) : 0;
}

int store_write(struct cell_call *call)
{
	return put(call, "version", zlibVersion()) ?: put(call, "own.key", "opensesame");
}
