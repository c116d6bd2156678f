#include "cache_file.h"

#include "../util/writer.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/xdg.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* After this time, a temporary file counts as left behind by a dead writer. */
#define ABANDONED_S 3600

const char *cache_home(struct cell_arena *arena)
{
	char path[PATH_MAX];

	return xdg_base(path, XDG_CACHE) ? must(cell_arena_strdup(arena, path)) : NULL;
}

void cache_file_locate(struct cache_file *ret, const char *home, const char *kind,
		       const uint8_t hash[CACHE_HASH_SIZE], const struct cache_limits *limits,
		       struct cell_arena *arena)
{
	const char *hex = hex_of(arena, hash, CACHE_HASH_SIZE);

	*ret = (struct cache_file){ .limits = *limits };
	if (!home)
		return;
	ret->folder = must_printf(arena, "%s/cell/cellc/%s/%.2s", home, kind, hex);
	ret->path = must_printf(arena, "%s/%s", ret->folder, hex + 2);
}

bool cache_file_read(const struct cache_file *file, struct cell_arena *arena,
		     const uint8_t **ret_bytes, size_t *ret_len)
{
	int fd = file->folder ? open(file->path, O_RDONLY | O_CLOEXEC) : -1;
	uint8_t *bytes = NULL;
	struct stat st;
	bool ok;

	if (fd < 0)
		return false;
	ok = fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0 &&
	     (size_t)st.st_size <= file->limits.entry;
	if (ok)
		bytes = cell_arena_alloc(arena, (size_t)st.st_size);
	ok = bytes && read(fd, bytes, (size_t)st.st_size) == st.st_size;
	(void)close(fd);
	if (ok) {
		*ret_bytes = bytes;
		*ret_len = (size_t)st.st_size;
	}
	return ok;
}

void cache_file_touch(const struct cache_file *file)
{
	(void)utimensat(AT_FDCWD, file->path, NULL, 0);
}

/* Remove the oldest file if the folder is over its limits. Returns whether it did. */
static bool folder_trim(const struct cache_file *file)
{
	char oldest[NAME_MAX + 1] = "";
	uint64_t oldest_ns = 0, now_ns = clock_ns(CLOCK_REALTIME);
	DIR *dir = opendir(file->folder);
	size_t n = 0, bytes = 0;
	bool went;

	if (!dir)
		return false;
	for (struct dirent *one; (one = readdir(dir));) {
		struct stat st;
		uint64_t at_ns;

		if (fstatat(dirfd(dir), one->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
		    !S_ISREG(st.st_mode))
			continue;
		at_ns = time_ns(st.st_mtim);
		if (one->d_name[0] == '.') {
			if (now_ns > at_ns + ABANDONED_S * UINT64_C(1000000000))
				(void)unlinkat(dirfd(dir), one->d_name, 0);
			continue;
		}
		n++;
		bytes += (size_t)st.st_size;
		if (!oldest[0] || at_ns < oldest_ns) {
			oldest_ns = at_ns;
			(void)snprintf(oldest, sizeof oldest, "%s", one->d_name);
		}
	}
	went = (n > file->limits.entries || bytes > file->limits.bytes) &&
	       unlinkat(dirfd(dir), oldest, 0) == 0;
	(void)closedir(dir);
	return went;
}

void cache_file_write(const struct cache_file *file, const void *bytes, size_t len)
{
	char temp[PATH_MAX + 16];
	int fd, r;

	if (!file->folder || len > file->limits.entry || strlen(file->folder) >= PATH_MAX)
		return;
	(void)snprintf(temp, sizeof temp, "%s/.new-XXXXXX", file->folder);
	fd = mkostemp(temp, O_CLOEXEC);
	if (fd < 0 && errno == ENOENT && folder_create_above(temp, 0700) == 0) {
		(void)snprintf(temp, sizeof temp, "%s/.new-XXXXXX", file->folder);
		fd = mkostemp(temp, O_CLOEXEC);
	}
	if (fd < 0)
		return;
	r = fd_write_all(fd, bytes, len);
	(void)close(fd);
	if (r < 0 || rename(temp, file->path) < 0)
		(void)unlink(temp);
	else
		while (folder_trim(file))
			;
}
