/* Sends an object's bytes to the cell, and then names them in the call's transaction. */
#include "target.h"

#include <cell/origin.h>
#include <stdio.h>
#include <sys/param.h>

#define PART_BYTES ((size_t)128 << 10)

struct cell_blob_writer {
	struct target target;
	struct blob_put_stream put; /* no stream: it has ended */
	struct cell_error error;
	uint64_t size_bytes, max_bytes;
	/* A transaction that runs again rewinds the call. So the cell's reply is copied. */
	char id[33], sha256[65], type[OBJECT_TYPE_MAX + 1];
	cell_time stored;
};

/* End the stream. Without a last part, the cell drops the bytes. */
static int writer_end(struct cell_blob_writer *writer)
{
	struct blob_object object;
	int err = blob_put_close(&writer->put, &object);

	writer->put.stream = NULL;
	if (err)
		return cell_fail(&writer->error, err, "%s",
				 cell_error(writer->target.call)->text);
	if (object.content)
		(void)snprintf(writer->id, sizeof writer->id, "%s", object.content->id);
	(void)snprintf(writer->sha256, sizeof writer->sha256, "%s", object.sha256);
	(void)snprintf(writer->type, sizeof writer->type, "%s", object.type);
	writer->stored = object.stored_us;
	return 0;
}

static int refuse_ended(const struct cell_blob_writer *writer)
{
	struct cell_call *call = writer->target.call;

	if (writer->error.code)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, writer->error.code, "%s",
				      writer->error.text);
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			      "the object is finished already");
}

static int part_send(struct cell_blob_writer *writer, const struct blob_part *part)
{
	if (!writer->put.stream)
		return refuse_ended(writer);
	if (blob_put_send(&writer->put, part) < 0 || part->is_last)
		return writer_end(writer);
	return 0;
}

int cell_blob_create(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name, const char *type, struct cell_blob_writer **ret_writer)
{
	struct cell_blob_writer *writer =
		cell_arena_calloc(cell_arena(call), 1, sizeof *writer);
	struct blob_upload upload = { .type = type, .is_unnamed = !bucket->of };
	struct cell_error why;
	struct blob_key key;
	int err;

	if (!writer)
		return cell_refuse(call, -ENOMEM, "no memory to write an object");
	if (type && *type && cell_blob_type_check(type, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	err = cell_blob_target(call, bucket, name, &writer->target);
	if (err)
		return err;
	if (cell_blob_owner_check(bucket->subject, name, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	writer->max_bytes = bucket->max_bytes ?: UINT64_MAX;
	writer->put = blob_put_open(writer->target.call);
	key = writer->target.key;
	if (upload.is_unnamed)
		key.bucket = writer->target.rows.bucket;
	upload.key = &key;
	err = part_send(writer, &(struct blob_part){ .upload = &upload });
	if (!err)
		*ret_writer = writer;
	return err;
}

void cell_blob_cancel(struct cell_blob_writer *writer)
{
	struct cell_error *slot = cell_error_slot(writer->target.call);
	const struct cell_error before = *slot;

	if (writer->put.stream)
		(void)writer_end(writer);
	*slot = before;
}

int cell_blob_write(struct cell_blob_writer *writer, const void *bytes, size_t len)
{
	if (!writer->put.stream)
		return refuse_ended(writer);
	if (len > writer->max_bytes - writer->size_bytes) {
		cell_blob_cancel(writer);
		(void)cell_fail(&writer->error, CELL_OUT_OF_RANGE, TOO_LARGE_TEXT,
				writer->target.key.bucket, writer->max_bytes);
		return cell_refuse(writer->target.call, CELL_OUT_OF_RANGE, "%s",
				   writer->error.text);
	}
	writer->size_bytes += len;
	for (size_t at = 0; at < len; at += PART_BYTES) {
		const struct blob_part part = { .data = (const uint8_t *)bytes + at,
						.n_data = MIN(len - at, PART_BYTES) };
		int err = part_send(writer, &part);

		if (err)
			return err;
	}
	return 0;
}

int cell_blob_finish(struct cell_blob_writer *writer, const char *sha256,
		     struct cell_blob *ret_object)
{
	const struct target *target = &writer->target;
	const struct blob_content content = { .id = writer->id };
	struct blob_object object = { .name = target->key.name,
				      .size_bytes = writer->size_bytes,
				      .sha256 = writer->sha256,
				      .type = writer->type,
				      .content = &content };
	int err = 0;

	if (!writer->stored)
		err = part_send(writer,
				&(struct blob_part){ .is_last = true, .sha256 = sha256 });
	if (err)
		return err;
	object.stored_us = writer->stored;
	if (target->rows.table)
		err = cell_blob_rows_bind(target->call, &target->rows, &target->key, &object);
	if (!err && ret_object)
		*ret_object = object_export(&object);
	return err;
}

int cell_blob_put(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, const void *bytes, size_t len, const char *type)
{
	struct cell_blob_writer *writer = NULL;
	int err = cell_blob_create(call, bucket, name, type, &writer);

	if (err)
		return err;
	return cell_blob_write(writer, bytes, len) ?: cell_blob_finish(writer, NULL, NULL);
}
