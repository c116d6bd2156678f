#include "blobs.h"

#include "../files/answer.h"
#include "blob_web.cell.h"

#include <cell/cell.h>
#include <cell/internal/http/exchange.h>
#include <stdio.h>
#include <strings.h>

/* Refuse a request that we would otherwise store in a way that its client does not mean. */
static int request_check(struct cell_call *call, const struct exchange *exchange,
			 const char *type)
{
	static const char *const unsupported[] = { "content-range", "if-match",
						   "if-none-match", "if-unmodified-since" };
	static const char form[] = "multipart/form-data";

	for (size_t i = 0; i < sizeof unsupported / sizeof *unsupported; i++)
		if (exchange_header(exchange, unsupported[i]))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "an upload cannot have the header %s",
					   unsupported[i]);
	if (strncasecmp(type, form, strlen(form)) == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the body must be the file itself, and not a form");
	return 0;
}

/* Returns only the errors of the body. Those of the stream come with its end. */
static int body_send(struct cell_call *call, struct exchange *exchange,
		     struct blob_web_write_stream *stream)
{
	struct blob_upload_part part = { 0 };

	do {
		int r = exchange_read(call, exchange, &part.data, &part.n_data);

		if (r < 0)
			return r;
		part.is_last = !part.n_data;
	} while (blob_web_write_send(stream, &part) == 0 && !part.is_last);
	return 0;
}

static int created_reply(struct cell_call *call, struct exchange *exchange,
			 const struct blob_object *object)
{
	char etag[80], json[128];

	(void)snprintf(etag, sizeof etag, "\"%.64s\"", object->sha256);
	(void)snprintf(json, sizeof json, "{\"size\":%" PRIu64 ",\"sha256\":%s}",
		       object->size_bytes, etag);
	exchange_add_header(exchange, "etag", etag);
	return exchange_reply(call, exchange, 201, "application/json", json, strlen(json));
}

int blobs_upload(struct cell_call *call, struct exchange *exchange, const char *url)
{
	struct blob_upload_part first = {
		.url = url,
		.type = exchange_header(exchange, "content-type")
				?: answer_type(exchange->path),
	};
	struct blob_web_write_stream stream;
	const struct blob_object *object;
	int r = request_check(call, exchange, first.type);

	if (r < 0)
		return r;
	if (exchange->body_len != EXCHANGE_UNKNOWN)
		first.size_bytes = exchange->body_len;
	/* The stream ends with CALL, unless we need its error. */
	stream = blob_web_write_open(call);
	if (blob_web_write_send(&stream, &first) < 0 || !blob_web_write_recv(&stream))
		return blob_web_write_close(&stream);
	r = body_send(call, exchange, &stream);
	if (r < 0)
		return r;
	object = blob_web_write_recv(&stream);
	if (!object)
		return blob_web_write_close(&stream);
	return created_reply(call, exchange, object);
}
