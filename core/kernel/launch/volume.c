#include "volume.h"

#include "../../runtime/machine/writers.h"
#include "launch.h"

#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <cell/log.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FS_GROUP_BITS (S_ISGID | S_IRWXG)

struct walk {
	const char *top;
	size_t n_changed;
	struct cell_error *err;
};

static bool has_group_bits(const struct stat *status)
{
	return (status->st_mode & FS_GROUP_BITS) == FS_GROUP_BITS &&
	       (status->st_gid == getegid() || group_member(status->st_gid));
}

bool volume_has_fs_group(const char *path, const struct stat *status)
{
	char own[PATH_MAX];
	struct stat own_status;

	if (!has_group_bits(status))
		return false;
	if (others_may_write(status))
		return true;
	/* The owner may choose that mode for a group of their own. We make this one private.
	 */
	(void)snprintf(own, sizeof own, "%s/" OWN_FOLDER, path);
	return lstat(own, &own_status) == 0 && has_group_bits(&own_status);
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
		cell_log(CELL_LOG_WARN, "daemon", "made_private", "folder=\"%s\" files=%zu",
			 QUOTED(path), walk.n_changed);
	return r;
}
