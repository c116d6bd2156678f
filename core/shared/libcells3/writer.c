/*
 * A small object is one PUT, and a larger one a multipart upload. A part waits in a file, so
 * that its hash can be signed and a failed request can be repeated.
 */
#include "request.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define ABORT_MS 10000

void s3_writer_open(struct s3_writer *writer, const struct s3 *s3, const char *name,
		    int spool)
{
	*writer = (struct s3_writer){ .s3 = s3, .name = name, .spool = spool };
	writer->parts.arena = &writer->arena;
	(void)crypto_hash_sha256_init(&writer->spooled_hash);
	md5_init(&writer->spooled_md5);
}

/* NUMBER is that of a part, or NULL for a whole object. */
static int spool_send(struct s3_writer *writer, struct cell_call *call, const char *number,
		      struct s3_reply *reply)
{
	char md5[S3_MD5_SIZE];
	struct s3_request request = {
		.method = "PUT",
		.name = writer->name,
		.query = { { "uploadId", writer->upload_id }, { "partNumber", number } },
		.file = writer->spool,
		.file_bytes = writer->spooled_bytes,
		.file_md5 = md5,
	};
	uint8_t hash[crypto_hash_sha256_BYTES];

	(void)crypto_hash_sha256_final(&writer->spooled_hash, hash);
	(void)sodium_bin2hex(request.file_hash, sizeof request.file_hash, hash, sizeof hash);
	(void)crypto_hash_sha256_init(&writer->spooled_hash);
	s3_md5_finish(&writer->spooled_md5, md5);
	writer->spooled_bytes = 0;
	return s3_send(call, writer->s3, &request, NULL, reply);
}

static int upload_begin(struct s3_writer *writer, struct cell_call *call)
{
	const struct s3_request request = { .method = "POST",
					    .name = writer->name,
					    .query = { { "uploads", "" } } };
	struct s3_reply reply;
	int err =
		s3_send(call, writer->s3, &request, "InitiateMultipartUploadResult", &reply);

	if (err)
		return err;
	if (!*xml_text(reply.xml, "UploadId"))
		return s3_reply_lacks(call, writer->s3, "UploadId");
	strbuf_put(
		&writer->parts,
		"<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
	writer->upload_id =
		cell_arena_strdup(&writer->arena, xml_text(reply.xml, "UploadId"));
	return writer->upload_id ? 0 : no_memory(cell_error_slot(call), "an upload");
}

static int upload_fail(struct cell_call *call, int err)
{
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_UNAVAILABLE, "S3 has dropped the upload");
	return err;
}

static int part_send(struct s3_writer *writer, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct s3_reply reply;
	char number[16];
	int err = writer->upload_id ? 0 : upload_begin(writer, call);

	if (err)
		return err;
	if (writer->n_parts == S3_PARTS_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "the object is too large for S3");
	(void)snprintf(number, sizeof number, "%u", ++writer->n_parts);
	err = spool_send(writer, call, number, &reply);
	if (err)
		return upload_fail(call, err);
	strbuf_put(&writer->parts, "<Part><PartNumber>%s</PartNumber><ETag>", number);
	xml_escape(&writer->parts, s3_header(&reply.http, "etag"));
	strbuf_put(&writer->parts, "</ETag></Part>");
	cell_rewind(call, mark);
	return 0;
}

static int spool_add(struct s3_writer *writer, struct cell_call *call, const uint8_t *bytes,
		     size_t len)
{
	int r = fd_write_all_at(writer->spool, bytes, len, writer->spooled_bytes);

	if (r < 0)
		return cell_refuse(call,
				   r == -ENOSPC || r == -EDQUOT ? CELL_RESOURCE_EXHAUSTED : r,
				   "cannot keep a part for S3 on the disk: %s", strerror(-r));
	(void)crypto_hash_sha256_update(&writer->spooled_hash, bytes, len);
	md5_update(&writer->spooled_md5, len, bytes);
	writer->spooled_bytes += len;
	writer->size_bytes += len;
	return 0;
}

int s3_writer_add(struct s3_writer *writer, struct cell_call *call, struct cell_bytes bytes)
{
	int err = 0;

	while (!err && bytes.len) {
		const uint64_t room = s3_part_bytes(writer->n_parts) - writer->spooled_bytes;
		const size_t len = room < bytes.len ? (size_t)room : bytes.len;

		if (room)
			err = spool_add(writer, call, bytes.at, len);
		else
			err = part_send(writer, call);
		bytes.at += len;
		bytes.len -= len;
	}
	return err;
}

static int upload_complete(struct s3_writer *writer, struct cell_call *call)
{
	struct s3_request request = { .method = "POST",
				      .name = writer->name,
				      .query = { { "uploadId", writer->upload_id } } };
	struct s3_reply reply;
	uint64_t size;
	int err;

	strbuf_put(&writer->parts, "</CompleteMultipartUpload>");
	request.text = strbuf_text(&writer->parts);
	if (!request.text)
		return no_memory(cell_error_slot(call), "the list of parts");
	err = s3_send(call, writer->s3, &request, "CompleteMultipartUploadResult", &reply);
	/* An earlier try has completed it, and its reply was lost. */
	if (err == CELL_NOT_FOUND && reply.is_repeated &&
	    s3_size(call, writer->s3, writer->name, &size) == 0 && size == writer->size_bytes)
		err = 0;
	if (err)
		return upload_fail(call, err);
	writer->upload_id = NULL;
	return 0;
}

int s3_writer_finish(struct s3_writer *writer, struct cell_call *call)
{
	struct s3_reply reply;

	if (!writer->upload_id)
		return spool_send(writer, call, NULL, &reply);
	return part_send(writer, call) ?: upload_complete(writer, call);
}

/* ---- unfinished uploads: their parts cost money until they are aborted ---- */

static int upload_abort(struct cell_call *call, const struct s3 *s3, const char *name,
			const char *id)
{
	const struct s3_request request = { .method = "DELETE",
					    .name = name,
					    .query = { { "uploadId", id } } };
	struct s3_reply reply;
	int err = s3_send(call, s3, &request, NULL, &reply);

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int writer_abort(struct cell_call *call, void *userdata)
{
	const struct s3_writer *writer = userdata;

	return upload_abort(cell_within_ms(call, ABORT_MS), writer->s3, writer->name,
			    writer->upload_id);
}

bool s3_writer_close(struct s3_writer *writer, struct cell_call *call)
{
	const struct cell_error before = *cell_error(call);
	const bool is_clean =
		!writer->upload_id || cell_call_apart(call, writer_abort, writer) == 0;

	*cell_error_slot(call) = before;
	cell_arena_deinit(&writer->arena);
	return is_clean;
}

/* 0 if the server does not say when it began. */
static int64_t upload_age_s(const struct xml_element *upload)
{
	int64_t began_s;
	int32_t nanos;

	if (!text_timestamp_read(&began_s, &nanos, xml_text(upload, "Initiated"),
				 TIME_STRICT) ||
	    began_s <= 0)
		return 0;
	return (int64_t)(clock_ms(CLOCK_REALTIME) / 1000) - began_s;
}

int s3_uploads_abort(struct cell_call *call, const struct s3 *s3, const char *prefix,
		     int64_t age_s)
{
	const char *full = s3_full_name(&s3->location, prefix, cell_arena(call));
	const struct s3_request request = {
		.method = "GET", .query = { { "uploads", "" }, { "prefix", full } }
	};
	struct s3_reply reply;
	int err;

	if (!full)
		return no_memory(cell_error_slot(call), "a name");
	err = s3_send(call, s3, &request, "ListMultipartUploadsResult", &reply);
	if (err)
		return err;
	for (const struct xml_element *upload = reply.xml->first; !err && upload;
	     upload = upload->next) {
		const char *rest = text_after(xml_text(upload, "Key"), full);
		const char *id = xml_text(upload, "UploadId");

		if (rest && *id && (!age_s || upload_age_s(upload) >= age_s))
			err = upload_abort(call, s3, rest - strlen(prefix), id);
	}
	return err;
}
