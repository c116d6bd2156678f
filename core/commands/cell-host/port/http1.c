/* HTTP/1.1 to the program, on llhttp. */
#include "codec.h"

#include <cell/internal/list.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#if __has_include(<llhttp.h>)
#include <llhttp.h>
#else
#include </usr/share/include/llhttp/llhttp.h>
#endif

/* on_headers_complete() returns this for a reply whose length says nothing. */
#define SKIP_BODY 1

struct http1 {
	struct codec codec;
	llhttp_t parser;
	bool is_head, is_chunked, wants_websocket;
	bool has_sent_all, has_parsed_all, keeps_alive;
};

static struct http1 *http1_of(struct codec *codec)
{
	return list_entry(codec, struct http1, codec);
}

/* ---- the reply ---- */

static struct codec_reply *reply_of(llhttp_t *parser)
{
	return &list_entry(parser, struct http1, parser)->codec.reply;
}

static struct buffer *fields_of(llhttp_t *parser)
{
	struct codec_reply *reply = reply_of(parser);

	return reply->status ? &reply->trailers : &reply->headers;
}

static int on_text(llhttp_t *parser, const char *at, size_t len)
{
	struct buffer *fields = fields_of(parser);

	if (buffer_len(fields) + len > CODEC_HEAD_MAX) {
		llhttp_set_error_reason(parser, "its headers have more than 64 KiB");
		return HPE_USER;
	}
	buffer_add(fields, at, len);
	return 0;
}

static int on_name(llhttp_t *parser, const char *at, size_t len)
{
	struct buffer *fields = fields_of(parser);
	const size_t before = buffer_len(fields);
	const int r = on_text(parser, at, len);

	for (size_t i = before; i < buffer_len(fields); i++)
		buffer_front(fields)[i] = (uint8_t)tolower(buffer_front(fields)[i]);
	return r;
}

static int on_text_end(llhttp_t *parser)
{
	buffer_add(fields_of(parser), "", 1);
	return 0;
}

static int on_head_end(llhttp_t *parser)
{
	struct http1 *http1 = list_entry(parser, struct http1, parser);
	struct codec_reply *reply = &http1->codec.reply;
	const unsigned status = parser->status_code;

	if (status < 100 || (status == 101 && !http1->wants_websocket))
		return -1;
	/* The client gets no interim reply. */
	if (status < 200 && status != 101)
		return SKIP_BODY;
	reply->status = status;
	reply->has_length = status != 101 && (parser->flags & F_CONTENT_LENGTH);
	reply->length = parser->content_length;
	if (http1->is_head || status == 101 || status == 204 || status == 304)
		return SKIP_BODY;
	return 0;
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
	buffer_add(&reply_of(parser)->body, at, len);
	return 0;
}

static int on_end(llhttp_t *parser)
{
	struct http1 *http1 = list_entry(parser, struct http1, parser);

	http1->has_parsed_all = true;
	http1->keeps_alive = llhttp_should_keep_alive(parser);
	return HPE_PAUSED;
}

static void parser_reset(struct http1 *http1)
{
	static const llhttp_settings_t settings = {
		.on_header_field = on_name,
		.on_header_field_complete = on_text_end,
		.on_header_value = on_text,
		.on_header_value_complete = on_text_end,
		.on_headers_complete = on_head_end,
		.on_body = on_body,
		.on_message_complete = on_end,
	};

	llhttp_init(&http1->parser, HTTP_RESPONSE, &settings);
	codec_reply_clear(&http1->codec.reply);
	http1->has_parsed_all = false;
}

static int take_end(struct http1 *http1, struct cell_error *err)
{
	if (!http1->has_parsed_all)
		(void)llhttp_finish(&http1->parser);
	if (!http1->has_parsed_all || !http1->codec.reply.status)
		return cell_fail(err, -EPROTO, "it closed the connection");
	http1->codec.reply.is_complete = true;
	return 0;
}

static int take(struct codec *codec, struct cell_bytes bytes, struct cell_error *err)
{
	struct http1 *http1 = http1_of(codec);
	struct codec_reply *reply = &codec->reply;
	const char *at = (const char *)bytes.at, *end;

	if (!bytes.len)
		return take_end(http1, err);
	end = at + bytes.len;
	while (at < end && !http1->has_parsed_all) {
		const llhttp_errno_t why =
			llhttp_execute(&http1->parser, at, (size_t)(end - at));

		if (why == HPE_OK)
			return 0;
		if (why != HPE_PAUSED)
			return cell_fail(err, -EPROTO, "its reply is not valid HTTP/1.1: %s",
					 llhttp_get_error_reason(&http1->parser));
		at = llhttp_get_error_pos(&http1->parser);
		if (!reply->status)
			parser_reset(http1);
	}
	if (reply->status == 101) {
		buffer_add(&reply->body, at, (size_t)(end - at));
	} else if (http1->has_parsed_all) {
		reply->is_complete = true;
		codec->is_reusable = http1->keeps_alive && http1->has_sent_all && at == end;
	}
	return 0;
}

/* ---- the request ---- */

static void put(struct buffer *out, const char *text)
{
	buffer_add(out, text, strlen(text));
}

static void fields_put(struct buffer *out, struct cell_bytes fields)
{
	struct exchange_header field;

	while (port_header_next(&fields, &field)) {
		put(out, field.name);
		put(out, ": ");
		put(out, field.value);
		put(out, "\r\n");
	}
	put(out, "\r\n");
}

static int begin(struct codec *codec, const struct codec_head *head, struct cell_error *)
{
	struct http1 *http1 = http1_of(codec);
	struct buffer *out = codec->out;
	char line[64];

	parser_reset(http1);
	codec->is_reusable = http1->has_sent_all = false;
	http1->is_head = strcmp(head->method, "HEAD") == 0;
	http1->wants_websocket = head->wants_websocket;
	http1->is_chunked = head->has_body && !head->has_length && !head->wants_websocket;
	put(out, head->method);
	put(out, " ");
	put(out, head->target);
	put(out, " HTTP/1.1\r\nhost: ");
	put(out, head->host);
	put(out, "\r\n");
	if (head->wants_websocket) {
		put(out, "connection: upgrade\r\nupgrade: websocket\r\n");
	} else if (head->has_length) {
		(void)snprintf(line, sizeof line, "content-length: %" PRIu64 "\r\n",
			       head->length);
		put(out, line);
	} else if (http1->is_chunked) {
		put(out, "transfer-encoding: chunked\r\n");
	}
	fields_put(out, head->headers);
	return 0;
}

static int write_body(struct codec *codec, struct cell_bytes body, struct cell_error *err)
{
	const struct http1 *http1 = http1_of(codec);
	char size[24];

	/* The program would take these bytes for another request. */
	if (http1->wants_websocket && codec->reply.status != 101)
		return cell_fail(err, -EPROTO, "a WebSocket has bytes before its reply");
	if (http1->is_chunked) {
		(void)snprintf(size, sizeof size, "%zx\r\n", body.len);
		put(codec->out, size);
	}
	buffer_add(codec->out, body.at, body.len);
	if (http1->is_chunked)
		put(codec->out, "\r\n");
	return 0;
}

static int end(struct codec *codec, struct cell_bytes trailers, struct cell_error *)
{
	struct http1 *http1 = http1_of(codec);

	http1->has_sent_all = true;
	if (http1->is_chunked) {
		put(codec->out, "0\r\n");
		fields_put(codec->out, trailers);
	}
	return 0;
}

static struct codec *http1_new(struct buffer *out)
{
	struct http1 *http1 = calloc(1, sizeof *http1);

	if (!http1)
		return NULL;
	http1->codec = (struct codec){ .ops = &codec_http1, .out = out };
	return &http1->codec;
}

static void http1_free(struct codec *codec)
{
	codec_reply_clear(&codec->reply);
	free(http1_of(codec));
}

const struct codec_ops codec_http1 = {
	.new = http1_new,
	.free = http1_free,
	.begin = begin,
	.write = write_body,
	.end = end,
	.take = take,
};
