#include "web.h"

#include "../client/rows.h"
#include "../disk.h"
#include "../object.h"
#include "address.h"
#include "permit.h"
#include "variant_file.h"

#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <cell/internal/lend.h>
#include <cell/internal/memory.h>
#include <string.h>

/* Each holds a block or two. With the uploads, they must not use up a connection's calls. */
#define READS_MAX 384
/* Blocks in the page cache are checked on the loop. */
#define CHECK_MAX_BYTES (4 << 20)
/* Up to this size, a copy in the reply is cheaper than a lent file. */
#define DATA_MAX_BYTES (16 << 10)

/* An object, or a variant of one. */
struct found {
	struct blob_permit permit;
	struct blob_object object; /* without its content, whose id is a secret */
	struct blob_local_file file;
};

static int find(struct blob *blob, struct cell_call *call, const char *url,
		struct found *found)
{
	int r = permit_for_download(blob, call, url, &found->permit, &found->object);

	if (r < 0)
		return r;
	found->file =
		(struct blob_local_file){ .content = found->object.content, .recipe = "" };
	if (*found->permit.recipe)
		r = variant_find(blob, call, &found->permit, &found->object,
				 &found->file.recipe);
	found->file.is_checked =
		*found->file.recipe || found->object.size_bytes <= BLOCK_BYTES;
	found->object.content = NULL;
	return r;
}

static bool is_from_door(struct cell_call *call)
{
	return facts_have_role(facts_of_caller(call), ROLE_FRONT_DOOR);
}

static bool data_read(struct blob *blob, struct cell_call *call,
		      const struct blob_local_file *file, uint8_t *data, size_t len)
{
	cell_cleanup(fd_close) int fd = -1;

	if (!*file->recipe)
		return file->content->size_bytes == len &&
		       disk_read(blob, call, file->content, 0, data) == 0;
	return variant_file_open(blob, call, file, &fd) == 0 &&
	       pread(fd, data, len, 0) == (ssize_t)len;
}

/* After a failure the caller uses Read, which tries other copies and reports the error. */
static void data_add(struct blob *blob, struct cell_call *call, const struct found *found,
		     struct blob_download *out)
{
	const uint64_t len = found->object.size_bytes;
	uint8_t *data;

	if (!len || len > DATA_MAX_BYTES)
		return;
	data = cell_arena_alloc(cell_arena(call), len);
	if (!data || !data_read(blob, call, &found->file, data, len))
		return;
	out->data = data;
	out->n_data = len;
}

static int web_open(struct cell_call *call, void *blob, const struct blob_open_request *in,
		    struct blob_download *out)
{
	struct found *found = cell_arena_alloc(cell_arena(call), sizeof *found);
	int r;

	if (!found)
		return no_memory(cell_error_slot(call), "a download");
	r = find(blob, call, in->url, found);
	if (r < 0)
		return r;
	out->object = &found->object;
	out->save_as = found->permit.save_as;
	if (in->with_data)
		data_add(blob, call, found, out);
	if (!out->n_data && is_from_door(call))
		out->file = &found->file;
	return 0;
}

static int borrower_check(struct cell_call *call, const struct blob_content *content)
{
	if (!is_from_door(call))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the front door may borrow files");
	if (!content || !id_is_valid(content->id))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no id of a content");
	return 0;
}

static int web_lend(struct cell_call *call, void *blob, const struct blob_local_file *in)
{
	cell_cleanup(fd_close) int fd = -1;
	int r = borrower_check(call, in->content);

	if (r < 0)
		return r;
	if (*in->recipe)
		return variant_file_open(blob, call, in, &fd) ?: file_lend(call, fd);
	fd = disk_open(blob, in->content);
	if (fd < 0)
		return cell_refuse(call, CELL_NOT_FOUND, "this node has no such file");
	if (in->is_checked)
		r = disk_check(blob, call, in->content, fd, 0, in->content->size_bytes);
	return r ?: file_lend(call, fd);
}

static int web_check(struct cell_call *call, void *blob, const struct blob_file_part *in)
{
	cell_cleanup(fd_close) int fd = -1;
	uint64_t length = in->length;
	int r = borrower_check(call, in->content);

	if (r < 0)
		return r;
	if (!length || length > CHECK_MAX_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a check covers 1 to %d bytes", CHECK_MAX_BYTES);
	r = range_fit(call, in->content->size_bytes, in->offset, &length);
	if (r < 0)
		return r;
	fd = disk_open(blob, in->content);
	if (fd < 0)
		return cell_refuse(call, CELL_NOT_FOUND, "this node has no such file");
	return disk_check(blob, call, in->content, fd, in->offset, length);
}

static int chunk_send(void *out, struct cell_bytes bytes)
{
	return blob_chunk_send(out,
			       &(struct blob_chunk){ .data = bytes.at, .n_data = bytes.len });
}

static int range_send(struct blob *blob, struct cell_call *call,
		      const struct blob_download_range *in, struct blob_chunk_sink *out)
{
	const struct content_sink sink = { .take = chunk_send, .userdata = out };
	uint64_t length = in->length;
	struct found found;
	int r = find(blob, call, in->url, &found);

	if (r < 0)
		return r;
	if (*in->sha256 && strcmp(in->sha256, found.object.sha256) != 0)
		return cell_refuse(call, CELL_ABORTED, "the object was replaced");
	r = range_fit(call, found.object.size_bytes, in->offset, &length);
	if (r < 0)
		return r;
	r = blob_chunk_send(out, &(struct blob_chunk){ .object = &found.object });
	if (r < 0)
		return r;
	if (*found.file.recipe)
		return variant_file_read(blob, call, &found.file, in->offset, length, sink);
	return content_read(blob, call, found.file.content, in->offset, length, sink);
}

static int web_read(struct cell_call *call, void *self, const struct blob_download_range *in,
		    struct blob_chunk_sink *out)
{
	struct blob *blob = self;
	int r;

	if (blob->web.n_reads == READS_MAX)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%d downloads are running, which is the limit", READS_MAX);
	blob->web.n_reads++;
	r = range_send(blob, call, in, out);
	blob->web.n_reads--;
	return r;
}

static int upload_admit(struct blob *blob, struct cell_call *call,
			const struct blob_upload_part *first, struct blob_permit *permit,
			struct upload **ret_upload)
{
	struct blob_object old;
	int r = permit_for_upload(blob, call, first->url, permit);

	if (r < 0)
		return r;
	if (first->size_bytes > permit->max_bytes)
		return cell_refuse(call, CELL_OUT_OF_RANGE, TOO_LARGE_TEXT,
				   permit->key->bucket, permit->max_bytes);
	if (!address_allows_type(permit->type, first->type))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the Content-Type must be %s",
				   permit->type);
	/* This spares the transfer. The commit checks again. */
	if (permit->only_new && object_find(blob, call, permit->key, &old) == 0)
		return cell_refuse(call, CELL_ALREADY_EXISTS, "the object exists already");
	return upload_open(blob, call,
			   &(struct blob_upload){ .key = permit->key,
						  .type = first->type,
						  .only_new = permit->only_new,
						  .max_bytes = permit->max_bytes },
			   ret_upload);
}

static int parts_write(struct cell_call *call, struct blob_upload_part_source *in,
		       struct upload *upload)
{
	const struct blob_upload_part *part;

	while ((part = blob_upload_part_recv(in))) {
		int r = upload_write(upload, (struct cell_bytes){ .at = part->data,
								  .len = part->n_data });

		if (r < 0 || part->is_last)
			return r;
	}
	return cell_refuse(call, CELL_CANCELLED, "the upload was cut off");
}

static int web_write(struct cell_call *call, void *blob, struct blob_upload_part_source *in,
		     struct blob_object_sink *out)
{
	const struct blob_upload_part *first = blob_upload_part_recv(in);
	cell_cleanup(upload_close) struct upload *upload = NULL;
	struct blob_object object = { 0 };
	struct blob_permit permit;
	int r;

	if (!first || first->n_data)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the first part must have the address, and no data");
	r = upload_admit(blob, call, first, &permit, &upload);
	if (r < 0)
		return r;
	r = blob_object_send(out, &object);
	if (r < 0)
		return r;
	r = parts_write(call, in, upload) ?: upload_finish(upload, permit.sha256, &object);
	if (r < 0)
		return r;
	object.content = NULL;
	return blob_object_send(out, &object);
}

int web_serve(struct blob *blob, struct cell_call *call)
{
	static const struct blob_web_handlers handlers = {
		.sign = permit_sign,
		.open = web_open,
		.read = web_read,
		.lend = web_lend,
		.check = web_check,
		.write = web_write,
	};
	int r;

	list_init(&blob->web.variants.conversions);
	r = cell_serve(call, &blob_web_service, &handlers, blob);
	if (r < 0)
		return r;
	return cell_spawn_task(call, variant_files_sweep, blob);
}
