#include "disk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <time.h>

/* A longer path loses its front in messages, so that the reason fits. */
#define PATH_SHOWN_MAX 140
#define ABANDONED_S    86400

static int fail(struct cell_error *err, int code, const char *verb, const char *path)
{
	size_t len = strlen(path), cut = len > PATH_SHOWN_MAX ? len - PATH_SHOWN_MAX : 0;

	return cell_fail(err, code, "cannot %s '%s%s': %s", verb, cut ? "..." : "",
			 path + cut, strerror(-code));
}

bool path_exists(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0;
}

const char *path_parent(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return ".";
	return slash == path ? "/" : string_copy_n(path, (size_t)(slash - path));
}

int path_read(const char *path, size_t max_bytes, char **ret_bytes, size_t *ret_len,
	      struct cell_error *err)
{
	/* O_NONBLOCK: a FIFO must not hang us. */
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat status;
	size_t size, len = 0;
	char *bytes;

	if (fd < 0 || fstat(fd, &status) < 0)
		return fail(err, -errno, "read", path);
	if (!S_ISREG(status.st_mode))
		return cell_fail(err, -EINVAL, "'%s' is not a regular file", path);
	if ((uint64_t)status.st_size > max_bytes)
		return cell_fail(err, -EFBIG, "'%s' has more than %zu bytes", path,
				 max_bytes);
	size = (size_t)status.st_size;
	bytes = memory_alloc(size + 1);
	while (len < size) {
		ssize_t n = TEMP_FAILURE_RETRY(read(fd, bytes + len, size - len));

		if (n < 0)
			return fail(err, -errno, "read", path);
		if (n == 0)
			break;
		len += (size_t)n;
	}
	*ret_bytes = bytes;
	*ret_len = len;
	return 0;
}

int path_read_text(const char *path, size_t max_bytes, char **ret_text, size_t *ret_len,
		   struct cell_error *err)
{
	char *bytes = NULL;
	size_t len = 0;
	int r = path_read(path, max_bytes, &bytes, &len, err);

	if (r < 0)
		return r;
	*ret_text = string_decode(bytes, len, ret_len);
	return 0;
}

int folder_sync(const char *path, struct cell_error *err)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* EINVAL: this file system cannot sync folders. */
	if (fd < 0 || (fsync(fd) < 0 && errno != EINVAL))
		return fail(err, -errno, "sync", path);
	return 0;
}

int path_rename(const char *from, const char *to, struct cell_error *err)
{
	if (rename(from, to) < 0)
		return fail(err, -errno, "replace", to);
	return folder_sync(path_parent(to), err);
}

/* A free name beside PATH. */
static const char *temporary_beside(const char *path)
{
	return string_format("%s/.tmp-%08x%08x", path_parent(path), arc4random(),
			     arc4random());
}

int path_write(const char *path, const void *bytes, size_t len, struct cell_error *err)
{
	char real[PATH_MAX];
	const char *target = realpath(path, real) ? real : path;
	cell_cleanup(path_removep) const char *temporary = temporary_beside(target);
	cell_cleanup(fd_close) int fd = -1;
	struct stat old;
	int r = folder_create(path_parent(target), err);

	if (r < 0)
		return r;
	fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	if (fd < 0 || (stat(target, &old) == 0 && fchmod(fd, old.st_mode & 0777) < 0))
		return fail(err, -errno, "write", path);
	r = fd_write_all(fd, bytes, len);
	if (r < 0 || fsync(fd) < 0)
		return fail(err, r < 0 ? r : -errno, "write", path);
	return path_rename(temporary, target, err);
}

int path_link(const char *path, const char *target, struct cell_error *err)
{
	cell_cleanup(path_removep) const char *temporary = temporary_beside(path);

	if (symlink(target, temporary) < 0)
		return fail(err, -errno, "create", path);
	return path_rename(temporary, path, err);
}

int path_remove(const char *path, struct cell_error *err)
{
	struct strings names = { 0 };
	int r;

	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR)
		return fail(err, -errno, "remove", path);
	/* A build may leave read-only folders. */
	(void)chmod(path, 0700);
	r = folder_names(path, &names, err);
	for (size_t i = 0; r == 0 && i < names.n; i++)
		r = path_remove(string_format("%s/%s", path, names.items[i]), err);
	if (r == 0 && rmdir(path) < 0 && errno != ENOENT)
		return fail(err, -errno, "remove", path);
	return r;
}

void path_removep(const char **path)
{
	if (*path)
		(void)path_remove(*path, NULL);
}

static int copy_file(const char *from, const char *to, mode_t mode, struct cell_error *err)
{
	cell_cleanup(fd_close) int in = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	cell_cleanup(fd_close) int out = -1;
	ssize_t n;

	if (in < 0)
		return fail(err, -errno, "read", from);
	out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode & S_IXUSR ? 0755 : 0644);
	if (out < 0)
		return fail(err, -errno, "create", to);
	do
		n = TEMP_FAILURE_RETRY(sendfile(out, in, NULL, 1 << 30));
	while (n > 0);
	return n < 0 || fsync(out) < 0 ? fail(err, -errno, "write", to) : 0;
}

static int copy_link(const char *from, const char *to, struct cell_error *err)
{
	char target[PATH_MAX] = "";

	if (readlink(from, target, sizeof target - 1) < 0)
		return fail(err, -errno, "read", from);
	return symlink(target, to) < 0 ? fail(err, -errno, "create", to) : 0;
}

static int copy_folder(const char *from, const char *to, struct cell_error *err)
{
	struct strings names = { 0 };
	int r;

	if (mkdir(to, 0755) < 0)
		return fail(err, -errno, "create", to);
	r = folder_names(from, &names, err);
	for (size_t i = 0; r == 0 && i < names.n; i++)
		r = path_copy(string_format("%s/%s", from, names.items[i]),
			      string_format("%s/%s", to, names.items[i]), err);
	return r < 0 ? r : folder_sync(to, err);
}

int path_copy(const char *from, const char *to, struct cell_error *err)
{
	struct stat status;

	if (lstat(from, &status) < 0)
		return fail(err, -errno, "read", from);
	if (S_ISDIR(status.st_mode))
		return copy_folder(from, to, err);
	if (S_ISLNK(status.st_mode))
		return copy_link(from, to, err);
	if (S_ISREG(status.st_mode))
		return copy_file(from, to, status.st_mode, err);
	return cell_fail(err, -EINVAL, "'%s' is not a file, link or folder", from);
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
		r = fail(err, -errno, "lock", path);
		fd_close(&fd);
		return r;
	}
	*ret_fd = fd;
	return 0;
}

int folder_create(const char *path, struct cell_error *err)
{
	int r = mkdir(path, 0755);

	if (r < 0 && errno == ENOENT && strchr(path, '/')) {
		r = folder_create(path_parent(path), err);
		if (r < 0)
			return r;
		r = mkdir(path, 0755);
	}
	return r < 0 && errno != EEXIST ? fail(err, -errno, "create", path) : 0;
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
		return fail(err, -errno, "create a folder in", parent);
	*ret_path = path;
	return 0;
}

int folder_names(const char *path, struct strings *ret_names, struct cell_error *err)
{
	struct strings names = { 0 };
	struct dirent **entries = NULL;
	int n = scandir(path, &entries, NULL, NULL);

	if (n < 0 && errno != ENOENT)
		return fail(err, -errno, "list", path);
	for (int i = 0; i < n; i++) {
		const char *name = entries[i]->d_name;

		if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			strings_add(&names, string_copy(name));
		free(entries[i]);
	}
	free(entries);
	strings_sort(&names);
	*ret_names = names;
	return 0;
}

size_t folder_size(const char *path)
{
	FTS *walk =
		fts_open((char *[]){ (char *)path, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	size_t size_bytes = 0;

	if (!walk)
		return 0;
	for (const FTSENT *entry; (entry = fts_read(walk));)
		if (entry->fts_info == FTS_F)
			size_bytes += (size_t)entry->fts_statp->st_size;
	(void)fts_close(walk);
	return size_bytes;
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
