#include "etc.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/log.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define POLL_S    2
#define FOLDER    "etc-copies"
#define LINKS_MAX 8
/* A hosts file that blocks advertising has a few MiB. */
#define FILE_MAX_BYTES ((size_t)64 << 20)

#define FOLDER_EVENTS (IN_CREATE | IN_DELETE | IN_MOVE)
#define FILE_EVENTS   (IN_MODIFY | IN_ATTRIB)

/* ---- watching: false means that a change could go unnoticed ---- */

static bool watch_add(int fd, const char *path, uint32_t events)
{
	return inotify_add_watch(fd, path, events) >= 0 || errno == ENOENT;
}

/* From the top down, so that the parent reports a folder that is still missing. */
static bool folders_watch(int fd, char *path)
{
	bool is_watched = true;

	for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		is_watched &= watch_add(fd, path, FOLDER_EVENTS);
		*slash = '/';
	}
	return is_watched;
}

/* FILE may be a chain of links, and each of them may be replaced. */
static bool file_watch(int fd, const char *file)
{
	char path[PATH_MAX], target[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s", file);
	for (int i = 0; i < LINKS_MAX && folders_watch(fd, path); i++) {
		const ssize_t len = readlink(path, target, sizeof target);
		char *at;

		if (len <= 0)
			return watch_add(fd, path, FILE_EVENTS);
		at = target[0] == '/' ? path : strrchr(path, '/') + 1;
		if (len >= path + sizeof path - at)
			return false;
		memcpy(at, target, (size_t)len);
		at[len] = '\0';
	}
	return false;
}

/* ---- copying ---- */

static int file_copy(const char *from, const char *to)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *bytes, *old;
	size_t len, old_len;
	int r = path_read(from, FILE_MAX_BYTES, &arena, &bytes, &len, NULL);

	/* libc, too, takes these as no file. A link to /dev/null gives -EINVAL. */
	if (r == -ENOENT || r == -EACCES || r == -EINVAL)
		return path_remove(to, NULL);
	if (r < 0)
		return r;
	if (path_read(to, len, &arena, &old, &old_len, NULL) == 0 && old_len == len &&
	    memcmp(old, bytes, len) == 0)
		return 0;
	return path_put(to, bytes, len, 0644, PUT_EXACT_MODE | PUT_ONLY_WRITER);
}

/* A file that fails does not hold back the others. */
static int files_copy(const char *folder, struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX + RUNDIR_NAME_MAX];

	*err = (struct cell_error){ 0 };
	/* Cells may run as another user, whatever our umask is. */
	if (mkdir(folder, 0755) == 0 && chmod(folder, 0755) < 0)
		return path_fail(err, -errno, "create", folder);
	for (unsigned i = 0; i < ETC_FILES; i++) {
		int r;

		(void)snprintf(path, sizeof path, "%s/%s", folder, etc_file_name(i));
		r = file_copy(etc_files[i], path);
		if (r < 0)
			(void)cell_fail(
				err, r,
				"cannot copy %s to %s: %s; running cells keep the old file",
				etc_files[i], folder, strerror(-r));
	}
	return err->code;
}

/* For Landlock, a file in one of etc_folders stays the same as long as that folder does. */
static int original_stat(const char *path, struct statx *ret_stat)
{
	char real[PATH_MAX];
	const char *original = real;

	if (!realpath(path, real))
		return -1;
	for (const char *const *folder = etc_folders; *folder; folder++)
		if (cell_path_is_below(real, *folder))
			original = *folder;
	return statx(AT_FDCWD, original, 0, STATX_INO | STATX_BTIME, ret_stat);
}

/* When the file was made, on CLOCK_MONOTONIC; 0 if before the boot, or if that is not known.
 */
static uint64_t birth_ns(const struct statx *st)
{
	const uint64_t born_ns =
		(uint64_t)st->stx_btime.tv_sec * 1000000000 + st->stx_btime.tv_nsec;
	const uint64_t real_ns = clock_ns(CLOCK_REALTIME), now_ns = clock_ns(CLOCK_MONOTONIC);

	if (!(st->stx_mask & STATX_BTIME) || born_ns > real_ns || real_ns - born_ns > now_ns)
		return 0;
	return now_ns - (real_ns - born_ns);
}

/* NOW_NS is 0 at the first look. Instances may be older than that, after an upgrade. */
static void originals_note(struct etc_copies *copies, uint64_t now_ns)
{
	for (unsigned i = 0; i < ETC_FILES; i++) {
		struct etc_original *original = &copies->originals[i];
		struct statx st;
		dev_t device;

		if (original_stat(etc_files[i], &st) < 0)
			continue;
		device = makedev(st.stx_dev_major, st.stx_dev_minor);
		if (device == original->device && st.stx_ino == original->inode)
			continue;
		*original = (struct etc_original){ .device = device,
						   .inode = st.stx_ino,
						   .since_ns = now_ns ?: birth_ns(&st) };
	}
}

const char *etc_copies_replaced(const struct etc_copies *copies, uint64_t started_ns)
{
	for (unsigned i = 0; i < ETC_FILES; i++)
		if (copies->originals[i].since_ns > started_ns)
			return etc_files[i];
	return NULL;
}

const char *etc_copies_update(struct etc_copies *copies)
{
	const bool was_stale = copies->failure.code < 0;
	bool is_watched = copies->mounts.fd >= 0;
	int r;

	if (!copies->loop)
		return "";
	for (unsigned i = 0; i < ETC_FILES; i++)
		is_watched &= file_watch(copies->changes.fd, etc_files[i]);
	originals_note(copies, clock_ns(CLOCK_MONOTONIC));
	r = files_copy(copies->folder, &copies->failure);
	copies->folder_watch =
		inotify_add_watch(copies->changes.fd, copies->folder, IN_DELETE);
	if (r < 0 && !was_stale)
		cell_log(CELL_LOG_ERR, "daemon", "etc_not_copied", "to=\"%s\" reason=\"%s\"",
			 copies->folder, strerror(-r));
	if (is_watched && r == 0)
		ev_timer_stop(copies->loop, &copies->poll);
	else
		ev_timer_again(copies->loop, &copies->poll);
	return r < 0 ? "" : copies->folder;
}

bool etc_copies_are_lost(const struct etc_copies *copies, pid_t pid)
{
	struct stat ours, theirs;
	char path[64];

	(void)snprintf(path, sizeof path, "/proc/%d/root" ETC_COPIES_MOUNT, (int)pid);
	return stat(path, &theirs) == 0 && stat(copies->folder, &ours) == 0 &&
	       theirs.st_ino != ours.st_ino;
}

/* A deleted copy comes back after a pause, so that `rm -r` can finish. */
static void on_change(struct ev_loop *, ev_io *io, int)
{
	struct etc_copies *copies = io->data;
	union {
		struct inotify_event first;
		char bytes[4096];
	} events;

	if (read(io->fd, &events, sizeof events) <= 0)
		return;
	if (events.first.wd == copies->folder_watch)
		ev_timer_again(copies->loop, &copies->poll);
	else
		(void)etc_copies_update(copies);
}

static void on_mount(struct ev_loop *, ev_io *io, int)
{
	(void)etc_copies_update(io->data);
}

static void on_poll(struct ev_loop *, ev_timer *timer, int)
{
	(void)etc_copies_update(timer->data);
}

void etc_copies_open(struct etc_copies *copies, struct ev_loop *loop,
		     const struct rundir *rundir)
{
	const int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	const int mounts_fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);

	copies->loop = loop;
	(void)rundir_path(rundir, copies->folder, FOLDER);
	originals_note(copies, 0);
	ev_io_init(&copies->changes, on_change, fd, EV_READ);
	/* It is never writable. A mount raises POLLERR once, which libev gives to writers. */
	ev_io_init(&copies->mounts, on_mount, mounts_fd, EV_WRITE);
	ev_timer_init(&copies->poll, on_poll, 0, POLL_S);
	copies->changes.data = copies->mounts.data = copies->poll.data = copies;
	if (fd >= 0)
		ev_io_start(loop, &copies->changes);
	if (mounts_fd >= 0)
		ev_io_start(loop, &copies->mounts);
	(void)etc_copies_update(copies);
}

void etc_copies_resume(struct etc_copies *copies, struct ev_loop *loop,
		       const struct rundir *rundir)
{
	if (access(rundir_path(rundir, copies->folder, FOLDER), F_OK) == 0)
		etc_copies_open(copies, loop, rundir);
}

void etc_copies_close(struct etc_copies *copies)
{
	if (!copies->loop)
		return;
	ev_timer_stop(copies->loop, &copies->poll);
	ev_io_stop(copies->loop, &copies->changes);
	if (copies->changes.fd >= 0)
		(void)close(copies->changes.fd);
	ev_io_stop(copies->loop, &copies->mounts);
	if (copies->mounts.fd >= 0)
		(void)close(copies->mounts.fd);
	(void)path_remove(copies->folder, NULL);
	copies->loop = NULL;
}
