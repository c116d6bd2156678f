/*
 * HTTP/2 without TLS to the program, on nghttp2. A connection has one stream at a time. So a
 * slow client holds up no other, and closing the connection cancels the request.
 */
#include "codec.h"

#include <cell/cell.h>
#include <cell/internal/list.h>
#include <errno.h>
#include <inttypes.h>
#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* The socket sets the pace, so the window only has to keep it busy. */
#define WINDOW_BYTES (1 << 20)

struct http2 {
	struct codec codec;
	nghttp2_session *session;
	int32_t stream_id;
	unsigned status;        /* of the headers that are coming */
	struct buffer trailers; /* of the request */
	bool has_ended;         /* the request has no more than what is unsent */
	bool is_closed;         /* the stream */
	uint32_t reset_code;
};

static struct http2 *http2_of(struct codec *codec)
{
	return list_entry(codec, struct http2, codec);
}

static int library_fail(struct cell_error *err, ssize_t r)
{
	return cell_fail(err, -EPROTO, "its bytes are not valid HTTP/2: %s",
			 nghttp2_strerror((int)r));
}

static int frames_send(struct http2 *http2, struct cell_error *err)
{
	const uint8_t *bytes;
	ssize_t n;

	while ((n = nghttp2_session_mem_send(http2->session, &bytes)) > 0)
		buffer_add(http2->codec.out, bytes, (size_t)n);
	return n < 0 ? library_fail(err, n) : 0;
}

/* ---- the reply ---- */

/* nghttp2 checks both strings, and ends them with a NUL. */
static int on_header(nghttp2_session *, const nghttp2_frame *frame, const uint8_t *name_bytes,
		     size_t name_len, const uint8_t *value_bytes, size_t len, uint8_t,
		     void *userdata)
{
	const char *name = (const char *)name_bytes, *value = (const char *)value_bytes;
	struct http2 *http2 = userdata;
	struct codec_reply *reply = &http2->codec.reply;
	struct buffer *fields = reply->status ? &reply->trailers : &reply->headers;

	if (frame->hd.stream_id != http2->stream_id)
		return 0;
	if (buffer_len(fields) + name_len + len > CODEC_HEAD_MAX)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	if (strcmp(name, ":status") == 0) {
		http2->status = (unsigned)strtoul(value, NULL, 10);
		return 0;
	}
	if (!reply->status && strcmp(name, "content-length") == 0) {
		reply->has_length = true;
		reply->length = strtoull(value, NULL, 10);
	}
	port_header_add(fields, name, value);
	return 0;
}

static int on_frame(nghttp2_session *, const nghttp2_frame *frame, void *userdata)
{
	struct http2 *http2 = userdata;
	struct codec_reply *reply = &http2->codec.reply;

	if (frame->hd.stream_id != http2->stream_id ||
	    (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
		return 0;
	/* The client gets no interim reply. */
	if (!reply->status && http2->status < 200) {
		codec_reply_clear(reply);
		return 0;
	}
	reply->is_complete = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
	reply->status = http2->status;
	return 0;
}

static int on_data(nghttp2_session *, uint8_t, int32_t stream_id, const uint8_t *bytes,
		   size_t len, void *userdata)
{
	struct http2 *http2 = userdata;

	if (stream_id == http2->stream_id)
		buffer_add(&http2->codec.reply.body, bytes, len);
	return 0;
}

static int on_close(nghttp2_session *, int32_t stream_id, uint32_t code, void *userdata)
{
	struct http2 *http2 = userdata;

	if (stream_id == http2->stream_id) {
		http2->is_closed = true;
		http2->reset_code = code;
	}
	return 0;
}

static int take(struct codec *codec, struct cell_bytes bytes, struct cell_error *err)
{
	struct http2 *http2 = http2_of(codec);
	ssize_t r;

	if (!bytes.len)
		return cell_fail(err, -EPROTO, "it closed the connection");
	r = nghttp2_session_mem_recv(http2->session, bytes.at, bytes.len);
	if (r < 0)
		return library_fail(err, r);
	r = frames_send(http2, err);
	if (r < 0)
		return (int)r;
	if (codec->reply.is_complete) {
		codec->is_reusable = http2->is_closed &&
				     nghttp2_session_check_request_allowed(http2->session);
		return 0;
	}
	if (http2->is_closed)
		return cell_fail(err, -EPROTO, "the stream was reset with %s",
				 nghttp2_http2_strerror(http2->reset_code));
	if (!nghttp2_session_want_read(http2->session))
		return cell_fail(err, -EPROTO, "it does not speak HTTP/2");
	return 0;
}

/* ---- the request ---- */

static void pair_add(struct buffer *pairs, const char *name, const char *value)
{
	const nghttp2_nv pair = { .name = (uint8_t *)(uintptr_t)name,
				  .value = (uint8_t *)(uintptr_t)value,
				  .namelen = strlen(name),
				  .valuelen = strlen(value) };

	buffer_add(pairs, &pair, sizeof pair);
}

/* Returns how many PAIRS has then. */
static size_t pairs_add(struct buffer *pairs, struct cell_bytes fields)
{
	struct exchange_header field;

	while (port_header_next(&fields, &field))
		pair_add(pairs, field.name, field.value);
	return buffer_len(pairs) / sizeof(nghttp2_nv);
}

static ssize_t on_room(nghttp2_session *session, int32_t stream_id, uint8_t *room,
		       size_t size, uint32_t *flags, nghttp2_data_source *, void *userdata)
{
	struct http2 *http2 = userdata;
	struct buffer *unsent = &http2->codec.unsent;
	cell_cleanup(buffer_clear) struct buffer pairs = { 0 };
	const size_t len = MIN(buffer_len(unsent), size);
	size_t n;

	if (!len && !http2->has_ended)
		return NGHTTP2_ERR_DEFERRED;
	if (len)
		memcpy(room, buffer_front(unsent), len);
	buffer_drop(unsent, len);
	if (buffer_len(unsent) || !http2->has_ended)
		return (ssize_t)len;
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	n = pairs_add(&pairs, port_bytes_of(&http2->trailers));
	if (n)
		*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
	if (pairs.failed ||
	    (n && nghttp2_submit_trailer(session, stream_id, (void *)pairs.bytes, n) < 0))
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	return (ssize_t)len;
}

static int begin(struct codec *codec, const struct codec_head *head, struct cell_error *err)
{
	static const nghttp2_data_provider body = { .read_callback = on_room };
	cell_cleanup(buffer_clear) struct buffer pairs = { 0 };
	struct http2 *http2 = http2_of(codec);
	char length[24];
	size_t n;

	codec_reply_clear(&codec->reply);
	buffer_clear(&codec->unsent);
	buffer_clear(&http2->trailers);
	codec->is_reusable = http2->has_ended = http2->is_closed = false;
	http2->status = 0;
	if (head->wants_websocket)
		return cell_fail(err, -EPROTO, "a WebSocket needs `port = http`");
	pair_add(&pairs, ":method", head->method);
	pair_add(&pairs, ":scheme", "http");
	pair_add(&pairs, ":authority", head->host);
	pair_add(&pairs, ":path", head->target);
	if (head->has_length) {
		(void)snprintf(length, sizeof length, "%" PRIu64, head->length);
		pair_add(&pairs, "content-length", length);
	}
	n = pairs_add(&pairs, head->headers);
	if (pairs.failed)
		return cell_fail(err, -ENOMEM, "no memory for a request");
	http2->stream_id = nghttp2_submit_request(http2->session, NULL, (void *)pairs.bytes,
						  n, head->has_body ? &body : NULL, NULL);
	return http2->stream_id < 0 ? library_fail(err, http2->stream_id)
				    : frames_send(http2, err);
}

static int resume(struct http2 *http2, struct cell_error *err)
{
	if (http2->codec.unsent.failed || http2->trailers.failed)
		return cell_fail(err, -ENOMEM, "no memory for a request");
	/* This fails if the stream does not wait for us, and that does no harm. */
	(void)nghttp2_session_resume_data(http2->session, http2->stream_id);
	return frames_send(http2, err);
}

static int write_body(struct codec *codec, struct cell_bytes body, struct cell_error *err)
{
	buffer_add(&codec->unsent, body.at, body.len);
	return resume(http2_of(codec), err);
}

static int end(struct codec *codec, struct cell_bytes trailers, struct cell_error *err)
{
	struct http2 *http2 = http2_of(codec);

	http2->has_ended = true;
	buffer_add(&http2->trailers, trailers.at, trailers.len);
	return resume(http2, err);
}

/* ---- the connection ---- */

static int session_open(struct http2 *http2)
{
	static const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_ENABLE_PUSH, 0 },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES },
	};
	nghttp2_session_callbacks *on;
	int r = nghttp2_session_callbacks_new(&on);

	if (r < 0)
		return r;
	nghttp2_session_callbacks_set_on_header_callback(on, on_header);
	nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(on, on_close);
	r = nghttp2_session_client_new(&http2->session, on, http2);
	nghttp2_session_callbacks_del(on);
	if (r < 0)
		return r;
	return nghttp2_submit_settings(http2->session, 0, settings, 2)
		       ?: nghttp2_session_set_local_window_size(http2->session, 0, 0,
								WINDOW_BYTES);
}

static void http2_free(struct codec *codec)
{
	struct http2 *http2 = http2_of(codec);

	nghttp2_session_del(http2->session);
	codec_reply_clear(&codec->reply);
	buffer_clear(&codec->unsent);
	buffer_clear(&http2->trailers);
	free(http2);
}

static struct codec *http2_new(struct buffer *out)
{
	struct http2 *http2 = calloc(1, sizeof *http2);

	if (!http2)
		return NULL;
	http2->codec = (struct codec){ .ops = &codec_http2, .out = out };
	if (session_open(http2) == 0)
		return &http2->codec;
	http2_free(&http2->codec);
	return NULL;
}

const struct codec_ops codec_http2 = {
	.new = http2_new,
	.free = http2_free,
	.begin = begin,
	.write = write_body,
	.end = end,
	.take = take,
};
