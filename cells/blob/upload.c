/* The path of a put: bytes to the store, a pending row, the second copy, the name. */
#include "digest.h"
#include "names.h"
#include "object.h"

#include <cell/internal/encode.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Each holds a descriptor, and about 1 MiB with its stream. */
#define UPLOADS_MAX 512

struct upload {
	struct blob *blob;
	struct cell_call *call;
	struct blob_upload request;
	const struct content_store *store;
	void *writer;
	struct blob_content content;
	char id[ID_LEN + 1], sha256[SHA256_LEN + 1];
	struct sha256_ctx digest;
	uint8_t *block;
	size_t block_len;
};

/* Check REQUEST, and fill in its type and its limit. */
static int request_complete(struct blob *blob, struct cell_call *call,
			    struct blob_upload *request)
{
	struct cell_error *why = cell_error_slot(call);
	struct blob_bucket bucket;
	int err;

	if (!*request->type)
		request->type = "application/octet-stream";
	if (!request->max_bytes)
		request->max_bytes = UINT64_MAX;
	err = cell_blob_key_check(request->key, why);
	if (!err)
		err = cell_blob_type_check(request->type, why);
	/* Each version of a program keeps to its own limit. */
	if (err || request->is_unnamed)
		return err;
	err = bucket_find(blob, call, request->key, &bucket);
	if (err)
		return err;
	if (bucket.max_bytes)
		request->max_bytes = MIN(request->max_bytes, bucket.max_bytes);
	return cell_blob_owner_check(bucket.subject, request->key->name, why);
}

static int upload_begin(struct upload *upload, const struct blob_upload *request)
{
	struct cell_call *call = upload->call;
	uint8_t random[ID_LEN / 2];
	int err = message_copy(cell_arena(call), &blob_upload_type, request, &upload->request,
			       cell_error_slot(call));

	if (err)
		return err;
	err = request_complete(upload->blob, call, &upload->request);
	if (err)
		return err;
	err = content_store_current(upload->blob, call, &upload->store);
	if (err)
		return err;
	upload->block = malloc(BLOCK_BYTES);
	if (!upload->block)
		return no_memory(cell_error_slot(call), "a block");
	randombytes_buf(random, sizeof random);
	(void)sodium_bin2hex(upload->id, sizeof upload->id, random, sizeof random);
	sha256_init(&upload->digest);
	upload->content = (struct blob_content){ .id = upload->id,
						 .sha256 = upload->sha256,
						 .store = upload->store->name };
	return upload->store->create(upload->blob, call, upload->id, &upload->writer);
}

int upload_open(struct blob *blob, struct cell_call *call, const struct blob_upload *request,
		struct upload **ret_upload)
{
	cell_cleanup(upload_close) struct upload *upload = NULL;
	int err;

	if (blob->n_uploads >= UPLOADS_MAX)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%d puts are running, which is the limit", UPLOADS_MAX);
	upload = cell_arena_alloc(cell_arena(call), sizeof *upload);
	if (!upload)
		return no_memory(cell_error_slot(call), "an object");
	*upload = (struct upload){ .blob = blob, .call = call };
	blob->n_uploads++;
	err = upload_begin(upload, request);
	if (!err)
		*ret_upload = cell_steal(&upload);
	return err;
}

void upload_close(struct upload **pointer)
{
	struct upload *upload = cell_steal(pointer);

	if (!upload)
		return;
	if (upload->writer)
		upload->store->close(upload->writer, upload->call);
	free(upload->block);
	upload->blob->n_uploads--;
}

static int block_flush(struct upload *upload)
{
	const struct cell_bytes block = { .at = upload->block, .len = upload->block_len };

	if (!block.len)
		return 0;
	upload->block_len = 0;
	sha256_update(&upload->digest, block.len, block.at);
	return upload->store->write(upload->writer, upload->call, block);
}

int upload_write(struct upload *upload, struct cell_bytes bytes)
{
	int err = 0;

	if (bytes.len > upload->request.max_bytes - upload->content.size_bytes)
		return cell_refuse(upload->call, CELL_OUT_OF_RANGE, TOO_LARGE_TEXT,
				   upload->request.key->bucket, upload->request.max_bytes);
	upload->content.size_bytes += bytes.len;
	for (size_t at = 0; !err && at < bytes.len;) {
		const size_t len = MIN(bytes.len - at, BLOCK_BYTES - upload->block_len);

		memcpy(upload->block + upload->block_len, bytes.at + at, len);
		upload->block_len += len;
		at += len;
		if (upload->block_len == BLOCK_BYTES)
			err = block_flush(upload);
	}
	return err;
}

static int row_change(struct upload *upload, enum blob_action action,
		      const struct blob_object *object)
{
	const struct blob_key *key = upload->request.key;
	const struct blob_name_request request = { .action = action,
						   .key = key,
						   .object = object };
	struct blob_name_reply reply;
	int err = names_ask(upload->blob, upload->call, &request, &reply);

	/* The program would write a row that nobody finds. */
	if (!err && upload->request.is_unnamed &&
	    strcmp(reply.bucket->name, key->bucket) != 0)
		return cell_refuse(upload->call, CELL_FAILED_PRECONDITION,
				   "a rename has replaced the bucket %s; restart %s",
				   key->bucket, key->program);
	return err;
}

int upload_finish(struct upload *upload, const char *sha256, struct blob_object *ret_object)
{
	const struct blob_object object = { .name = upload->request.key->name,
					    .size_bytes = upload->content.size_bytes,
					    .sha256 = upload->sha256,
					    .type = upload->request.type,
					    .stored_us = cell_time_now(),
					    .content = &upload->content };
	int err = block_flush(upload);

	if (err)
		return err;
	digest_finish(&upload->digest, upload->sha256);
	if (*sha256 && strcasecmp(sha256, upload->sha256) != 0)
		return cell_refuse(upload->call, CELL_INVALID_ARGUMENT,
				   "the object has the SHA-256 %s, not the expected one",
				   upload->sha256);
	/* The row comes first, so that no crash leaves a content without one. */
	err = row_change(upload, BLOB_ACTION_RESERVE, &object);
	if (err)
		return err;
	err = upload->store->finish(upload->writer, upload->call, &upload->content);
	if (!err && !upload->request.is_unnamed)
		err = row_change(upload,
				 upload->request.only_new ? BLOB_ACTION_CREATE
							  : BLOB_ACTION_BIND,
				 &object);
	if (err)
		return err;
	upload->blob->written_bytes += object.size_bytes;
	*ret_object = object;
	return 0;
}
