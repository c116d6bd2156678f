#include "files.h"

#include <cell/internal/fd.h>
#include <cell/internal/inplace.h>
#include <cell/internal/memory.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cell/cell.h>

#define NAME_MAX_BYTES 24
/* So many free files are kept. */
#define FREE_MAX 3

static void freep(uint8_t **bytes)
{
	free(*bytes);
}

static void name_of(char *name, unsigned number)
{
	snprintf(name, NAME_MAX_BYTES, "log.%u", number);
}

int wal_files_failed(struct wal_files *files, int error, struct cell_error *err)
{
	bool is_full = error == -ENOSPC;

	return cell_fail(err, is_full ? CELL_RESOURCE_EXHAUSTED : error,
			 "writing the log in '%s': %s%s", files->dir, strerror(-error),
			 is_full ? "; make room on that disk" : "");
}

static int damaged(struct wal_files *files, unsigned name, size_t at, struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS, "'%s/log.%u' is damaged at byte %zu",
			 files->dir, name, at);
}

/* ---- The table of files ---- */

static int by_use(const void *one, const void *other)
{
	const struct wal_slot *a = one, *b = other;

	return a->head.file < b->head.file ? -1 : a->head.file > b->head.file;
}

static int slot_add(struct wal_files *files, const struct wal_slot *slot)
{
	struct wal_slot *grown =
		realloc(files->slots, (files->n_slots + 1) * sizeof *files->slots);

	if (!grown)
		return -ENOMEM;
	files->slots = grown;
	grown[files->n_slots++] = *slot;
	qsort(grown, files->n_slots, sizeof *grown, by_use);
	return 0;
}

/* Remove a free file. If that fails, the next start finds it again. */
static void slot_remove(struct wal_files *files, size_t i)
{
	struct wal_slot slot = files->slots[i];
	char name[NAME_MAX_BYTES];

	pthread_mutex_lock(&files->lock);
	files->n_slots--;
	memmove(files->slots + i, files->slots + i + 1, (files->n_slots - i) * sizeof slot);
	pthread_mutex_unlock(&files->lock);
	name_of(name, slot.name);
	fd_close(&slot.fd);
	(void)unlinkat(files->dir_fd, name, 0);
}

/* A copy of FILE's slot; its descriptor is -1 if there is none. */
static struct wal_slot slot_get(struct wal_files *files, uint64_t file)
{
	struct wal_slot slot = { .fd = -1 };

	pthread_mutex_lock(&files->lock);
	for (size_t i = files->n_slots; slot.fd < 0 && i-- > 0;)
		if (files->slots[i].head.file == file)
			slot = files->slots[i];
	pthread_mutex_unlock(&files->lock);
	return slot;
}

struct wal_head wal_files_newest(const struct wal_files *files)
{
	return files->n_slots ? files->slots[files->n_slots - 1].head
			      : (struct wal_head){ 0 };
}

uint64_t wal_files_bytes(struct wal_files *files)
{
	uint64_t bytes;

	pthread_mutex_lock(&files->lock);
	bytes = (uint64_t)files->n_slots * files->file_bytes;
	pthread_mutex_unlock(&files->lock);
	return bytes;
}

struct wal_head wal_files_head(struct wal_files *files, uint64_t file)
{
	return slot_get(files, file).head;
}

int wal_files_damaged(struct wal_files *files, uint64_t place, struct cell_error *err)
{
	struct wal_slot slot = slot_get(files, wal_place_file(place));

	if (slot.fd < 0)
		return cell_fail(err, CELL_DATA_LOSS, "a file is missing in '%s'",
				 files->dir);
	return damaged(files, slot.name, wal_place_at(place), err);
}

/* ---- One file ---- */

/* What lies beyond the end of the file reads as zeros. */
static int read_all(int fd, uint8_t *bytes, size_t len, size_t at)
{
	size_t done = 0;

	while (done < len && done % WAL_BLOCK == 0) {
		ssize_t n = pread(fd, bytes + done, len - done, (off_t)(at + done));

		if (n < 0 && errno != EINTR)
			return -errno;
		if (n == 0)
			break;
		done += n > 0 ? (size_t)n : 0;
	}
	memset(bytes + done, 0, len - done);
	return 0;
}

/*
 * Open NAME and read its first BLOCK. O_DIRECT makes a synced write cheaper. Some file
 * systems refuse it at once, and some only at the first read.
 */
static int file_open(struct wal_files *files, const char *name, uint8_t *block)
{
	int flags = O_RDWR | O_DSYNC | O_CLOEXEC;
	int r, fd = openat(files->dir_fd, name, flags | O_DIRECT);

	if (fd < 0 && errno != EINVAL)
		return -errno;
	r = fd < 0 ? -EINVAL : read_all(fd, block, WAL_BLOCK, 0);
	if (r == -EINVAL) {
		fd_close(&fd);
		fd = openat(files->dir_fd, name, flags);
		r = fd < 0 ? -errno : read_all(fd, block, WAL_BLOCK, 0);
	}
	if (r == 0)
		return fd;
	fd_close(&fd);
	return r;
}

static int file_fill(struct wal_files *files, const char *name, const uint8_t *zeros,
		     size_t len)
{
	int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC;
	cell_cleanup(fd_close) int fd = openat(files->dir_fd, name, flags, 0600);
	int r = fd < 0 ? -errno : 0;

	/* Only to fail early: the first write to such a block would change metadata. */
	if (r == 0 && fallocate(fd, 0, 0, (off_t)files->file_bytes) < 0 && errno == ENOSPC)
		r = -ENOSPC;
	for (size_t at = 0; r == 0 && at < files->file_bytes; at += len)
		r = fd_write_all_at(fd, zeros,
				    len < files->file_bytes - at ? len
								 : files->file_bytes - at,
				    at);
	if (r == 0 && (fsync(fd) < 0 || fsync(files->dir_fd) < 0))
		r = -errno;
	if (r == 0)
		(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	return r;
}

static unsigned name_free(const struct wal_files *files)
{
	unsigned name = 1;

	for (size_t i = 0; i < files->n_slots; i++)
		if (files->slots[i].name == name) {
			name++;
			i = (size_t)-1;
		}
	return name;
}

static int file_make(struct wal_files *files, struct wal_slot *ret_slot)
{
	size_t len = (size_t)256 * 1024;
	cell_cleanup(freep) uint8_t *zeros = aligned_alloc(WAL_BLOCK, len);
	struct wal_slot slot = { .name = name_free(files) };
	char name[NAME_MAX_BYTES];
	int r;

	if (!zeros)
		return -ENOMEM;
	memset(zeros, 0, len);
	name_of(name, slot.name);
	r = file_fill(files, name, zeros, len);
	if (r == 0)
		r = slot.fd = file_open(files, name, zeros);
	if (r < 0) {
		(void)unlinkat(files->dir_fd, name, 0);
		return r;
	}
	*ret_slot = slot;
	return 0;
}

/* ---- Opening ---- */

static int folder_open(struct wal_files *files, const char *dir, struct cell_error *err)
{
	files->dir = strdup(dir);
	if (!files->dir)
		return no_memory(err, "the log in '%s'", dir);
	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return cell_fail(err, -errno, "making '%s': %s", dir, strerror(errno));
	files->dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (files->dir_fd < 0)
		return cell_fail(err, -errno, "opening '%s': %s", dir, strerror(errno));
	if (flock(files->dir_fd, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno == EWOULDBLOCK)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "another process has the log in '%s' open", dir);
	return cell_fail(err, -errno, "locking '%s': %s", dir, strerror(errno));
}

static int slot_open(struct wal_files *files, unsigned number, uint8_t *block,
		     struct cell_error *err)
{
	struct wal_slot slot = { .name = number };
	enum wal_head_state state;
	char name[NAME_MAX_BYTES];
	int r;

	name_of(name, number);
	slot.fd = file_open(files, name, block);
	if (slot.fd < 0)
		return cell_fail(err, slot.fd, "opening '%s/%s': %s", files->dir, name,
				 strerror(-slot.fd));
	memcpy(&slot.head, block, sizeof slot.head);
	state = wal_head_check(&slot.head);
	if (state == WAL_HEAD_BAD)
		r = damaged(files, number, 0, err);
	else if (state == WAL_HEAD_NEWER)
		r = cell_fail(err, CELL_FAILED_PRECONDITION,
			      "'%s/%s' has format %u; this program reads formats up to %d",
			      files->dir, name, slot.head.version, WAL_VERSION);
	else
		r = slot_add(files, &slot);
	if (r < 0)
		fd_close(&slot.fd);
	return r;
}

static void dir_closep(DIR **dir)
{
	if (*dir)
		(void)closedir(*dir);
}

static int slot_renew(struct wal_files *files, unsigned number, uint8_t *,
		      struct cell_error *err)
{
	char name[NAME_MAX_BYTES];
	int r;

	name_of(name, number);
	r = inplace_file(files->dir_fd, name);
	return r < 0 ? cell_fail(err, r, "syncing '%s': %s", files->dir, strerror(-r)) : 0;
}

static int slots_visit(struct wal_files *files, typeof(slot_open) *visit,
		       struct cell_error *err)
{
	cell_cleanup(dir_closep) DIR *dir = opendir(files->dir);
	cell_cleanup(freep) uint8_t *block = aligned_alloc(WAL_BLOCK, WAL_BLOCK);
	int r = 0;

	if (!dir || !block)
		return cell_fail(err, -errno, "reading '%s': %s", files->dir,
				 strerror(errno));
	for (struct dirent *entry; r == 0 && (entry = readdir(dir));) {
		const char *dot = strchr(entry->d_name, '.');
		unsigned number = dot ? (unsigned)strtoul(dot + 1, NULL, 10) : 0;
		char name[NAME_MAX_BYTES];

		name_of(name, number);
		if (strcmp(name, entry->d_name) == 0)
			r = visit(files, number, block, err);
	}
	return r;
}

/* All files must be of the same log as the newest. */
static int slots_judge(struct wal_files *files, struct cell_error *err)
{
	struct wal_head newest = wal_files_newest(files);

	if (!newest.file)
		return 0;
	files->file_bytes = newest.file_bytes;
	files->store = newest.store;
	files->needed = newest.needed;
	for (size_t i = 0; i + 1 < files->n_slots; i++) {
		const struct wal_head *head = &files->slots[i].head;

		if (head->file &&
		    (head->store != newest.store || head->file_bytes != newest.file_bytes ||
		     head->file == files->slots[i + 1].head.file))
			return damaged(files, files->slots[i].name, 0, err);
	}
	return 0;
}

int wal_files_sync(struct wal_files *files)
{
	cell_cleanup(fd_close) int parent =
		openat(files->dir_fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (parent < 0 || fsync(parent) < 0)
		return -errno;
	while (files->n_slots && !files->slots[0].head.file)
		slot_remove(files, 0);
	return files->n_slots && fdatasync(files->slots[files->n_slots - 1].fd) < 0 ? -errno
										    : 0;
}

int wal_files_open(struct wal_files *files, const char *dir, size_t file_bytes,
		   struct cell_error *err)
{
	int r;

	file_bytes = file_bytes < WAL_FILE_BYTES_MIN   ? WAL_FILE_BYTES_MIN
		     : file_bytes > WAL_FILE_BYTES_MAX ? WAL_FILE_BYTES_MAX
						       : file_bytes;
	*files = (struct wal_files){ .dir_fd = -1,
				     .needed = 1,
				     .file_bytes = wal_block_of(file_bytes) };
	pthread_mutex_init(&files->lock, NULL);
	if (getrandom(&files->store, sizeof files->store, 0) != sizeof files->store)
		return cell_fail(err, -errno, "getrandom: %s", strerror(errno));
	r = folder_open(files, dir, err);
	if (r == 0 && inplace_folder(files->dir_fd))
		r = slots_visit(files, slot_renew, err);
	if (r == 0)
		r = slots_visit(files, slot_open, err);
	if (r == 0)
		r = slots_judge(files, err);
	return r;
}

void wal_files_close(struct wal_files *files)
{
	if (!files->dir)
		return;
	for (size_t i = 0; i < files->n_slots; i++)
		fd_close(&files->slots[i].fd);
	free(files->slots);
	free(files->dir);
	fd_close(&files->dir_fd);
	pthread_mutex_destroy(&files->lock);
	*files = (struct wal_files){ .dir_fd = -1 };
}

/* ---- Reading and writing ---- */

int wal_files_read(struct wal_files *files, void *bytes, size_t len, uint64_t place,
		   struct cell_error *err)
{
	struct wal_slot slot = slot_get(files, wal_place_file(place));
	int r = read_all(slot.fd, bytes, len, wal_place_at(place));

	if (r < 0)
		return cell_fail(err, r, "reading '%s/log.%u': %s", files->dir, slot.name,
				 strerror(-r));
	return 0;
}

static int write_all(int fd, struct iovec *parts, int n, size_t at)
{
	while (n > 0) {
		ssize_t written = pwritev(fd, parts, n, (off_t)at);

		if (written < 0 && errno == EINTR)
			continue;
		if (written <= 0)
			return written < 0 ? -errno : -ENOSPC;
		at += (size_t)written;
		for (; n > 0 && (size_t)written >= parts->iov_len; parts++, n--)
			written -= (ssize_t)parts->iov_len;
		if (n > 0) {
			parts->iov_base = (uint8_t *)parts->iov_base + written;
			parts->iov_len -= (size_t)written;
		}
	}
	return 0;
}

/* Give HEAD a free file, or a new one. */
static int begin(struct wal_files *files, const struct wal_head *head)
{
	struct wal_slot made = { 0 };
	int r = 0;

	if (!files->n_slots || files->slots[0].head.file >= files->needed) {
		r = file_make(files, &made);
		if (r < 0)
			return r;
	}
	pthread_mutex_lock(&files->lock);
	if (made.name)
		r = slot_add(files, &made);
	if (r == 0) {
		files->slots[0].head = *head;
		qsort(files->slots, files->n_slots, sizeof *files->slots, by_use);
	} else {
		fd_close(&made.fd);
	}
	pthread_mutex_unlock(&files->lock);
	return r;
}

void wal_files_release(struct wal_files *files, uint64_t needed)
{
	files->needed = needed;
	/* One at a time: the next write waits for this. */
	if (files->n_slots > FREE_MAX && files->slots[FREE_MAX].head.file < needed)
		slot_remove(files, 0);
}

int wal_files_write(struct wal_files *files, struct iovec *parts, int n, uint64_t place)
{
	uint64_t file = wal_place_file(place);
	int r = wal_files_newest(files).file < file ? begin(files, parts[0].iov_base) : 0;

	if (r == 0)
		r = write_all(slot_get(files, file).fd, parts, n, wal_place_at(place));
	return r == -EDQUOT || r == -EFBIG ? -ENOSPC : r;
}
