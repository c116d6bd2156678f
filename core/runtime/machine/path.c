/* Single files and folders. path_tree.c has what descends. */
#include <cell/internal/path.h>

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/fd.h>
#include <cell/internal/unique.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A longer path loses its front in messages, so that the reason fits. */
#define PATH_SHOWN_MAX 140

int path_fail(struct cell_error *err, int code, const char *verb, const char *path)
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

/* The folder that holds PATH. One that is too long stays so, and the kernel refuses it. */
static const char *parent_of(const char *path, char parent[static PATH_MAX + 1])
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return ".";
	(void)snprintf(parent, PATH_MAX + 1, "%.*s", (int)(slash - path), path);
	return slash == path ? "/" : parent;
}

/* ---- reading ---- */

int path_open(const char *path, size_t max_bytes, size_t *ret_size, struct cell_error *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY), r = fd;
	struct stat status;

	if (fd < 0 || fstat(fd, &status) < 0)
		r = path_fail(err, -errno, "read", path);
	else if (!S_ISREG(status.st_mode))
		r = cell_fail(err, -EINVAL, "'%s' is not a regular file", path);
	else if ((*ret_size = (size_t)status.st_size) > max_bytes)
		r = cell_fail(err, -EFBIG, "'%s' has more than %zu bytes", path, max_bytes);
	if (r < 0)
		fd_close(&fd);
	return r;
}

int path_read(const char *path, size_t max_bytes, struct cell_arena *arena, char **ret_bytes,
	      size_t *ret_len, struct cell_error *err)
{
	size_t size = 0;
	cell_cleanup(fd_close) int fd = path_open(path, max_bytes, &size, err);
	char *bytes;
	ssize_t len;

	if (fd < 0)
		return fd;
	bytes = cell_arena_alloc(arena, size + 1);
	len = bytes ? fd_read_all(fd, bytes, size) : -ENOMEM;
	if (len < 0)
		return path_fail(err, (int)len, "read", path);
	bytes[len] = '\0';
	*ret_bytes = bytes;
	*ret_len = (size_t)len;
	return 0;
}

int path_read_text(const char *path, size_t max_bytes, struct cell_arena *arena,
		   char **ret_text, size_t *ret_len, struct cell_error *err)
{
	char *bytes = NULL, *text;
	size_t len = 0;
	int r = path_read(path, max_bytes, arena, &bytes, &len, err);

	if (r < 0)
		return r;
	text = cell_arena_alloc(arena, DECODER_WHOLE_ROOM(len));
	if (!text)
		return path_fail(err, -ENOMEM, "read", path);
	*ret_len = decoder_whole(bytes, len, text);
	*ret_text = text;
	return 0;
}

/* ---- writing ---- */

/* A name beside PATH. */
static int temporary_name(const char *path, unsigned flags, char name[static PATH_MAX])
{
	const char *slash = strrchr(path, '/');
	int n = flags & PUT_ONLY_WRITER
			? snprintf(name, PATH_MAX, "%s.new", path)
			: snprintf(name, PATH_MAX, "%.*s.tmp-%08" PRIx32 "%08" PRIx32,
				   slash ? (int)(slash - path) + 1 : 0, path, unique_number(),
				   unique_number());

	return n < 0 || n >= PATH_MAX ? -ENAMETOOLONG : 0;
}

int path_put(const char *path, const void *bytes, size_t len, mode_t mode, unsigned flags)
{
	const bool reuses = flags & PUT_ONLY_WRITER && !(flags & PUT_SECRET);
	char temporary[PATH_MAX];
	struct stat old;
	int fd, r = temporary_name(path, flags, temporary);

	if (r < 0)
		return r;
	if (flags & PUT_SECRET && unlink(temporary) < 0 && errno != ENOENT)
		return -errno;
	fd = open(temporary,
		  O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | (reuses ? O_TRUNC : O_EXCL),
		  mode);
	if (fd < 0)
		return -errno;
	r = fd_write_all_at(fd, bytes, len, 0);
	if (r == 0 && flags & PUT_EXACT_MODE && fchmod(fd, mode) < 0)
		r = -errno;
	if (r == 0 && flags & PUT_SAME_TIME && stat(path, &old) == 0)
		(void)futimens(fd, (struct timespec[2]){ old.st_atim, old.st_mtim });
	if (r == 0 && flags & PUT_SYNC && fsync(fd) < 0)
		r = -errno;
	if (close(fd) < 0 && r == 0)
		r = -errno;
	if (r == 0 && (flags & PUT_NEW ? link(temporary, path) : rename(temporary, path)) < 0)
		r = -errno;
	if (r < 0 || flags & PUT_NEW)
		(void)unlink(temporary);
	return r == 0 && flags & PUT_SYNC_NAME ? folder_flush_above(path) : r;
}

int path_write(const char *path, const void *bytes, size_t len, struct cell_error *err)
{
	char real[PATH_MAX], above[PATH_MAX + 1];
	const char *target = realpath(path, real) ? real : path;
	const char *parent = parent_of(target, above);
	struct stat old;
	int r = folder_create(parent, err);

	if (r < 0)
		return r;
	r = stat(target, &old) == 0 ? path_put(target, bytes, len, old.st_mode & 0777,
					       PUT_SYNC | PUT_EXACT_MODE)
				    : path_put(target, bytes, len, 0666, PUT_SYNC);
	return r < 0 ? path_fail(err, r, "write", path) : folder_sync(parent, err);
}

int path_link(const char *path, const char *target, struct cell_error *err)
{
	char temporary[PATH_MAX];
	int r = temporary_name(path, 0, temporary);

	if (r < 0 || symlink(target, temporary) < 0)
		return path_fail(err, r < 0 ? r : -errno, "create", path);
	r = path_rename(temporary, path, err);
	if (r < 0)
		(void)unlink(temporary);
	return r;
}

int path_rename(const char *from, const char *to, struct cell_error *err)
{
	char parent[PATH_MAX + 1];

	if (rename(from, to) < 0)
		return path_fail(err, -errno, "replace", to);
	return folder_sync(parent_of(to, parent), err);
}

/* ---- folders ---- */

int folder_create(const char *path, struct cell_error *err)
{
	char inside[PATH_MAX + 1];
	int r;

	if (mkdir(path, 0755) == 0 || errno == EEXIST)
		return 0;
	if (errno != ENOENT || !*path)
		return path_fail(err, -errno, "create", path);
	(void)snprintf(inside, sizeof inside, "%s/", path);
	r = folder_create_above(inside, 0755);
	return r < 0 ? path_fail(err, r, "create", inside) : 0;
}

int folder_create_above(char *path, mode_t mode)
{
	for (char *slash = path; *slash && (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (mkdir(path, mode) < 0 && errno != EEXIST)
			return -errno;
	}
	return 0;
}

int folder_flush(const char *path)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int folder_flush_above(const char *path)
{
	char parent[PATH_MAX + 1];

	return folder_flush(parent_of(path, parent));
}

int folder_sync(const char *path, struct cell_error *err)
{
	int r = folder_flush(path);

	return r < 0 && r != -EINVAL ? path_fail(err, r, "sync", path) : 0;
}
