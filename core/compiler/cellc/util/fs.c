#include "fs.h"

#include "writer.h"

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static int failed(struct cell_error *err, const char *path)
{
	int e = errno;

	return cell_fail(err, -e, "%s: %s", path, strerror(e));
}

int fs_read(const char *path, size_t max, struct cell_arena *arena, char **ret_text,
	    size_t *ret_len, struct cell_error *err)
{
	int r = path_read(path, max, arena, ret_text, ret_len, NULL);
	struct stat st;

	if (r == 0 || r == -ENOENT)
		return r;
	if (r == -ENOMEM)
		(void)must(NULL);
	if (r == -EFBIG && stat(path, &st) == 0)
		return cell_fail(err, r, "%s: %lld bytes, limit %zu", path,
				 (long long)st.st_size, max);
	return cell_fail(err, r, "%s: %s", path,
			 r == -EINVAL ? "not a regular file" : strerror(-r));
}

int fs_read_text(const char *path, size_t max, struct cell_arena *arena, char **ret_text,
		 size_t *ret_len, struct cell_error *err)
{
	char *bytes;
	size_t len;
	int r = fs_read(path, max, arena, &bytes, &len, err);

	if (r < 0)
		return r;
	*ret_text = must(cell_arena_alloc(arena, DECODER_WHOLE_ROOM(len)));
	*ret_len = decoder_whole(bytes, len, *ret_text);
	return 0;
}

static int update(const char *path, const char *text, size_t len, unsigned flags,
		  struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	size_t old_len;
	char *old;
	int r;

	if (path_read(path, len, &arena, &old, &old_len, NULL) == 0 && old_len == len &&
	    memcmp(old, text, len) == 0)
		return 0;
	r = folder_create_above(must_printf(&arena, "%s", path), 0777);
	r = r ? r : path_put(path, text, len, 0644, PUT_EXACT_MODE | flags);
	return r < 0 ? cell_fail(err, r, "%s: %s", path, strerror(-r)) : 0;
}

int fs_write(const char *path, const char *text, size_t len, struct cell_error *err)
{
	return update(path, text, len, 0, err);
}

int fs_write_same_mtime(const char *path, const char *text, size_t len,
			struct cell_error *err)
{
	return update(path, text, len, PUT_SAME_TIME, err);
}

int fs_list(const char *path, const char *suffix, struct cell_arena *arena,
	    const char ***ret_names, size_t *ret_n, struct cell_error *err)
{
	int r = folder_list(path, must_printf(arena, "?*%s", suffix), arena, ret_names, ret_n,
			    NULL);

	return r < 0 ? cell_fail(err, r, "%s: %s", path, strerror(-r)) : 0;
}

int fs_lock(const char *path, struct cell_error *err)
{
	int fd;

	if (mkdir(path, 0777) < 0 && errno != EEXIST)
		return failed(err, path);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return failed(err, path);
	while (flock(fd, LOCK_EX) < 0)
		if (errno != EINTR) {
			int r = failed(err, path);

			(void)close(fd);
			return r;
		}
	return fd;
}
