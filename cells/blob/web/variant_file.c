#include "variant_file.h"

#include "../disk.h"

#include <cell/extend.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <cell/offload.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define DAY_S       (24 * 60 * 60)
#define UNUSED_S    (30 * DAY_S)
#define PIECE_BYTES (32 << 10)
/* Raise it with each Revision of proto/image.proto. The sweep removes the older files. */
#define FILE_SUFFIX ".3"

bool variant_recipe_is_valid(const char *recipe)
{
	const size_t len = strspn(recipe, "abcdefghijklmnopqrstuvwxyz0123456789-.");
	const char *dot = strchr(recipe, '.');

	return !recipe[len] && len <= 100 && dot && dot > recipe && !strchr(dot + 1, '.');
}

const char *variant_path(const struct blob *blob, struct cell_call *call, const char *id,
			 const char *recipe)
{
	return cell_arena_printf(cell_arena(call), "%s/variants/%s/%s%s", blob->state, id,
				 recipe, *recipe ? FILE_SUFFIX : "");
}

static bool size_read(int fd, struct stat *status, uint64_t *ret_size_bytes)
{
	uint8_t footer[FOOTER_BYTES];

	return fd >= 0 && fstat(fd, status) == 0 &&
	       pread(fd, footer, FOOTER_BYTES, status->st_size - FOOTER_BYTES) ==
		       FOOTER_BYTES &&
	       footer_decode(footer, (uint64_t)status->st_size, ret_size_bytes);
}

bool variant_file_describe(struct cell_call *call, const char *path,
			   struct blob_object *object)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *sum = cell_arena_calloc(cell_arena(call), SHA256_LEN + 1, 1);
	struct stat status;
	uint64_t size_bytes;

	if (!sum || !size_read(fd, &status, &size_bytes) ||
	    pread(fd, sum, SHA256_LEN, (off_t)size_bytes - SHA256_LEN) < 0 ||
	    strspn(sum, "0123456789abcdef") != SHA256_LEN)
		return false;
	if (time(NULL) - status.st_mtime > DAY_S)
		(void)futimens(fd, NULL);
	object->sha256 = sum;
	object->size_bytes = size_bytes - SHA256_LEN;
	return true;
}

void variant_file_finish(struct strbuf *file, const char *id)
{
	const size_t size_bytes = file->len;
	uint8_t checksum[CHECKSUM_BYTES], footer[FOOTER_BYTES];

	for (uint64_t i = 0; !file->failed && i < layout_n_blocks(size_bytes); i++) {
		const struct cell_bytes block = { .at = (const uint8_t *)file->text +
							i * BLOCK_BYTES,
						  .len = layout_block_len(size_bytes, i) };

		cell_store_u64(checksum, layout_checksum(id, i, block));
		strbuf_add(file, (const char *)checksum, sizeof checksum);
	}
	footer_encode(footer, size_bytes);
	strbuf_add(file, (const char *)footer, sizeof footer);
}

struct put {
	char *path;
	struct cell_bytes bytes;
	int result;
};

static int put_run(void *userdata)
{
	struct put *put = userdata;

	put->result = folder_create_above(put->path, 0700);
	if (put->result == 0)
		put->result = path_put(put->path, put->bytes.at, put->bytes.len, 0600,
				       PUT_SYNC | PUT_ONLY_WRITER);
	return 0;
}

int variant_file_put(struct cell_call *call, const char *path, struct cell_bytes bytes)
{
	struct put put = { .path = cell_arena_strdup(cell_arena(call), path),
			   .bytes = bytes };
	int r;

	if (!put.path)
		return no_memory(cell_error_slot(call), "a path");
	r = cell_offload(call, put_run, &put);
	if (r < 0)
		return r;
	if (put.result < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "cannot write its file: %s",
				   strerror(-put.result));
	return 0;
}

int variant_file_open(struct blob *blob, struct cell_call *call,
		      const struct blob_local_file *file, int *ret_fd)
{
	struct blob_content content = { .id = file->content->id };
	const char *path = variant_path(blob, call, content.id, file->recipe);
	cell_cleanup(fd_close) int fd = -1;
	struct stat status;
	int r;

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	if (variant_recipe_is_valid(file->recipe))
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (!size_read(fd, &status, &content.size_bytes))
		return cell_refuse(call, CELL_UNAVAILABLE, "cannot read the variant's file");
	r = disk_check(blob, call, &content, fd, 0, content.size_bytes);
	if (r == CELL_DATA_LOSS) {
		cell_log(CELL_LOG_WARN, "variant", "variant_damaged", "file=%.8s recipe=%s",
			 content.id, file->recipe);
		(void)unlink(path);
		return cell_refuse(call, r,
				   "the variant was damaged; its next use makes it again");
	}
	if (r < 0)
		return r;
	*ret_fd = fd;
	fd = -1;
	return 0;
}

int variant_file_read(struct blob *blob, struct cell_call *call,
		      const struct blob_local_file *file, uint64_t offset, uint64_t length,
		      struct content_sink sink)
{
	cell_cleanup(fd_close) int fd = -1;
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), PIECE_BYTES);
	int r = variant_file_open(blob, call, file, &fd);

	if (r < 0)
		return r;
	if (!bytes)
		return no_memory(cell_error_slot(call), "a variant");
	for (const uint64_t end = offset + length; offset < end;) {
		const ssize_t n =
			pread(fd, bytes, MIN(end - offset, PIECE_BYTES), (off_t)offset);

		if (n <= 0)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "cannot read the variant's file");
		r = sink.take(sink.userdata,
			      (struct cell_bytes){ .at = bytes, .len = (size_t)n });
		if (r < 0)
			return r;
		offset += (uint64_t)n;
	}
	return 0;
}

void variant_files_remove(const struct blob *blob, struct cell_call *call, const char *id)
{
	const char *folder = variant_path(blob, call, id, "");

	if (folder && id_is_valid(id))
		(void)path_remove(folder, NULL);
}

static int unused_remove(void *, const char *path, const struct stat *status)
{
	/* A folder goes only if it is empty. */
	if (status && time(NULL) - status->st_mtime > UNUSED_S)
		(void)remove(path);
	return cell_offload_is_cancelled();
}

static int sweep_run(void *folder)
{
	return path_walk(folder, unused_remove, NULL);
}

void variant_files_sweep(struct cell_call *call, void *blob)
{
	const char *folder = variant_path(blob, call, "", "");

	if (!folder)
		return;
	cell_idle_begin(call);
	do {
		if (path_exists(folder))
			(void)cell_offload(call, sweep_run, (void *)folder);
	} while (cell_sleep_ms(call, DAY_S * 1000) == 0);
	cell_idle_end(call);
}
