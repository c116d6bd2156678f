/* HTTP/2 on nghttp2, which checks the frames and headers, and limits floods of them. */
#include "inside.h"

#include <nghttp2/nghttp2.h>
#include <stdlib.h>

/* A client may send this much on a stream before the handler reads. */
#define STREAM_WINDOW (128u << 10)

static struct request *request_at(nghttp2_session *session, int32_t stream_id)
{
	return nghttp2_session_get_stream_user_data(session, stream_id);
}

/* R is the result of nghttp2. */
static void submitted(struct conn *conn, int r)
{
	conn->is_broken |= nghttp2_is_fatal(r);
	conn_touch(conn);
}

/* ---- requests ---- */

static int on_headers(nghttp2_session *session, const nghttp2_frame *frame, void *conn)
{
	struct request *request;

	if (frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		return 0;
	request = request_new(conn);
	if (!request)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	request->stream_id = frame->hd.stream_id;
	return nghttp2_session_set_stream_user_data(session, request->stream_id, request);
}

/* nghttp2 ends both strings with a NUL. */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame,
		     const uint8_t *name, size_t name_len, const uint8_t *value, size_t len,
		     uint8_t, void *)
{
	struct request *request = request_at(session, frame->hd.stream_id);

	if (!request)
		return 0;
	if (request->is_started) {
		if (buffer_len(&request->trailers) + name_len + len > HEAD_MAX)
			return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
		buffer_add(&request->trailers, name, name_len + 1);
		buffer_add(&request->trailers, value, len + 1);
		return 0;
	}
	request->is_too_large |= buffer_len(&request->head) + name_len + len > HEAD_MAX;
	if (!request->is_too_large) {
		buffer_add(&request->head, name, name_len + 1);
		buffer_add(&request->head, value, len + 1);
		request->n_head++;
	}
	return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *)
{
	struct request *request = request_at(session, frame->hd.stream_id);

	if (!request || (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
		return 0;
	request->is_complete = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
	cell_event_set(&request->can_read);
	/* If the reply ended first, curl 7.88 sees that only when more bytes come. */
	if (request->is_complete && request->is_ended)
		(void)nghttp2_submit_ping(session, 0, NULL);
	if (!request->is_started) {
		request->exchange.body_len = request->is_complete ? 0 : EXCHANGE_UNKNOWN;
		request_start(request);
	}
	return 0;
}

/* Only streams have limits, so that one whose handler does not read holds up no other. */
static int on_data(nghttp2_session *session, uint8_t, int32_t stream_id, const uint8_t *bytes,
		   size_t len, void *)
{
	struct request *request = request_at(session, stream_id);

	if (request)
		body_add(request, bytes, len);
	return request && request->has_task
		       ? nghttp2_session_consume_connection(session, len)
		       : nghttp2_session_consume(session, stream_id, len);
}

static int on_close(nghttp2_session *session, int32_t stream_id, uint32_t, void *)
{
	struct request *request = request_at(session, stream_id);

	if (request)
		request_detach(request);
	return 0;
}

static size_t take(struct conn *conn, const uint8_t *bytes, size_t len)
{
	if (nghttp2_session_mem_recv(conn->session, bytes, len) < 0)
		conn->is_broken = true;
	conn_touch(conn);
	return len;
}

static void consume(struct request *request, size_t len)
{
	submitted(request->conn, nghttp2_session_consume_stream(request->conn->session,
								request->stream_id, len));
}

/* ---- replies ---- */

static nghttp2_nv pair_of(const char *name, const char *value)
{
	return (nghttp2_nv){ (uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value,
			     strlen(name), strlen(value), NGHTTP2_NV_FLAG_NONE };
}

/* The fields, behind a free place for the status. NULL without memory. */
static nghttp2_nv *pairs_of(struct request *request)
{
	nghttp2_nv *pairs =
		cell_arena_alloc(&request->arena, (1 + request->n_fields) * sizeof *pairs);

	for (size_t i = 0; pairs && i < request->n_fields; i++)
		pairs[1 + i] = pair_of(request->fields[i].name, request->fields[i].value);
	return pairs;
}

static ssize_t on_room(nghttp2_session *session, int32_t stream_id, uint8_t *room,
		       size_t size, uint32_t *flags, nghttp2_data_source *source, void *)
{
	struct request *request = source->ptr;
	size_t len = buffer_len(&request->out) < size ? buffer_len(&request->out) : size;
	nghttp2_nv *pairs;

	if (request->out.failed)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	if (request->is_aborted || (!len && !request->is_ended))
		return NGHTTP2_ERR_DEFERRED;
	if (len)
		memcpy(room, buffer_front(&request->out), len);
	request->conn->has_writers |= buffer_len(&request->out) >= QUEUE_MAX;
	request->waited_s = 0;
	buffer_drop(&request->out, len);
	if (buffer_len(&request->out) || !request->is_ended)
		return (ssize_t)len;
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	if (request->n_fields) {
		*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
		pairs = pairs_of(request);
		if (!pairs ||
		    nghttp2_submit_trailer(session, stream_id, pairs + 1, request->n_fields))
			return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	}
	return (ssize_t)len;
}

static void begin(struct request *request, unsigned status, bool has_body)
{
	const nghttp2_data_provider body = { .source.ptr = request,
					     .read_callback = on_room };
	nghttp2_session *session = request->conn->session;
	nghttp2_nv *pairs = pairs_of(request);
	char digits[DECIMAL_SIZE];
	int r = NGHTTP2_ERR_NOMEM;

	if (pairs)
		pairs[0] = pair_of(":status", reply_decimal(digits, status));
	if (pairs && status == 100)
		r = nghttp2_submit_headers(session, 0, request->stream_id, NULL, pairs, 1,
					   NULL);
	else if (pairs)
		r = nghttp2_submit_response(session, request->stream_id, pairs,
					    1 + request->n_fields, has_body ? &body : NULL);
	submitted(request->conn, r);
}

static void resume(struct request *request)
{
	submitted(request->conn,
		  nghttp2_session_resume_data(request->conn->session, request->stream_id));
}

static void write_body(struct request *request, const void *bytes, size_t len)
{
	buffer_add(&request->out, bytes, len);
	resume(request);
}

/* After a whole reply, this only asks the client to send no more. */
static void abort_reply(struct request *request)
{
	bool is_whole = nghttp2_session_get_stream_local_close(request->conn->session,
							       request->stream_id) == 1;

	request->is_aborted = true;
	submitted(request->conn,
		  nghttp2_submit_rst_stream(request->conn->session, 0, request->stream_id,
					    is_whole ? NGHTTP2_NO_ERROR
						     : NGHTTP2_INTERNAL_ERROR));
}

/* Such as headers that are too long. The client must not wait for them. */
static int on_unsent(nghttp2_session *session, const nghttp2_frame *frame, int, void *)
{
	if (frame->hd.type != NGHTTP2_HEADERS || !request_at(session, frame->hd.stream_id))
		return 0;
	return nghttp2_submit_rst_stream(session, 0, frame->hd.stream_id,
					 NGHTTP2_INTERNAL_ERROR);
}

static void finish(struct request *request)
{
	if (!request->is_complete)
		consume(request, buffer_len(&request->in));
}

/* ---- the connection ---- */

static void fill(struct conn *conn)
{
	const uint8_t *bytes;
	ssize_t n = 0;

	while (buffer_len(&conn->out) < QUEUE_MAX &&
	       (n = nghttp2_session_mem_send(conn->session, &bytes)) > 0)
		buffer_add(&conn->out, bytes, (size_t)n);
	conn->is_broken |= n < 0;
	conn->is_closing |= !nghttp2_session_want_read(conn->session) &&
			    !nghttp2_session_want_write(conn->session);
}

static void dismiss(struct conn *conn, bool is_final)
{
	int32_t last = nghttp2_session_get_last_proc_stream_id(conn->session);

	if (!conn->is_dismissed)
		submitted(conn, is_final ? nghttp2_submit_goaway(conn->session, 0, last,
								 NGHTTP2_NO_ERROR, NULL, 0)
					 : nghttp2_submit_shutdown_notice(conn->session));
	conn->is_dismissed |= is_final;
}

static void close_session(struct conn *conn)
{
	nghttp2_session_del(conn->session);
}

static int session_new(nghttp2_session **ret_session, struct conn *conn, bool has_preface)
{
	nghttp2_session_callbacks *on = NULL;
	nghttp2_option *options = NULL;
	int r = nghttp2_session_callbacks_new(&on) ?: nghttp2_option_new(&options);

	if (r == 0) {
		nghttp2_session_callbacks_set_on_begin_headers_callback(on, on_headers);
		nghttp2_session_callbacks_set_on_header_callback(on, on_header);
		nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
		nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
		nghttp2_session_callbacks_set_on_stream_close_callback(on, on_close);
		nghttp2_session_callbacks_set_on_frame_not_send_callback(on, on_unsent);
		nghttp2_option_set_no_auto_window_update(options, true);
		nghttp2_option_set_no_recv_client_magic(options, has_preface);
		r = nghttp2_session_server_new2(ret_session, on, conn, options);
	}
	nghttp2_option_del(options);
	nghttp2_session_callbacks_del(on);
	return r;
}

void http2_open(struct conn *conn, bool has_preface)
{
	static const struct protocol protocol = {
		.take = take,
		.fill = fill,
		.dismiss = dismiss,
		.close = close_session,
		.begin = begin,
		.write = write_body,
		.end = resume,
		.abort = abort_reply,
		.consume = consume,
		.finish = finish,
	};
	static const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, STREAMS_MAX },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW },
	};
	nghttp2_session *session = NULL;
	int r = session_new(&session, conn, has_preface);

	conn->session = NULL;
	if (r == 0) {
		conn->protocol = &protocol;
		conn->session = session;
		conn->is_http2 = true;
		r = nghttp2_submit_settings(session, 0, settings, 2)
			    ?: nghttp2_session_set_local_window_size(session, 0, 0,
								     8 * STREAM_WINDOW);
	}
	conn->is_broken |= r < 0;
	conn_touch(conn);
}
