#include "disk.h"

#include "web/variant.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/offload.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

char *disk_path(const struct blob *blob, const char *id, const char *suffix,
		char path[PATH_MAX])
{
	path[0] = '\0';
	if (id_is_valid(id))
		(void)snprintf(path, PATH_MAX, "%s/contents/%.2s/%s%s", blob->state, id, id,
			       suffix);
	return path;
}

static int file_open(const struct blob *blob, const char *id, const char *suffix)
{
	char path[PATH_MAX];
	int fd = open(disk_path(blob, id, suffix, path), O_RDONLY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

bool disk_has(const struct blob *blob, const struct blob_content *content)
{
	char path[PATH_MAX];
	struct stat status;

	return stat(disk_path(blob, content->id, "", path), &status) == 0 &&
	       (uint64_t)status.st_size == layout_file_bytes(content->size_bytes);
}

struct search {
	const struct blob *blob;
	const struct blob_content_list *list;
	bool *has;
};

static int files_search(void *userdata)
{
	const struct search *it = userdata;

	for (size_t i = 0; i < it->list->n_contents; i++)
		it->has[i] = disk_has(it->blob, &it->list->contents[i]);
	return 0;
}

int disk_has_each(const struct blob *blob, struct cell_call *call,
		  const struct blob_content_list *list, struct blob_presence *ret_presence)
{
	bool *has = cell_arena_calloc(cell_arena(call), list->n_contents + 1, sizeof *has);
	struct search search = { .blob = blob, .list = list, .has = has };

	if (!has)
		return no_memory(cell_error_slot(call), "a list of contents");
	*ret_presence = (struct blob_presence){ .n_has = list->n_contents, .has = has };
	return cell_offload(call, files_search, &search);
}

int disk_open(const struct blob *blob, const struct blob_content *content)
{
	int fd = file_open(blob, content->id, "");

	if (fd >= 0 &&
	    (uint64_t)lseek(fd, 0, SEEK_END) != layout_file_bytes(content->size_bytes)) {
		fd_close(&fd);
		return -ENOENT;
	}
	return fd;
}

/* ---- reading ---- */

/* FD is the damaged file. A repair may have replaced it by now. */
static void damage_mark(struct blob *blob, const char *id, int fd)
{
	char path[PATH_MAX], damaged[PATH_MAX];
	struct stat ours, named;

	if (fstat(fd, &ours) < 0 || stat(disk_path(blob, id, "", path), &named) < 0 ||
	    ours.st_ino != named.st_ino)
		return;
	cell_log(CELL_LOG_WARN, "disk", "copy_damaged", "file=%.8s", id);
	(void)rename(path, disk_path(blob, id, DAMAGED_SUFFIX, damaged));
	blob->n_damaged++;
	blob->may_lack_copies = true;
	cell_event_set(&blob->has_work);
}

static int damage_fail(struct blob *blob, struct cell_call *call, const char *id, int fd)
{
	damage_mark(blob, id, fd);
	return cell_refuse(call, CELL_DATA_LOSS, "the copy on %s is damaged", blob->node);
}

static int open_fail(const struct blob *blob, struct cell_call *call, int r)
{
	if (r == -ENOENT)
		return cell_refuse(call, CELL_NOT_FOUND, "%s has no copy", blob->node);
	return path_fail(cell_error_slot(call), r, "read an object in", blob->state);
}

static bool read_at(int fd, void *bytes, size_t len, uint64_t offset, int flags)
{
	const struct iovec into = { .iov_base = bytes, .iov_len = len };

	return preadv2(fd, &into, 1, (off_t)offset, flags) == (ssize_t)len;
}

struct reading {
	int fd, flags;
	const struct blob_content *content;
	uint64_t number;
	uint8_t *buffer;
};

static int block_read(void *userdata)
{
	const struct reading *it = userdata;
	const uint64_t size_bytes = it->content->size_bytes;
	const struct cell_bytes block = { .at = it->buffer,
					  .len = layout_block_len(size_bytes, it->number) };
	uint8_t checksum[CHECKSUM_BYTES];

	if (!read_at(it->fd, it->buffer, block.len, it->number * BLOCK_BYTES, it->flags) ||
	    !read_at(it->fd, checksum, sizeof checksum,
		     size_bytes + it->number * CHECKSUM_BYTES, it->flags) ||
	    cell_load_u64(checksum) != layout_checksum(it->content->id, it->number, block))
		return CELL_DATA_LOSS;
	return 0;
}

static int block_get(struct blob *blob, struct cell_call *call, struct reading reading)
{
	int err;

	/* A block in the page cache needs no thread. */
	reading.flags = RWF_NOWAIT;
	if (block_read(&reading) == 0)
		return 0;
	reading.flags = 0;
	err = cell_offload(call, block_read, &reading);
	if (err == CELL_DATA_LOSS)
		return damage_fail(blob, call, reading.content->id, reading.fd);
	return err;
}

int disk_read(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	      uint64_t number, uint8_t *buffer)
{
	cell_cleanup(fd_close) int fd = file_open(blob, content->id, "");

	if (fd == -ENOENT)
		fd = file_open(blob, content->id, DAMAGED_SUFFIX);
	if (fd < 0)
		return open_fail(blob, call, fd);
	return block_get(blob, call,
			 (struct reading){ .fd = fd,
					   .content = content,
					   .number = number,
					   .buffer = buffer });
}

int disk_check(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	       int fd, uint64_t offset, uint64_t length)
{
	struct reading reading = { .fd = fd,
				   .content = content,
				   .number = offset / BLOCK_BYTES };
	int err = 0;

	reading.buffer = malloc(BLOCK_BYTES);
	if (!reading.buffer)
		return no_memory(cell_error_slot(call), "a block");
	for (; !err && reading.number < layout_n_blocks(offset + length); reading.number++)
		err = block_get(blob, call, reading);
	free(reading.buffer);
	return err;
}

/* ---- removing ---- */

static int file_remove(void *path)
{
	if (unlink(path) == 0)
		return folder_flush_above(path);
	return errno == ENOENT ? 0 : -errno;
}

/* See the rule `immutable` of cell-facts(5). */
static bool backup_runs(const struct blob *blob)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/contents", blob->state);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return errno != ENOENT;
	return flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK;
}

int disk_remove(struct blob *blob, struct cell_call *call, const char *id)
{
	char path[PATH_MAX];
	int r;

	if (backup_runs(blob))
		return cell_refuse(call, CELL_ABORTED,
				   "a backup of %s runs; try again when it has ended",
				   blob->node);
	variants_remove(blob, call, id);
	r = cell_offload(call, file_remove, disk_path(blob, id, "", path));
	if (r == 0)
		r = cell_offload(call, file_remove,
				 disk_path(blob, id, DAMAGED_SUFFIX, path));
	return disk_explain(blob, r, cell_error_slot(call));
}

/* ---- all files ---- */

int disk_walk(struct blob *blob, struct cell_call *call, disk_visit_fn *fn, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	for (unsigned folder = 0; !err && folder <= 0xff; folder++) {
		char path[PATH_MAX], pattern[16], id[ID_LEN + 1] = "";
		const char **files = NULL;
		size_t n = 0;

		(void)snprintf(path, sizeof path, "%s/contents/%02x", blob->state, folder);
		(void)snprintf(pattern, sizeof pattern, "%02x*", folder);
		err = folder_list(path, pattern, cell_arena(call), &files, &n,
				  cell_error_slot(call));
		for (size_t i = 0; !err && i < n; i++) {
			if (strncmp(files[i], id, ID_LEN) == 0)
				continue;
			(void)snprintf(id, sizeof id, "%s", files[i]);
			if (id_is_valid(id))
				err = fn(blob, call, id, userdata);
		}
		cell_rewind(call, mark);
	}
	return err;
}

static int blocks_read(void *userdata)
{
	struct reading it = *(struct reading *)userdata;
	struct blob_content content = *it.content;
	const off_t file_bytes = lseek(it.fd, 0, SEEK_END);
	uint8_t footer[FOOTER_BYTES];
	int r = 0;

	if (file_bytes < FOOTER_BYTES ||
	    !read_at(it.fd, footer, sizeof footer, (uint64_t)file_bytes - FOOTER_BYTES, 0) ||
	    !footer_decode(footer, (uint64_t)file_bytes, &content.size_bytes))
		return CELL_DATA_LOSS;
	it.content = &content;
	for (; r == 0 && it.number < layout_n_blocks(content.size_bytes); it.number++)
		r = cell_offload_is_cancelled() ? CELL_CANCELLED : block_read(&it);
	return r;
}

int disk_verify_fd(struct cell_call *call, const char *id, int fd)
{
	const struct blob_content content = { .id = id };
	struct reading reading = { .fd = fd, .content = &content };
	int err;

	reading.buffer = malloc(BLOCK_BYTES);
	if (!reading.buffer)
		return no_memory(cell_error_slot(call), "a block");
	err = cell_offload(call, blocks_read, &reading);
	free(reading.buffer);
	return err;
}

int disk_verify_one(struct blob *blob, struct cell_call *call, const char *id)
{
	cell_cleanup(fd_close) int fd = file_open(blob, id, "");
	int err;

	if (fd < 0)
		return open_fail(blob, call, fd);
	err = disk_verify_fd(call, id, fd);
	if (err == CELL_DATA_LOSS)
		return damage_fail(blob, call, id, fd);
	return err;
}

static int file_verify(struct blob *blob, struct cell_call *call, const char *id, void *)
{
	int err = disk_verify_one(blob, call, id);

	return err == CELL_NOT_FOUND || err == CELL_DATA_LOSS ? 0 : err;
}

int disk_verify(struct blob *blob, struct cell_call *call)
{
	return disk_walk(blob, call, file_verify, NULL);
}
