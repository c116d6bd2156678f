#include "name.h"

#include <cell/internal/file.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <cell/log.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define PATH_SIZE (RUNDIR_PATH_MAX + sizeof "/" OWN_NAME)
/* A longer file is read far enough to be refused. */
#define TEXT_SIZE (SETTINGS_NODE_MAX + 3)

static char *path_of(const struct launch *launch, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/" OWN_NAME, launch->rundir.state);
	return out;
}

int name_load(const struct launch *launch, struct settings *conf, struct cell_error *err)
{
	char path[PATH_SIZE], text[TEXT_SIZE];
	ssize_t n = file_read(path_of(launch, path), text, sizeof text);

	if (n == -ENOENT)
		return 0;
	if (n < 0)
		return path_fail(err, (int)n, "read", path);
	text[strcspn(text, "\n")] = '\0';
	if (!settings_is_node(text))
		return cell_fail(err, CELL_DATA_LOSS,
				 "%s has no valid node name; write the name into it", path);
	memcpy(conf->node, text, strlen(text) + 1);
	return 0;
}

void name_store(const struct launch *launch)
{
	char path[PATH_SIZE], stored[TEXT_SIZE], text[TEXT_SIZE];
	int len = snprintf(text, sizeof text, "%s\n", launch->daemon.conf.node), r;

	if (file_read(path_of(launch, path), stored, sizeof stored) == len &&
	    strcmp(stored, text) == 0)
		return;
	r = folder_create_above(path, 0700);
	if (r == 0)
		r = path_put(path, text, (size_t)len, 0644, PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0)
		cell_log(CELL_LOG_ERR, "daemon", "name_not_stored",
			 "path=\"%s\" reason=\"%s\"", QUOTED(path), strerror(-r));
}
