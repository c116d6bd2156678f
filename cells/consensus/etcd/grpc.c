#include "grpc.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/memory.h>
#include <endian.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

/* In front of a message: whether it is compressed, and its length. */
#define HEAD_BYTES 5
/* So much of an unfinished message is worth a part. */
#define PART_BYTES ((size_t)1 << 20)
/* What a stream holds beyond one message, while nobody reads it. */
#define STREAM_WINDOW_BYTES     (256 << 10)
#define CONNECTION_WINDOW_BYTES (16 << 20)

/* ---- Buffers ---- */

static size_t buffer_len(const struct grpc_buffer *buffer)
{
	return buffer->to - buffer->from;
}

/* Room for LEN more bytes, or NULL. */
static uint8_t *buffer_reserve(struct grpc_buffer *buffer, size_t len)
{
	if (buffer->from) {
		memmove(buffer->bytes, buffer->bytes + buffer->from, buffer_len(buffer));
		buffer->to -= buffer->from;
		buffer->from = 0;
	}
	if (buffer->room - buffer->to < len) {
		size_t room = buffer->to + buffer->to / 2 + len;
		uint8_t *bytes = realloc(buffer->bytes, room);

		if (!bytes)
			return NULL;
		buffer->bytes = bytes;
		buffer->room = room;
	}
	return buffer->bytes + buffer->to;
}

/* An empty buffer holds no memory. */
static void buffer_drop(struct grpc_buffer *buffer, size_t len)
{
	buffer->from += len;
	if (buffer_len(buffer))
		return;
	free(buffer->bytes);
	*buffer = (struct grpc_buffer){ 0 };
}

/* Of the first message, with its head, as far as that is known. */
static uint64_t message_size(const struct grpc_buffer *in)
{
	uint32_t len = 0;

	if (buffer_len(in) >= HEAD_BYTES)
		memcpy(&len, in->bytes + in->from + 1, sizeof len);
	return (uint64_t)be32toh(len) + HEAD_BYTES;
}

static void head_write(uint8_t *head, size_t len)
{
	head[0] = 0;
	memcpy(head + 1, &(uint32_t){ htobe32((uint32_t)len) }, sizeof(uint32_t));
}

/* Behind the last whole field of protobuf. The fields before it are a message, too. */
static const uint8_t *fields_end(const uint8_t *at, const uint8_t *end)
{
	struct cell_decoder decoder = { 0 };

	while (at < end) {
		const uint8_t *next = cell_decode_unknown(&decoder, at + 1, end, *at);

		if (!next)
			break;
		at = next;
	}
	return at;
}

/* ---- Streams ---- */

/* Of the message or part that can be taken now, with its head; 0 = there is none. */
static size_t ready_size(const struct grpc_stream *stream)
{
	const struct grpc_buffer *in = &stream->in;
	const uint8_t *head;
	size_t size;

	if (buffer_len(in) >= message_size(in))
		return (size_t)message_size(in);
	if (!stream->takes_parts || buffer_len(in) < PART_BYTES)
		return 0;
	head = in->bytes + in->from;
	size = (size_t)(fields_end(head + HEAD_BYTES, in->bytes + in->to) - head);
	return size > HEAD_BYTES ? size : 0;
}

static void stream_detach(struct grpc_stream *stream)
{
	(void)nghttp2_session_set_stream_user_data(stream->grpc->session, stream->id, NULL);
	list_unlink(&stream->node);
	stream->grpc = NULL;
	cell_event_set(&stream->event);
}

static void stream_cancel(struct grpc_stream *stream, int code, const char *why)
{
	struct grpc *grpc = stream->grpc;

	(void)cell_fail(&stream->status, code, "%s", why);
	stream_detach(stream);
	(void)nghttp2_submit_rst_stream(grpc->session, 0, stream->id, NGHTTP2_CANCEL);
	grpc->on_output(grpc);
}

/* The server may send more only while nothing can be taken: a slow reader slows it down. */
static void stream_pace(struct grpc_stream *stream)
{
	const struct grpc_buffer *in = &stream->in;
	size_t ready = ready_size(stream);
	uint64_t longest =
		stream->takes_parts ? (ready ? 0 : buffer_len(in)) : message_size(in);

	if (longest > GRPC_MESSAGE_MAX) {
		stream_cancel(stream, -EMSGSIZE, "the answer is too long");
	} else if (ready) {
		cell_event_set(&stream->event);
	} else {
		(void)nghttp2_session_consume_stream(stream->grpc->session, stream->id,
						     stream->owed_bytes);
		stream->owed_bytes = 0;
		stream->grpc->on_output(stream->grpc);
	}
}

static ssize_t on_body(nghttp2_session *session, int32_t id, uint8_t *to, size_t room,
		       uint32_t *flags, nghttp2_data_source *, void *)
{
	struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);
	size_t len = stream ? buffer_len(&stream->out) : 0;

	if (!len)
		return NGHTTP2_ERR_DEFERRED;
	if (len > room)
		len = room;
	else if (stream->has_last)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	memcpy(to, stream->out.bytes + stream->out.from, len);
	buffer_drop(&stream->out, len);
	stream->was_sent = true;
	return (ssize_t)len;
}

static nghttp2_nv field(const char *name, const char *value)
{
	/* nghttp2 only copies them. */
	return (nghttp2_nv){ (uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value),
			     0 };
}

void grpc_stream_open(struct grpc_stream *stream, struct grpc *grpc, const char *path,
		      const struct grpc_header metadata[GRPC_METADATA_MAX])
{
	enum { N_FIXED = 6 };
	const nghttp2_data_provider body = { .read_callback = on_body };
	nghttp2_nv fields[N_FIXED + GRPC_METADATA_MAX] = {
		field(":method", "POST"),
		field(":scheme", grpc->scheme),
		field(":path", path),
		field(":authority", grpc->authority),
		field("content-type", "application/grpc"),
		field("te", "trailers"),
	};
	size_t n = N_FIXED;

	*stream = (struct grpc_stream){ .status = { CELL_UNAVAILABLE, "no gRPC answer" } };
	for (size_t i = 0; i < GRPC_METADATA_MAX; i++)
		if (metadata[i].value)
			fields[n++] = field(metadata[i].name, metadata[i].value);
	if (grpc->session)
		stream->id =
			nghttp2_submit_request(grpc->session, NULL, fields, n, &body, stream);
	if (stream->id <= 0)
		return;
	stream->grpc = grpc;
	list_append(&grpc->streams, &stream->node);
}

void grpc_stream_send(struct grpc_stream *stream, const struct cell_message_type *type,
		      const void *message, bool is_last)
{
	size_t len = type->bound(message);
	uint8_t *head;

	if (!stream->grpc)
		return;
	head = len < GRPC_MESSAGE_MAX ? buffer_reserve(&stream->out, HEAD_BYTES + len) : NULL;
	if (!head) {
		stream_cancel(stream, -ENOMEM, "no memory for a request");
		return;
	}
	len = (size_t)(type->encode(message, head + HEAD_BYTES) - head) - HEAD_BYTES;
	head_write(head, len);
	stream->out.to += HEAD_BYTES + len;
	stream->has_last = is_last;
	(void)nghttp2_session_resume_data(stream->grpc->session, stream->id);
	stream->grpc->on_output(stream->grpc);
}

int grpc_stream_take(struct grpc_stream *stream, const struct cell_message_type *type,
		     struct cell_arena *arena, void *ret_message, struct cell_error *err)
{
	size_t size = ready_size(stream), rest = (size_t)message_size(&stream->in) - size;
	uint8_t *head;
	int r;

	/* The one answer to a last request waits for the end, so that closing cancels
	 * nothing. */
	if (stream->grpc && (stream->has_last || !size))
		return GRPC_WAIT;
	if (!size)
		return cell_fail(err, stream->status.code, "%s", stream->status.text);
	head = stream->in.bytes + stream->in.from;
	if (head[0])
		return cell_fail(err, CELL_UNAVAILABLE, "the answer is compressed");
	r = type->decode(ret_message, head + HEAD_BYTES, size - HEAD_BYTES, 0, arena, err);
	/* The rest of a message gets a head of its own. */
	if (rest) {
		size -= HEAD_BYTES;
		head_write(head + size, rest);
	}
	buffer_drop(&stream->in, size);
	if (stream->grpc)
		stream_pace(stream);
	if (r == 0 && rest)
		return GRPC_PART;
	return r == CELL_INVALID_ARGUMENT ? cell_wrap(err, CELL_UNAVAILABLE, "bad answer")
					  : r;
}

void grpc_stream_close(struct grpc_stream *stream)
{
	if (stream->grpc)
		stream_cancel(stream, CELL_CANCELLED, "closed");
	buffer_drop(&stream->in, buffer_len(&stream->in));
	buffer_drop(&stream->out, buffer_len(&stream->out));
}

/* ---- What the server sends ---- */

/* The text reaches terminals, so only printable ASCII stays. */
static void status_text_set(struct cell_error *status, const uint8_t *text, size_t len)
{
	size_t n = 0;

	for (; n < len && n + 1 < sizeof status->text; n++)
		status->text[n] = (char)(text[n] >= ' ' && text[n] <= '~' ? text[n] : '?');
	status->text[n] = '\0';
}

/* nghttp2 ends NAME and VALUE with a NUL. */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame,
		     const uint8_t *name, size_t, const uint8_t *value, size_t value_len,
		     uint8_t, void *)
{
	struct grpc_stream *stream =
		nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

	if (!stream || !value_len)
		return 0;
	if (strcmp((const char *)name, "grpc-message") == 0)
		status_text_set(&stream->status, value, value_len);
	if (strcmp((const char *)name, "grpc-status") == 0) {
		uint32_t wire = (uint32_t)strtoul((const char *)value, NULL, 10);

		if (wire)
			stream->status.code = cell_status_from_wire(wire);
	}
	return 0;
}

static int on_data(nghttp2_session *session, uint8_t, int32_t id, const uint8_t *bytes,
		   size_t len, void *)
{
	struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);
	uint8_t *to;

	(void)nghttp2_session_consume_connection(session, len);
	if (!stream || !len)
		return 0;
	to = buffer_reserve(&stream->in, len);
	if (!to) {
		stream_cancel(stream, -ENOMEM, "no memory for an answer");
		return 0;
	}
	memcpy(to, bytes, len);
	stream->in.to += len;
	stream->owed_bytes += len;
	stream_pace(stream);
	return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t id, uint32_t, void *)
{
	struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);

	if (stream)
		stream_detach(stream);
	return 0;
}

/* A call ends with the server's half of the stream, even if ours is still open. */
static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *userdata)
{
	int32_t id = frame->hd.stream_id;

	if ((frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) ||
	    !(frame->hd.flags & NGHTTP2_FLAG_END_STREAM))
		return 0;
	if (nghttp2_session_get_stream_local_close(session, id) == 0)
		(void)nghttp2_submit_rst_stream(session, 0, id, NGHTTP2_NO_ERROR);
	return on_stream_close(session, id, 0, userdata);
}

/* ---- The connection ---- */

static int session_new(nghttp2_session **ret_session)
{
	nghttp2_session_callbacks *callbacks = NULL;
	nghttp2_option *option = NULL;
	int r = nghttp2_session_callbacks_new(&callbacks);

	r = r ? r : nghttp2_option_new(&option);
	if (!r) {
		nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
		nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
		nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
		nghttp2_session_callbacks_set_on_stream_close_callback(callbacks,
								       on_stream_close);
		nghttp2_option_set_no_auto_window_update(option, 1);
		r = nghttp2_session_client_new2(ret_session, callbacks, NULL, option);
	}
	nghttp2_option_del(option);
	nghttp2_session_callbacks_del(callbacks);
	return r;
}

int grpc_open(struct grpc *grpc, struct cell_error *err)
{
	static const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_ENABLE_PUSH, 0 },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW_BYTES },
	};
	nghttp2_session *session = NULL;

	if (session_new(&session) ||
	    nghttp2_submit_settings(session, 0, settings,
				    sizeof settings / sizeof *settings) ||
	    nghttp2_session_set_local_window_size(session, 0, 0, CONNECTION_WINDOW_BYTES)) {
		nghttp2_session_del(session);
		return no_memory(err, "a connection");
	}
	list_init(&grpc->streams);
	grpc->session = session;
	return 0;
}

void grpc_close(struct grpc *grpc, const char *why)
{
	struct grpc_stream *stream;

	while ((stream = list_first(&grpc->streams, struct grpc_stream, node))) {
		(void)cell_fail(&stream->status, CELL_UNAVAILABLE, "%s", why);
		stream_detach(stream);
	}
	nghttp2_session_del(cell_steal(&grpc->session));
}

int grpc_input(struct grpc *grpc, const uint8_t *bytes, size_t len, struct cell_error *err)
{
	ssize_t n = nghttp2_session_mem_recv(grpc->session, bytes, len);

	if (n < 0)
		return cell_fail(err, CELL_UNAVAILABLE, "HTTP/2: %s",
				 nghttp2_strerror((int)n));
	/* After GOAWAY from either side, or when the stream ids are used up. */
	if (!nghttp2_session_check_request_allowed(grpc->session))
		return cell_fail(err, CELL_UNAVAILABLE,
				 "the server stops, or does not speak HTTP/2");
	if (nghttp2_session_want_write(grpc->session))
		grpc->on_output(grpc);
	return 0;
}

ssize_t grpc_output(struct grpc *grpc, const uint8_t **ret_bytes, struct cell_error *err)
{
	ssize_t n = nghttp2_session_mem_send(grpc->session, ret_bytes);

	return n < 0 ? cell_fail(err, CELL_UNAVAILABLE, "HTTP/2: %s",
				 nghttp2_strerror((int)n))
		     : n;
}
