#include "volume.h"
#include "chance.h"

#include <cell/internal/fd.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cell/cell.h>

#define SECTOR     512
#define SUFFIX     ".unsynced"
#define PATH_BYTES (PATH_MAX + 32)

/* What a part of one sector held before a write. */
struct undo {
	off_t at;
	size_t len;
	unsigned char bytes[SECTOR];
};

static char root[PATH_MAX];
static uint64_t coin;
static unsigned percent_lost, n_lost;

void volume_mount(const char *dir)
{
	cell_assert(realpath(dir, root));
}

static const char *switch_path(char path[PATH_BYTES], const char *name)
{
	(void)snprintf(path, PATH_BYTES, "%s/%s", root, name);
	return path;
}

void volume_set(const char *name, bool on)
{
	char path[PATH_BYTES];

	switch_path(path, name);
	cell_assert(*root && (on ? close(creat(path, 0600)) : unlink(path)) == 0);
}

/* Whether the switch NAME is on, and FD is of the volume; then PATH is its file. */
static bool is_on(const char *name, int fd, char path[PATH_BYTES])
{
	size_t len = strlen(root);
	char link[32];
	ssize_t n;

	if (!len || access(switch_path(path, name), F_OK) < 0)
		return false;
	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	n = readlink(link, path, PATH_MAX);
	cell_assert(n > 0);
	path[n] = '\0';
	return strncmp(path, root, len) == 0 && (path[len] == '/' || !path[len]);
}

static const char *suffix_add(char path[PATH_BYTES])
{
	memcpy(path + strlen(path), SUFFIX, sizeof SUFFIX);
	return path;
}

void volume_wait(int fd)
{
	char path[PATH_BYTES];

	while (is_on("disk.stalls", fd, path))
		(void)usleep(5000);
}

bool volume_is_full(int fd)
{
	char path[PATH_BYTES];

	return is_on("disk.full", fd, path);
}

static void part_save(FILE *undos, int file, struct iovec part, off_t at)
{
	unsigned char *old = calloc(1, part.iov_len + 1);
	struct undo undo = { 0 };

	cell_assert(old && pread(file, old, part.iov_len, at) >= 0);
	for (size_t done = 0; done < part.iov_len; done += undo.len) {
		undo.at = at + (off_t)done;
		undo.len = SECTOR - (size_t)undo.at % SECTOR;
		if (undo.len > part.iov_len - done)
			undo.len = part.iov_len - done;
		memcpy(undo.bytes, old + done, undo.len);
		if (memcmp(undo.bytes, (const char *)part.iov_base + done, undo.len) != 0)
			cell_assert(fwrite(&undo, sizeof undo, 1, undos) == 1);
	}
	free(old);
}

static off_t parts_save(char path[PATH_BYTES], const struct iovec *parts, int n, off_t at)
{
	cell_cleanup(fd_close) int file = open(path, O_RDONLY | O_CLOEXEC);
	FILE *undos = fopen(suffix_add(path), "ae");
	off_t mark;

	cell_assert(file >= 0 && undos);
	mark = ftello(undos);
	for (int i = 0; i < n; at += (off_t)parts[i++].iov_len)
		part_save(undos, file, parts[i], at);
	cell_assert(fclose(undos) == 0);
	return mark;
}

off_t volume_write(int fd, const struct iovec *parts, int n, off_t at)
{
	char path[PATH_BYTES];
	struct stat status;
	off_t end = at;

	for (int i = 0; i < n; i++)
		end += (off_t)parts[i].iov_len;
	if (volume_is_full(fd) && fstat(fd, &status) == 0 && end > status.st_size) {
		errno = ENOSPC;
		return -1;
	}
	return is_on("disk.volatile", fd, path) ? parts_save(path, parts, n, at) : 0;
}

void volume_synced(int fd, off_t mark)
{
	char path[PATH_BYTES];

	if (is_on("disk.volatile", fd, path))
		(void)!truncate(suffix_add(path), mark);
}

/* Newest first, so that a sector ends up as it once was. */
static void file_undo(int file, int undos, off_t n)
{
	struct undo undo;

	while (n-- > 0) {
		if (chance_below(&coin, 100) >= percent_lost)
			continue;
		cell_assert(pread(undos, &undo, sizeof undo, n * (off_t)sizeof undo) ==
			    sizeof undo);
		cell_assert(lseek(file, undo.at, SEEK_SET) == undo.at);
		cell_assert(fd_write_all(file, undo.bytes, undo.len) == 0);
		n_lost++;
	}
}

static int on_file(const char *path, const struct stat *status, int type)
{
	cell_cleanup(fd_close) int file = -1, undos = -1;
	const char *suffix = strrchr(path, '.');
	char name[PATH_BYTES];

	if (type != FTW_F || !suffix || strcmp(suffix, SUFFIX) != 0)
		return 0;
	(void)snprintf(name, sizeof name, "%.*s", (int)(suffix - path), path);
	file = open(name, O_WRONLY | O_CLOEXEC);
	undos = open(path, O_RDONLY | O_CLOEXEC);
	if (file >= 0)
		file_undo(file, undos, status->st_size / (off_t)sizeof(struct undo));
	return unlink(path);
}

unsigned volume_lose_power(unsigned seed)
{
	static const unsigned percents[] = { 10, 50, 100 };

	coin = seed;
	percent_lost = percents[chance_below(&coin, 3)];
	n_lost = 0;
	cell_assert(ftw(root, on_file, 8) == 0);
	return n_lost;
}
