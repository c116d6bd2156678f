/* A content is written as incoming/ID, and gets its place when it is whole and durable. */
#include "disk.h"

#include <cell/internal/array.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/offload.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>

/* A writer waits for the disk when it is this far ahead. So the last sync is short. */
#define DIRTY_BYTES ((off_t)8 << 20)

static char *incoming_path(const struct blob *blob, const char *id, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/incoming/%s", blob->state, id);
	return path;
}

int disk_drop_unfinished(const struct blob *blob, struct cell_call *call)
{
	char path[PATH_MAX];

	return path_remove(incoming_path(blob, "", path), cell_error_slot(call));
}

int disk_explain(const struct blob *blob, int r, struct cell_error *err)
{
	if (r == -ENOSPC || r == -EDQUOT)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the disk of %s is full (objects leave %d MiB free); make room, or "
			"delete objects and run `cell blob collect`",
			blob->node, SPARE_MIB);
	if (r < 0 && r > CELL_CANCELLED)
		return path_fail(err, r, "change the objects in", blob->state);
	return r;
}

int disk_check_room(const struct blob *blob, uint64_t size_bytes, struct cell_error *err)
{
	struct statvfs disk;

	/* Some file systems do not know their size. */
	if (statvfs(blob->state, &disk) < 0 || !disk.f_blocks ||
	    (uint64_t)disk.f_bavail * disk.f_frsize >=
		    size_bytes + ((uint64_t)SPARE_MIB << 20))
		return 0;
	return disk_explain(blob, -ENOSPC, err);
}

int disk_create(struct disk_writer *writer, struct blob *blob, struct cell_call *call,
		const char *id)
{
	char path[PATH_MAX];
	int r;

	*writer = (struct disk_writer){ .blob = blob, .fd = -1 };
	if (!id_is_valid(id))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no id of a content");
	memcpy(writer->id, id, sizeof writer->id);
	r = folder_create_above(incoming_path(blob, id, path), 0700);
	if (r < 0)
		return disk_explain(blob, r, cell_error_slot(call));
	writer->fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (writer->fd < 0)
		return disk_explain(blob, -errno, cell_error_slot(call));
	return 0;
}

/* Room for LEN more bytes of the trailer, or NULL. */
static uint8_t *trailer_extend(struct disk_writer *writer, size_t len)
{
	if (!array_reserve(writer->trailer, writer->trailer_room, writer->trailer_len + len))
		return NULL;
	writer->trailer_len += len;
	return writer->trailer + writer->trailer_len - len;
}

/* The wait takes a write error, so fsync() would not report it again. */
static int write_behind(int fd, off_t end)
{
	if (end % DIRTY_BYTES != 0 ||
	    sync_file_range(fd, 0, end,
			    SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0)
		return 0;
	return errno == ENOSYS ? 0 : -errno;
}

static int block_write(void *userdata)
{
	struct disk_writer *writer = userdata;
	const struct cell_bytes block = writer->block;
	uint8_t *checksum = trailer_extend(writer, CHECKSUM_BYTES);
	int err;

	if (!checksum)
		return -ENOMEM;
	cell_store_u64(checksum,
		       layout_checksum(writer->id, writer->size_bytes / BLOCK_BYTES, block));
	writer->size_bytes += block.len;
	err = fd_write_all(writer->fd, block.at, block.len);
	if (err)
		return err;
	return write_behind(writer->fd, (off_t)writer->size_bytes);
}

int disk_write(struct disk_writer *writer, struct cell_call *call, struct cell_bytes block)
{
	int err = disk_check_room(writer->blob, block.len, cell_error_slot(call));

	if (err)
		return err;
	writer->block = block;
	return disk_explain(writer->blob, cell_offload(call, block_write, writer),
			    cell_error_slot(call));
}

/* Rename FROM to contents/XX/ID. Another thread may just have made the folders, so all are
 * synced. */
static int file_place(const char *from, char *to)
{
	int r = folder_create_above(to, 0700);

	if (r == 0 && rename(from, to) < 0)
		return -errno;
	for (int level = 0; r == 0 && level < 3; level++) {
		*strrchr(to, '/') = '\0';
		r = folder_flush(to);
	}
	return r;
}

static int file_commit(void *userdata)
{
	struct disk_writer *writer = userdata;
	char from[PATH_MAX], to[PATH_MAX];
	int r;

	if (fsync(writer->fd) < 0)
		return -errno;
	r = file_place(incoming_path(writer->blob, writer->id, from),
		       disk_path(writer->blob, writer->id, "", to));
	if (r < 0)
		return r;
	fd_close(&writer->fd);
	(void)unlink(disk_path(writer->blob, writer->id, DAMAGED_SUFFIX, to));
	return 0;
}

static int file_finish(void *userdata)
{
	struct disk_writer *writer = userdata;
	uint8_t *footer = trailer_extend(writer, FOOTER_BYTES);

	if (!footer)
		return -ENOMEM;
	footer_encode(footer, writer->size_bytes);
	return fd_write_all(writer->fd, writer->trailer, writer->trailer_len)
		       ?: file_commit(writer);
}

int disk_finish(struct disk_writer *writer, struct cell_call *call)
{
	return disk_explain(writer->blob, cell_offload(call, file_finish, writer),
			    cell_error_slot(call));
}

static int raw_write(void *userdata)
{
	const struct disk_writer *writer = userdata;

	return fd_write_all(writer->fd, writer->block.at, writer->block.len);
}

int disk_write_raw(struct disk_writer *writer, struct cell_call *call,
		   struct cell_bytes bytes)
{
	int err = disk_check_room(writer->blob, bytes.len, cell_error_slot(call));

	if (err)
		return err;
	writer->block = bytes;
	return disk_explain(writer->blob, cell_offload(call, raw_write, writer),
			    cell_error_slot(call));
}

int disk_finish_raw(struct disk_writer *writer, struct cell_call *call)
{
	int err = disk_verify_fd(call, writer->id, writer->fd);

	if (err == CELL_DATA_LOSS)
		return cell_refuse(call, err, "the saved file is damaged");
	if (err)
		return err;
	return disk_explain(writer->blob, cell_offload(call, file_commit, writer),
			    cell_error_slot(call));
}

void disk_close(struct disk_writer *writer)
{
	char path[PATH_MAX];

	if (!writer->blob)
		return;
	if (writer->fd >= 0)
		(void)unlink(incoming_path(writer->blob, writer->id, path));
	fd_close(&writer->fd);
	free(writer->trailer);
}
