#include "scratch.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

int scratch_open(struct scratch *ret, const char *rundir, const char *cell,
		 struct cell_arena *arena, struct cell_error *err)
{
	const char *all = cell_arena_printf(arena, "%s/tmp", rundir);
	const char *own = cell_arena_printf(arena, "%s/tmp/%s", rundir, cell);
	int fd;

	if (!all || !own)
		return no_memory(err, "a path");
	if ((mkdir(all, 0700) < 0 && errno != EEXIST) ||
	    (mkdir(own, 0700) < 0 && errno != EEXIST))
		return path_fail(err, -errno, "create", own);
	fd = open(own, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return path_fail(err, -errno, "open", own);
	*ret = (struct scratch){ .path = own, .fd = fd };
	return 0;
}

/* A file that stays does no harm, so errors are ignored. */
static void empty(const char *folder, struct cell_arena *arena)
{
	const char **names;
	size_t n = 0;

	if (folder_list(folder, "*", arena, &names, &n, NULL) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		const char *path = cell_arena_printf(arena, "%s/%s", folder, names[i]);

		if (path)
			(void)path_remove(path, NULL);
	}
}

int scratch_take(const struct scratch *scratch, struct cell_arena *arena,
		 struct cell_error *err)
{
	if (flock(scratch->fd, LOCK_EX | LOCK_NB) == 0)
		empty(scratch->path, arena);
	if (TEMP_FAILURE_RETRY(flock(scratch->fd, LOCK_SH)) < 0)
		return path_fail(err, -errno, "lock", scratch->path);
	return 0;
}
