/* Lists, walks, copies and removes what a folder holds. */
#include <cell/internal/path.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>

static int is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

int folder_list(const char *path, const char *pattern, struct cell_arena *arena,
		const char ***ret_names, size_t *ret_n, struct cell_error *err)
{
	struct dirent **entries = NULL;
	int all = scandir(path, &entries, is_child, by_name);
	const char **names;
	size_t n = 0;

	if (all < 0 && errno != ENOENT)
		return path_fail(err, -errno, "list", path);
	names = cell_arena_calloc(arena, all > 0 ? (size_t)all : 1, sizeof *names);
	for (int i = 0; i < all; i++) {
		if (names && fnmatch(pattern, entries[i]->d_name, 0) == 0) {
			names[n] = cell_arena_strdup(arena, entries[i]->d_name);
			names = names[n++] ? names : NULL;
		}
		free(entries[i]);
	}
	free((void *)entries);
	if (!names)
		return path_fail(err, -ENOMEM, "list", path);
	*ret_names = names;
	*ret_n = n;
	return 0;
}

/* ---- walking ---- */

static int by_entry(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

int path_walk(const char *path, path_walk_fn *fn, void *userdata)
{
	FTS *tree = fts_open((char *[]){ (char *)path, NULL }, FTS_PHYSICAL | FTS_NOCHDIR,
			     by_entry);
	int r = 0;

	if (!tree)
		return fn(userdata, path, NULL);
	for (const FTSENT *entry; r == 0 && (entry = fts_read(tree));) {
		int kind = entry->fts_info;
		bool is_lost = kind == FTS_DNR || kind == FTS_ERR || kind == FTS_NS;

		errno = entry->fts_errno;
		if (kind != FTS_DP)
			r = fn(userdata, entry->fts_path, is_lost ? NULL : entry->fts_statp);
	}
	/* At the end, fts_read() sets errno to 0. */
	if (r == 0 && errno)
		r = fn(userdata, path, NULL);
	(void)fts_close(tree);
	return r;
}

static int on_size(void *userdata, const char *, const struct stat *status)
{
	if (status && S_ISREG(status->st_mode))
		*(size_t *)userdata += (size_t)status->st_size;
	return 0;
}

size_t folder_size(const char *path)
{
	size_t size_bytes = 0;

	(void)path_walk(path, on_size, &size_bytes);
	return size_bytes;
}

/* ---- copying ---- */

static int copy_file(const char *from, const char *to, mode_t mode, struct cell_error *err)
{
	cell_cleanup(fd_close) int in = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	cell_cleanup(fd_close) int out = -1;
	ssize_t n;

	if (in < 0)
		return path_fail(err, -errno, "read", from);
	out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode & S_IXUSR ? 0755 : 0644);
	if (out < 0)
		return path_fail(err, -errno, "create", to);
	do
		n = TEMP_FAILURE_RETRY(sendfile(out, in, NULL, 1 << 30));
	while (n > 0);
	return n < 0 || fsync(out) < 0 ? path_fail(err, -errno, "write", to) : 0;
}

/* Not inlined: its buffer would be in each frame of the recursion. */
__attribute__((noinline)) static int copy_link(const char *from, const char *to,
					       struct cell_error *err)
{
	char target[PATH_MAX] = "";

	if (readlink(from, target, sizeof target - 1) < 0)
		return path_fail(err, -errno, "read", from);
	return symlink(target, to) < 0 ? path_fail(err, -errno, "create", to) : 0;
}

static int copy_folder(const char *from, const char *to, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names = NULL;
	size_t n = 0;
	int r;

	if (mkdir(to, 0755) < 0)
		return path_fail(err, -errno, "create", to);
	r = folder_list(from, "*", &arena, &names, &n, err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *source = cell_arena_printf(&arena, "%s/%s", from, names[i]);
		const char *copy = cell_arena_printf(&arena, "%s/%s", to, names[i]);

		r = source && copy ? path_copy(source, copy, err)
				   : path_fail(err, -ENOMEM, "create", to);
	}
	return r < 0 ? r : folder_sync(to, err);
}

int path_copy(const char *from, const char *to, struct cell_error *err)
{
	struct stat status;

	if (lstat(from, &status) < 0)
		return path_fail(err, -errno, "read", from);
	if (S_ISDIR(status.st_mode))
		return copy_folder(from, to, err);
	if (S_ISLNK(status.st_mode))
		return copy_link(from, to, err);
	if (S_ISREG(status.st_mode))
		return copy_file(from, to, status.st_mode, err);
	return cell_fail(err, -EINVAL, "'%s' is not a file, link or folder", from);
}

/* ---- removing ---- */

int path_remove(const char *path, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names = NULL;
	size_t n = 0;
	int r;

	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR)
		return path_fail(err, -errno, "remove", path);
	/* A build may leave read-only folders. */
	if (access(path, R_OK | W_OK | X_OK) < 0)
		(void)chmod(path, 0700);
	r = folder_list(path, "*", &arena, &names, &n, err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *child = cell_arena_printf(&arena, "%s/%s", path, names[i]);

		r = child ? path_remove(child, err) : path_fail(err, -ENOMEM, "remove", path);
	}
	if (r == 0 && rmdir(path) < 0 && errno != ENOENT)
		return path_fail(err, -errno, "remove", path);
	return r;
}

void path_removep(const char **path)
{
	if (*path)
		(void)path_remove(*path, NULL);
}
