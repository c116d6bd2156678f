#include "sanitize_lock.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define LOCK_FILE "%s/sanitize.lock"

static int lock_open(const char *rundir, int flags)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, LOCK_FILE, rundir);
	return open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC | flags, 0600);
}

int sanitize_lock_hold(const char *rundir, struct cell_error *err)
{
	struct flock lock = { .l_type = F_RDLCK };
	int fd = lock_open(rundir, O_CREAT), r;

	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &lock) == 0)
		return 0;
	r = cell_fail(err, -errno, "locking " LOCK_FILE ": %s", rundir, strerror(errno));
	fd_close(&fd);
	return r;
}

/* It only asks. If it tried to lock, two that look at once would see each other. */
bool sanitize_lock_is_held(const char *rundir)
{
	cell_cleanup(fd_close) int fd = lock_open(rundir, 0);
	struct flock lock = { .l_type = F_WRLCK };

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}
