#include "volume.h"

#include "launch.h"

#include <cell/internal/path.h>
#include <cell/log.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define FS_GROUP_BITS (S_ISGID | S_IRWXG)

struct walk {
	const char *top;
	size_t n_changed;
	struct cell_error *err;
};

bool volume_has_fs_group(const struct stat *status)
{
	return (status->st_mode & FS_GROUP_BITS) == FS_GROUP_BITS &&
	       (status->st_gid == getegid() || group_member(status->st_gid));
}

static int mode_restore(struct walk *walk, const char *path, const struct stat *status)
{
	mode_t old = status->st_mode & ALLPERMS;
	mode_t mode = (old & ~(mode_t)FS_GROUP_BITS) | (old & S_IRWXO) << 3;

	/* The volume's top and its lost+found stay root's. */
	if (geteuid() != 0 && status->st_uid != geteuid())
		return 0;
	if (S_ISLNK(status->st_mode) || mode == old)
		return 0;
	if (chmod(path, mode) < 0)
		return path_fail(walk->err, -errno, "change the mode of", path);
	walk->n_changed++;
	return 0;
}

static int on_entry(void *userdata, const char *path, const struct stat *status)
{
	struct walk *walk = userdata;

	if (!status || strcmp(path, walk->top) == 0)
		return 0;
	return mode_restore(walk, path, status);
}

int volume_make_private(const char *path, struct cell_error *err)
{
	struct walk walk = { .top = path, .err = err };
	struct stat status;
	int r = path_walk(path, on_entry, &walk);

	if (r < 0)
		return r;
	if (stat(path, &status) < 0)
		return path_fail(err, -errno, "read", path);
	/* The top comes last, so that the next start finishes what this one could not. */
	r = mode_restore(&walk, path, &status);
	if (walk.n_changed)
		cell_log(CELL_LOG_INFO, "daemon", "made_private", "folder=\"%s\" files=%zu",
			 QUOTED(path), walk.n_changed);
	return r;
}
