#include "disk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>

#define ABANDONED_S 86400

const char *path_parent(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return ".";
	return slash == path ? "/" : string_copy_n(path, (size_t)(slash - path));
}

int path_lock(const char *path, int *ret_fd, struct cell_error *err)
{
	int fd, r = folder_create(path_parent(path), err);

	if (r < 0)
		return r;
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 && errno == EISDIR)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || TEMP_FAILURE_RETRY(flock(fd, LOCK_EX)) < 0) {
		r = path_fail(err, -errno, "lock", path);
		fd_close(&fd);
		return r;
	}
	*ret_fd = fd;
	return 0;
}

/* Killed commands leave their temporary folders behind. */
static void remove_abandoned(const char *parent)
{
	struct strings names = { 0 };
	struct stat status;

	(void)folder_names(parent, &names, NULL);
	for (size_t i = 0; i < names.n; i++) {
		const char *path = string_format("%s/%s", parent, names.items[i]);

		if (fnmatch(".tmp-??????", names.items[i], 0) == 0 &&
		    lstat(path, &status) == 0 && time(NULL) - status.st_mtime > ABANDONED_S)
			(void)path_remove(path, NULL);
	}
}

int folder_create_temporary(const char *parent, const char **ret_path, struct cell_error *err)
{
	char *path = string_format("%s/.tmp-XXXXXX", parent);
	int r = folder_create(parent, err);

	if (r < 0)
		return r;
	remove_abandoned(parent);
	if (!mkdtemp(path))
		return path_fail(err, -errno, "create a folder in", parent);
	*ret_path = path;
	return 0;
}

int folder_names(const char *path, struct strings *ret_names, struct cell_error *err)
{
	const char **names = NULL;
	size_t n = 0;
	int r = folder_list(path, "*", memory_arena(), &names, &n, err);

	if (r < 0)
		return r;
	*ret_names = (struct strings){ 0 };
	for (size_t i = 0; i < n; i++)
		strings_add(ret_names, names[i]);
	return 0;
}

struct strings folder_matches(const char *path, const char *pattern)
{
	struct strings names = { 0 }, matches = { 0 };

	(void)folder_names(path, &names, NULL);
	for (size_t i = 0; i < names.n; i++)
		if (fnmatch(pattern, names.items[i], FNM_PERIOD) == 0)
			strings_add(&matches, names.items[i]);
	return matches;
}
