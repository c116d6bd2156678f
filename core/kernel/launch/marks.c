#include "marks.h"

#include "held.h"

#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state_data.h>
#include <cell/internal/text.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE (RUNDIR_PATH_MAX + RUNDIR_NAME_MAX)

/* NAME "": the folder. */
static const char *path_of(const struct launch *launch, const char *name, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/" DISABLED_FOLDER "%s%s", launch->rundir.state,
		       *name ? "/" : "", name);
	return out;
}

bool disabled_has(const struct launch *launch, const char *name)
{
	char path[PATH_SIZE];

	return access(path_of(launch, name, path), F_OK) == 0;
}

static int mark(const char *folder, const char *path)
{
	int fd;

	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return -errno;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno == EEXIST ? 0 : -errno;
	(void)close(fd);
	return folder_sync(folder, NULL);
}

static int unmark(const char *folder, const char *path)
{
	if (unlink(path) < 0)
		return errno == ENOENT ? 0 : -errno;
	return folder_sync(folder, NULL);
}

int disabled_set(struct launch *launch, struct kernel_cell *cell, bool is_disabled,
		 struct cell_error *err)
{
	char folder[PATH_SIZE], path[PATH_SIZE];
	int r;

	(void)path_of(launch, "", folder);
	(void)path_of(launch, cell->name, path);
	if (is_disabled)
		r = mark(folder, path);
	else
		r = unmark(folder, path);
	if (r < 0)
		return cell_fail(err, r, "%s: %s", path, strerror(-r));
	held_review(launch, cell);
	/* The cell may have marked itself since its manifest was read. */
	cell->is_deployed = cell->manifest && cell->manifest->start == CELL_START_DEPLOYED &&
			    deployed_has(launch, cell);
	return 0;
}

static const char *path_in_cell(const struct launch *launch, const struct kernel_cell *cell,
				const char *file, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/%s%s/%s", launch->rundir.state, cell->name,
		       kernel_cell_state_suffix(cell), file);
	return out;
}

bool state_folder_exists(const struct launch *launch, const struct kernel_cell *cell)
{
	char path[PATH_SIZE];

	return access(path_in_cell(launch, cell, "", path), F_OK) == 0;
}

bool state_folder_is_empty(const struct launch *launch, const struct kernel_cell *cell)
{
	char path[PATH_SIZE];

	return !state_has_data(path_in_cell(launch, cell, "", path));
}

bool deployed_has(const struct launch *launch, const struct kernel_cell *cell)
{
	char path[PATH_SIZE];
	struct stat st;

	return lstat(path_in_cell(launch, cell, CELL_DEPLOYED_FILE, path), &st) == 0;
}

int deployed_set(struct launch *launch, struct kernel_cell *cell, struct cell_error *err)
{
	char folder[PATH_SIZE], path[PATH_SIZE];
	int r = mark(path_in_cell(launch, cell, "", folder),
		     path_in_cell(launch, cell, CELL_DEPLOYED_FILE, path));

	if (r < 0)
		return cell_fail(err, r, "%s: %s", path, strerror(-r));
	cell->is_deployed = true;
	return 0;
}
