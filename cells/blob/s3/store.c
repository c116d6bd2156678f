#include "s3.h"

#include "../copies.h"
#include "../digest.h"
#include "../disk.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

/* It has the next part of each upload. The writer locks that file. */
#define PARTS_FOLDER "s3-parts"
/* It has an empty file for each lost content. */
#define LOST_FOLDER "s3-lost"
#define NAME_SIZE   (sizeof CONTENTS_PREFIX + ID_LEN)

static const char *name_of(const char *id, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, CONTENTS_PREFIX "%s", id);
	return name;
}

static char *path_of(const struct blob *blob, const char *folder, const char *id,
		     char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%s/%s", blob->state, folder, id);
	return path;
}

/* The health shows a failure of the server, until a check passes. Returns ERR. */
static int failure_note(struct blob *blob, struct cell_call *call, int err)
{
	if (err != CELL_FAILED_PRECONDITION && err != CELL_UNAVAILABLE &&
	    err != CELL_DEADLINE_EXCEEDED)
		return err;
	if (!blob->s3_trouble.code)
		cell_event_set(&blob->has_work);
	if (err == CELL_DEADLINE_EXCEEDED)
		return err;
	blob->s3_trouble = *cell_error(call);
	blob->n_s3_failures++;
	return err;
}

static int server_find(struct blob *blob, struct cell_call *call,
		       struct blob_s3_setting *ret_setting, struct s3 *ret)
{
	int err = s3_setting_read(blob, call, ret_setting);

	if (!err)
		err = s3_setting_open(call, ret_setting, ret);
	return failure_note(blob, call, err);
}

/* ---- writing ---- */

struct writer {
	struct blob *blob;
	struct blob_s3_setting setting;
	struct s3 s3;
	struct s3_writer object;
	char name[NAME_SIZE], path[PATH_MAX];
};

static int store_create(struct blob *blob, struct cell_call *call, const char *id,
			void **ret_writer)
{
	struct writer *writer = cell_arena_calloc(cell_arena(call), 1, sizeof *writer);
	int err, fd;

	if (!writer)
		return no_memory(cell_error_slot(call), "an upload");
	writer->blob = blob;
	err = server_find(blob, call, &writer->setting, &writer->s3);
	if (!err)
		err = disk_check_room(blob, BLOCK_BYTES, cell_error_slot(call));
	if (err)
		return err;
	(void)mkdir(path_of(blob, PARTS_FOLDER, "", writer->path), 0700);
	fd = open(path_of(blob, PARTS_FOLDER, id, writer->path),
		  O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return disk_explain(blob, -errno, cell_error_slot(call));
	(void)flock(fd, LOCK_EX | LOCK_NB);
	s3_writer_open(&writer->object, &writer->s3, name_of(id, writer->name), fd);
	*ret_writer = writer;
	return 0;
}

static int store_write(void *userdata, struct cell_call *call, struct cell_bytes block)
{
	struct writer *writer = userdata;

	return failure_note(writer->blob, call, s3_writer_add(&writer->object, call, block));
}

static int store_finish(void *userdata, struct cell_call *call, const struct blob_content *)
{
	struct writer *writer = userdata;
	struct blob_s3_setting now;
	int err = s3_writer_finish(&writer->object, call);

	if (!err)
		err = s3_setting_read(writer->blob, call, &now);
	if (err)
		return failure_note(writer->blob, call, err);
	if (now.off || strcmp(now.url, writer->setting.url) != 0)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the setting for S3 has changed during the put");
	return 0;
}

static void store_close(void *userdata, struct cell_call *call)
{
	struct writer *writer = userdata;

	if (s3_writer_close(&writer->object, call) || ftruncate(writer->object.spool, 0) < 0)
		(void)unlink(writer->path);
	(void)close(writer->object.spool);
}

static int upload_drop(const struct blob *blob, struct cell_call *call, const struct s3 *s3,
		       const char *id)
{
	char path[PATH_MAX], name[NAME_SIZE];
	cell_cleanup(fd_close) int fd =
		open(path_of(blob, PARTS_FOLDER, id, path), O_RDWR | O_CLOEXEC);

	if (fd < 0 || !id_is_valid(id) || flock(fd, LOCK_EX | LOCK_NB) < 0)
		return 0;
	if (s3_uploads_abort(call, s3, name_of(id, name), 0) < 0)
		return cell_error(call)->code;
	return path_remove(path, cell_error_slot(call));
}

int s3_drop_unfinished(const struct blob *blob, struct cell_call *call, const struct s3 *s3)
{
	char path[PATH_MAX];
	const char **ids;
	size_t n;
	int err = folder_list(path_of(blob, PARTS_FOLDER, "", path), "*", cell_arena(call),
			      &ids, &n, cell_error_slot(call));

	for (size_t i = 0; !err && i < n; i++)
		err = upload_drop(blob, call, s3, ids[i]);
	if (err)
		return err;
	/* A lost node has left these. */
	return s3_uploads_abort(call, s3, CONTENTS_PREFIX, S3_ABANDONED_S);
}

/* ---- reading ---- */

bool s3_is_lost(const struct blob *blob, const char *id)
{
	char path[PATH_MAX];

	return !id_is_valid(id) || path_exists(path_of(blob, LOST_FOLDER, id, path));
}

void s3_mark_lost(struct blob *blob, const char *id, bool is_lost)
{
	char path[PATH_MAX];

	if (!id_is_valid(id) || s3_is_lost(blob, id) == is_lost)
		return;
	if (is_lost)
		(void)path_write(path_of(blob, LOST_FOLDER, id, path), "", 0, NULL);
	else
		(void)unlink(path_of(blob, LOST_FOLDER, id, path));
	cell_event_set(&blob->has_work);
}

int s3_has(struct cell_call *call, const struct s3 *s3, const struct blob_content *content,
	   bool *ret_has)
{
	char name[NAME_SIZE];
	uint64_t size = 0;
	int err = CELL_NOT_FOUND;

	if (id_is_valid(content->id))
		err = s3_size(call, s3, name_of(content->id, name), &size);
	*ret_has = !err && size == content->size_bytes;
	return err == CELL_NOT_FOUND ? 0 : err;
}

struct reader {
	struct content_sink sink;
	int sink_err;
	const char *sha256; /* NULL for a range */
	struct sha256_ctx digest;
	uint64_t left_bytes;
};

/* The sink never gets the last bytes of a damaged content, so it cannot take that for whole.
 */
static int on_bytes(void *userdata, struct cell_bytes bytes)
{
	struct reader *reader = userdata;
	char sha256[SHA256_LEN + 1];

	reader->left_bytes -= bytes.len;
	if (reader->sha256)
		sha256_update(&reader->digest, bytes.len, bytes.at);
	if (reader->sha256 && !reader->left_bytes) {
		digest_finish(&reader->digest, sha256);
		if (strcmp(sha256, reader->sha256) != 0)
			return CELL_DATA_LOSS;
	}
	reader->sink_err = reader->sink.take(reader->sink.userdata, bytes);
	return reader->sink_err;
}

static int store_read(struct blob *blob, struct cell_call *call,
		      const struct blob_content *content, uint64_t offset, uint64_t length,
		      struct content_sink sink)
{
	struct reader reader = { .sink = sink, .left_bytes = length };
	struct blob_s3_setting setting;
	char name[NAME_SIZE];
	struct s3 s3;
	int err = server_find(blob, call, &setting, &s3);

	if (err)
		return err;
	if (length == content->size_bytes)
		reader.sha256 = content->sha256;
	sha256_init(&reader.digest);
	err = s3_read(call, &s3, name_of(content->id, name), offset, length, on_bytes,
		      &reader);
	if (reader.sink_err)
		return err;
	if (!err && reader.sha256)
		s3_mark_lost(blob, content->id, false);
	if (err != CELL_NOT_FOUND && err != CELL_DATA_LOSS)
		return failure_note(blob, call, err);
	s3_mark_lost(blob, content->id, true);
	return cell_refuse(call, CELL_DATA_LOSS, "the object's content is %s on S3",
			   err == CELL_NOT_FOUND ? "missing" : "damaged");
}

/* ---- removing ---- */

/* After CELL_UNAVAILABLE, the collector keeps the row and goes on with the next. */
static int store_remove(struct blob *blob, struct cell_call *call,
			const struct blob_content *content)
{
	struct blob_s3_setting setting;
	char name[NAME_SIZE];
	struct s3 s3;
	int err = server_find(blob, call, &setting, &s3);

	if (!err && setting.is_restored)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"after a restore, nothing is deleted on S3; see `cell blob s3`");
	/* The server may be down, or a peer may be restored or have another URL. */
	if (blob->s3_trouble.code)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", blob->s3_trouble.text);
	/* The servers may have variants of it. */
	if (!err)
		err = copies_remove(blob, call, content);
	if (err)
		return err;
	err = s3_remove(call, &s3, name_of(content->id, name));
	if (!err)
		s3_mark_lost(blob, content->id, false);
	return failure_note(blob, call, err);
}

const struct content_store s3_store = {
	.name = "s3",
	.create = store_create,
	.write = store_write,
	.finish = store_finish,
	.close = store_close,
	.read = store_read,
	.remove = store_remove,
};
