#include "request.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#define TRIES          5
#define PAUSE_FIRST_MS 200
#define PAUSE_MAX_MS   2000
#define PIECE_BYTES    ((size_t)64 << 10)
/* A request gets this time, and more for its body. A download then goes on with a new one. */
#define REQUEST_MS           60000
#define SLOWEST_BYTES_PER_MS 32
/* A server may need minutes to join the parts of an upload. */
#define POST_MS (15 * 60000)

static int sign(struct cell_call *call, const struct s3 *s3, const struct s3_request *request,
		struct egress_request *ret)
{
	if (s3_sign(ret, s3, request, (int64_t)(clock_ms(CLOCK_REALTIME) / 1000),
		    cell_arena(call)))
		return 0;
	return no_memory(cell_error_slot(call), "a request to S3");
}

/* Callers must not take an error of egress for one about their object. */
static int egress_fail(struct cell_call *call, int err)
{
	const struct cell_error why = *cell_error(call);

	if (cell_call_is_cancelled(call))
		return err;
	if (err == CELL_NOT_FOUND)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"S3 needs the cell egress; install the package cell-egress");
	if (err == CELL_PERMISSION_DENIED || err == CELL_FAILED_PRECONDITION)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "S3: %s", why.text);
	return cell_refuse(call, CELL_UNAVAILABLE, "S3: %s", why.text);
}

int s3_reply_lacks(struct cell_call *call, const struct s3 *s3, const char *what)
{
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s does not answer as S3 does: its reply has no valid %s",
			   s3->location.server, what);
}

/* Whether to try again after ERR, which is failure number N in a row. Pauses if so. */
static bool retry_wait(struct cell_call *call, int err, unsigned n)
{
	const uint64_t pause_ms = backoff_nth(n - 1, PAUSE_FIRST_MS, PAUSE_MAX_MS);

	if (err != CELL_UNAVAILABLE || n >= TRIES ||
	    cell_call_left_ns(call) / 1000000 < 2 * pause_ms)
		return false;
	if (cell_sleep_ms(call, backoff_jitter(pause_ms, randombytes_random())) < 0)
		return false;
	*cell_error_slot(call) = (struct cell_error){ 0 };
	return true;
}

/* If the file cannot be read, the body is too short, and egress breaks the request off. */
static int file_upload(struct cell_call *call, const struct egress_request *head, int file,
		       struct egress_reply *ret)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), PIECE_BYTES);
	struct egress_upload_stream stream;
	int err;

	if (!bytes)
		return no_memory(cell_error_slot(call), "an upload");
	stream = egress_upload_open(call);
	err = egress_upload_send(&stream, head);
	for (uint64_t at = 0; !err && at < head->upload_bytes; at += PIECE_BYTES) {
		const uint64_t left = head->upload_bytes - at;
		const size_t len = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES;

		if (pread(file, bytes, len, (off_t)at) != (ssize_t)len)
			break;
		err = egress_upload_send(&stream,
					 &(struct egress_request){ .hidden_body = bytes,
								   .n_hidden_body = len });
	}
	return egress_upload_close(&stream, ret);
}

static bool completes_upload(const struct s3_request *request)
{
	return request->text && strcmp(request->method, "POST") == 0;
}

static uint64_t limit_ms(const struct s3_request *request)
{
	if (completes_upload(request))
		return POST_MS;
	return REQUEST_MS + request->file_bytes / SLOWEST_BYTES_PER_MS;
}

static int send_once(struct cell_call *call, const struct s3 *s3,
		     const struct s3_request *request, const char *root,
		     struct s3_reply *reply)
{
	struct cell_call *timed = cell_within_ms(call, limit_ms(request));
	struct egress_reply *http = &reply->http;
	struct egress_request head;
	int err = sign(call, s3, request, &head);

	if (err)
		return err;
	if (request->file_bytes)
		err = file_upload(timed, &head, request->file, http);
	else
		err = egress_fetch(timed, &head, http);
	if (err)
		return egress_fail(call, err);
	if (http->status / 100 == 2 && !root)
		return 0;
	reply->xml = xml_parse((struct cell_bytes){ .len = http->n_body, .at = http->body },
			       cell_arena(call));
	if (http->status / 100 != 2 || *xml_text(reply->xml, "Code"))
		return s3_reply_fail(s3, http, reply->xml, cell_error_slot(call));
	/* The server sends its status first, and may break off while it joins the parts. */
	if (!reply->xml && completes_upload(request))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "S3 has sent no result at the end of an upload");
	if (!reply->xml || strcmp(reply->xml->name, root) != 0)
		return s3_reply_lacks(call, s3, root);
	return 0;
}

int s3_send(struct cell_call *call, const struct s3 *s3, const struct s3_request *request,
	    const char *root, struct s3_reply *reply)
{
	unsigned n_tries = 0;
	int err;

	do {
		*reply = (struct s3_reply){ .is_repeated = n_tries > 0 };
		err = send_once(call, s3, request, root, reply);
	} while (retry_wait(call, err, ++n_tries));
	return err;
}

/* ---- downloads ---- */

struct download {
	struct cell_call *call;
	const struct s3 *s3;
	const char *name;
	uint64_t at, end;
	s3_take_fn *take;
	void *userdata;
	int take_err;
};

static int error_receive(struct download *download, struct egress_download_cursor *cursor,
			 uint32_t status)
{
	struct strbuf body = strbuf_new(cell_arena(download->call));
	const struct xml_element *xml;
	const struct egress_reply *item;

	while (body.len < PIECE_BYTES && (item = egress_download_next(cursor)))
		strbuf_add(&body, (const char *)item->hidden_body, item->n_hidden_body);
	xml = xml_parse((struct cell_bytes){ .len = body.len, .at = (uint8_t *)body.text },
			body.arena);
	return s3_reply_fail(download->s3, &(struct egress_reply){ .status = status }, xml,
			     cell_error_slot(download->call));
}

/* Returns 0 at the end of the stream, also of a broken one. */
static int body_receive(struct download *download, struct egress_download_cursor *cursor)
{
	const struct egress_reply *item = egress_download_next(cursor);
	uint64_t offset, size;

	if (!item)
		return 0;
	if (item->status / 100 != 2)
		return error_receive(download, cursor, item->status);
	if (!s3_reply_range(item, &offset, &size) || offset != download->at)
		return s3_reply_lacks(download->call, download->s3, "range");
	if (size < download->end)
		return cell_refuse(download->call, CELL_DATA_LOSS,
				   "the object on S3 is too short");
	while (!download->take_err && (item = egress_download_next(cursor))) {
		if (item->n_hidden_body > download->end - download->at)
			return s3_reply_lacks(download->call, download->s3, "range");
		download->at += item->n_hidden_body;
		download->take_err =
			download->take(download->userdata,
				       (struct cell_bytes){ .len = item->n_hidden_body,
							    .at = item->hidden_body });
	}
	return download->take_err;
}

static int download_once(struct download *download)
{
	struct cell_call *call = download->call;
	char range[64];
	const struct s3_request request = { .method = "GET",
					    .name = download->name,
					    .range = range };
	struct egress_download_cursor cursor;
	struct egress_request head;
	struct cell_error why;
	int err, end_err;

	(void)snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, download->at,
		       download->end - 1);
	err = sign(call, download->s3, &request, &head);
	if (err)
		return err;
	head.hides_reply = true; /* a backup has the keys of its node */
	head.limit_bytes = UINT64_MAX;
	cursor = egress_download(cell_within_ms(call, REQUEST_MS), &head);
	err = body_receive(download, &cursor);
	why = *cell_error(call);
	end_err = egress_download_end(&cursor);
	if (err || download->at == download->end) {
		*cell_error_slot(call) = why;
		return err;
	}
	if (end_err)
		return egress_fail(call, end_err);
	return cell_refuse(call, CELL_UNAVAILABLE, "a reply of S3 has ended early");
}

int s3_read(struct cell_call *call, const struct s3 *s3, const char *name, uint64_t offset,
	    uint64_t length, s3_take_fn *take, void *userdata)
{
	struct download download = { .call = call,
				     .s3 = s3,
				     .name = name,
				     .at = offset,
				     .end = offset + length,
				     .take = take,
				     .userdata = userdata };
	unsigned n_failures = 0;
	int err;

	if (!length)
		return 0;
	do {
		const uint64_t before = download.at;

		err = download_once(&download);
		if (download.at > before)
			n_failures = 0;
	} while (!download.take_err && retry_wait(call, err, ++n_failures));
	return err;
}
