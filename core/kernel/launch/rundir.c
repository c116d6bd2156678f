#include "rundir.h"

#include "../../runtime/machine/state_owner.h"
#include "../../runtime/machine/writers.h"
#include "volume.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Not in the table of an upgrade, which earlier releases must be able to read. */
#define STATE_LOCK_VARIABLE "CELL_STATE_LOCK_FD"
/* A dying cellcore, its child, or systemd-tmpfiles may have a lock for a moment. */
#define LOCK_TRIES    100
#define LOCK_PAUSE_US 20000

char *rundir_path(const struct rundir *rundir, char out[static RUNDIR_PATH_MAX],
		  const char *format, ...)
{
	int n = snprintf(out, RUNDIR_PATH_MAX, "%s/", rundir->path);
	va_list args;

	va_start(args, format);
	n += vsnprintf(out + n, (size_t)(RUNDIR_PATH_MAX - n), format, args);
	va_end(args);
	cell_assert(n < RUNDIR_PATH_MAX);
	return out;
}

/* The folder and those above it that are missing. */
static int make_folders(const char *path, mode_t mode)
{
	char part[RUNDIR_PATH_MAX];
	size_t len = strlen(path);

	if (len >= sizeof part)
		return -ENAMETOOLONG;
	memcpy(part, path, len + 1);
	if (folder_create_above(part, 0755) < 0)
		return -errno;
	return mkdir(part, mode) < 0 && errno != EEXIST ? -errno : 0;
}

enum folder_kind { FOLDER_RUN, FOLDER_STATE };

static int owner_refuse(const char *path, enum folder_kind kind, uid_t owner,
			struct cell_error *err)
{
	/* Anybody may have made a run folder in /tmp, so we do not advise taking it over. */
	if (kind == FOLDER_RUN)
		return cell_fail(err, -EPERM, "'%s' belongs to another user", path);
	return state_owner_refuse(path, owner, err);
}

static int folder_ensure(const char *path, enum folder_kind kind, bool is_start,
			 char ret_real[static RUNDIR_PATH_MAX], struct cell_error *err)
{
	struct stat st;
	char *real;
	int r;

	r = make_folders(path, 0700);
	if (r < 0)
		return cell_fail(err, r, "making '%s': %s", path, strerror(-r));
	real = realpath(path, NULL);
	if (!real)
		return cell_fail(err, -errno, "'%s': %s", path, strerror(errno));
	r = snprintf(ret_real, RUNDIR_PATH_MAX, "%s", real);
	free(real);
	if (r >= RUNDIR_PATH_MAX - RUNDIR_NAME_MAX)
		return cell_fail(err, -ENAMETOOLONG, "'%s' is too long", path);
	if (stat(ret_real, &st) < 0 || !S_ISDIR(st.st_mode))
		return cell_fail(err, -ENOTDIR, "'%s' is not a folder", path);
	if (st.st_uid != geteuid() && st.st_uid != 0)
		return owner_refuse(ret_real, kind, st.st_uid, err);
	if (kind == FOLDER_STATE && is_start && state_owner_check(ret_real, err) < 0)
		return -EPERM;
	if (volume_has_fs_group(ret_real, &st) && !(st.st_mode & S_IWOTH))
		return is_start ? volume_make_private(ret_real, err) : 0;
	if (others_may_write(&st))
		return cell_fail(
			err, -EPERM,
			"'%s' is writable by other users; fix it with chmod go-w, or name a folder below it",
			path);
	return 0;
}

/* The pid of the process that holds the lock, for the message. */
static long lock_holder(int fd)
{
	char text[32] = { 0 };

	return pread(fd, text, sizeof text - 1, 0) > 0 ? strtol(text, NULL, 10) : 0;
}

/* Whether PATH is still the file at FD. An earlier holder removes it when it ends. */
static bool is_same_file(int fd, const char *path)
{
	struct stat ours, named;

	return fstat(fd, &ours) == 0 && stat(path, &named) == 0 &&
	       ours.st_ino == named.st_ino && ours.st_dev == named.st_dev;
}

/* A killed process loses its program at once. Closing its inotify takes some ticks more. */
static bool is_dying(long pid)
{
	char path[64], byte;

	(void)snprintf(path, sizeof path, "/proc/%ld/exe", pid);
	return pid > 0 && readlink(path, &byte, 1) < 0 && errno == ENOENT;
}

static bool lock_acquire(int fd)
{
	for (int i = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; i++) {
		if (i == LOCK_TRIES || !is_dying(lock_holder(fd)))
			return false;
		(void)usleep(LOCK_PAUSE_US);
	}
	return true;
}

static int lock_try(struct rundir *rundir, const char *path, struct cell_error *err)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);

	if (fd < 0)
		return cell_fail(err, -errno, "'%s': %s", path, strerror(errno));
	if (!lock_acquire(fd)) {
		long pid = lock_holder(fd);

		(void)close(fd);
		return cell_fail(err, -EEXIST, "a cellcore already runs in '%s' (pid %ld)",
				 rundir->path, pid);
	}
	if (!is_same_file(fd, path)) {
		(void)close(fd);
		return -EAGAIN;
	}
	rundir->lock = fd;
	return 0;
}

static int lock_take(struct rundir *rundir, struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX], pid[32];
	int r, n = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());

	(void)rundir_path(rundir, path, "cellcore.pid");
	do {
		r = lock_try(rundir, path, err);
	} while (r == -EAGAIN);
	if (r < 0)
		return r;
	if (ftruncate(rundir->lock, 0) < 0 || pwrite(rundir->lock, pid, (size_t)n, 0) != n)
		return cell_fail(err, -errno, "'%s': %s", path, strerror(errno));
	return 0;
}

static int subfolder_ensure(const struct rundir *rundir, const char *name, mode_t mode,
			    struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX];

	if (mkdir(rundir_path(rundir, path, "%s", name), mode) < 0 && errno != EEXIST)
		return cell_fail(err, -errno, "making '%s': %s", path, strerror(errno));
	return 0;
}

/* Lock a folder if we can: systemd-tmpfiles spares locked folders when it cleans /tmp. */
static int folder_keep(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0)
		(void)flock(fd, LOCK_EX | LOCK_NB);
	return fd;
}

int rundir_open(struct rundir *rundir, const char *path, const char *state, bool lock,
		struct cell_error *err)
{
	int r;

	rundir->lock = rundir->kept = rundir->state_lock = -1;
	r = folder_ensure(path, FOLDER_RUN, lock, rundir->path, err);
	if (r == 0 && lock)
		r = lock_take(rundir, err);
	if (r == 0)
		r = folder_ensure(state, FOLDER_STATE, lock, rundir->state, err);
	if (r == 0 && strcmp(rundir->path, rundir->state) != 0)
		rundir->kept = folder_keep(rundir->path);
	/* Other users must be able to reach the sockets of the cells that serve them. */
	if (r == 0)
		r = subfolder_ensure(rundir, "cells", 0711, err);
	if (r == 0)
		r = subfolder_ensure(rundir, "manifests", 0700, err);
	if (r == 0)
		r = subfolder_ensure(rundir, "log", 0700, err); /* not a cell */
	return r;
}

void rundir_pass_state(const struct rundir *rundir, bool passes)
{
	char number[16];

	(void)snprintf(number, sizeof number, "%d", rundir->state_lock);
	if (passes && setenv(STATE_LOCK_VARIABLE, number, 1) == 0) {
		(void)fcntl(rundir->state_lock, F_SETFD, 0);
		return;
	}
	(void)unsetenv(STATE_LOCK_VARIABLE);
	(void)fcntl(rundir->state_lock, F_SETFD, FD_CLOEXEC);
}

static int state_check(const struct rundir *rundir, struct cell_error *err)
{
	if (faccessat(rundir->state_lock, RESTORE_STAGE "/" RESTORE_MOVING, F_OK, 0) < 0)
		return 0;
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"a restore into '%s' did not finish; remove that folder, and restore again",
		rundir->state);
}

int rundir_lock_state(struct rundir *rundir, struct cell_error *err)
{
	int fd = (int)strtol(getenv(STATE_LOCK_VARIABLE) ?: "-1", NULL, 10);

	if (fd < 0 || !is_same_file(fd, rundir->state))
		fd = open(rundir->state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return path_fail(err, -errno, "open", rundir->state);
	rundir->state_lock = fd;
	rundir_pass_state(rundir, false);
	for (int i = 0; i < LOCK_TRIES; i++) {
		/* Other errors mean that the file system cannot lock a folder. */
		if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
			return state_check(rundir, err);
		(void)usleep(LOCK_PAUSE_US);
	}
	return cell_fail(err, -EEXIST,
			 "another node or a restore uses the state in '%s'; stop it, or "
			 "choose another folder with --statedir",
			 rundir->state);
}

void rundir_clear(const struct rundir *rundir)
{
	char path[RUNDIR_PATH_MAX];
	struct dirent *entry;
	DIR *dir = opendir(rundir_path(rundir, path, "cells"));

	if (!dir)
		return;
	while ((entry = readdir(dir))) {
		const char *dot = strrchr(entry->d_name, '.');

		if (dot && strcmp(dot, ".sock") == 0)
			(void)unlinkat(dirfd(dir), entry->d_name, 0);
	}
	(void)closedir(dir);
}

void rundir_close(struct rundir *rundir, bool keep_socket)
{
	char path[RUNDIR_PATH_MAX];

	fd_close(&rundir->kept);
	fd_close(&rundir->state_lock);
	if (rundir->lock < 0)
		return;
	rundir_clear(rundir);
	if (!keep_socket)
		(void)unlink(rundir_path(rundir, path, "core.sock"));
	/* Remove the file before unlocking it, so that the next cellcore makes its own. */
	(void)unlink(rundir_path(rundir, path, "cellcore.pid"));
	(void)close(rundir->lock);
	rundir->lock = -1;
}
