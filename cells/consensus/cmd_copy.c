/* Brings a member's files from elsewhere into the state folder, whose owner gets them. */
#include "cmd.h"

#include "repair/order.h"

#include <cell/internal/fd.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

/* The cell may write to its folder, and this command may be root's: follow no link. */
#define OPEN_FLAGS (O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
#define SEND_BYTES ((size_t)1 << 30)

typedef int entry_fn(int folder, const char *name, int other);

int file_give(int fd, int folder)
{
	struct stat st;

	if (geteuid() != 0)
		return 0;
	return fstat(folder, &st) < 0 || fchown(fd, st.st_uid, st.st_gid) < 0 ? -errno : 0;
}

static int entries_walk(int folder, entry_fn *fn, int other)
{
	struct dirent **entries;
	int r = 0, n = scandirat(folder, ".", &entries, NULL, NULL);

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		const char *name = entries[i]->d_name;

		if (r == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			r = fn(folder, name, other);
		free(entries[i]);
	}
	free(entries);
	return r;
}

static int entry_remove(int folder, const char *name, int other)
{
	cell_cleanup(fd_close) int fd = openat(folder, name, O_DIRECTORY | OPEN_FLAGS);
	int r = fd < 0 ? 0 : entries_walk(fd, entry_remove, other);

	if (r == 0 && unlinkat(folder, name, fd < 0 ? 0 : AT_REMOVEDIR) < 0 &&
	    errno != ENOENT)
		r = -errno;
	return r;
}

/* Its descriptor, or -1 and errno. */
static int folder_make(int parent, const char *name)
{
	return mkdirat(parent, name, 0700) < 0
		       ? -1
		       : openat(parent, name, O_DIRECTORY | OPEN_FLAGS);
}

static int bytes_copy(int source, int target)
{
	ssize_t n;

	while ((n = sendfile(target, source, NULL, SEND_BYTES)) > 0)
		;
	return n < 0 ? -errno : 0;
}

static int entry_copy(int from, const char *name, int to)
{
	cell_cleanup(fd_close) int source = openat(from, name, OPEN_FLAGS);
	cell_cleanup(fd_close) int target = -1;
	struct stat st;
	int r;

	if (source < 0 || fstat(source, &st) < 0)
		return -errno;
	target = S_ISDIR(st.st_mode)
			 ? folder_make(to, name)
			 : openat(to, name, O_WRONLY | O_CREAT | O_EXCL | OPEN_FLAGS, 0600);
	r = target < 0 ? -errno : file_give(target, to);
	if (r == 0)
		r = S_ISDIR(st.st_mode) ? entries_walk(source, entry_copy, target)
					: bytes_copy(source, target);
	return r == 0 && fsync(target) < 0 ? -errno : r;
}

int files_bring(struct command *command, const char *from, int state)
{
	static const char *const parts[] = { ORDER_PARTS };
	cell_cleanup(fd_close) int source = open(from, O_DIRECTORY | O_CLOEXEC);
	cell_cleanup(fd_close) int target = -1;
	int r = source < 0 ? -errno : entry_remove(state, ORDER_INCOMING, -1);

	if (r == 0) {
		target = folder_make(state, ORDER_INCOMING);
		r = target < 0 ? -errno : file_give(target, state);
	}
	if (r < 0)
		return command_fail(command, r, "copying '%s': %s", from, strerror(-r));
	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
		r = entry_copy(source, parts[i], target);
		if (r == 0)
			continue;
		(void)entry_remove(state, ORDER_INCOMING, -1);
		return command_fail(command, r, "copying '%s/%s': %s", from, parts[i],
				    strerror(-r));
	}
	return 0;
}
