/*
 * The client's side of HTTP/1.1 or HTTP/2 on one connection, with one request at a time. It
 * writes requests to a buffer, and reads replies from the program's bytes. Pure.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/http/port.h>

/* A reply's headers may have so many bytes, and so may its trailers. */
#define CODEC_HEAD_MAX (64u << 10)

/* All of it is checked: see head.h. */
struct codec_head {
	const char *method, *target, *host;
	struct cell_bytes headers; /* none of them is about the connection or the length */
	bool has_length;
	uint64_t length;
	bool has_body;
	bool wants_websocket; /* then it has no body before the reply 101 */
};

/* The owner empties the buffers as it passes them on. */
struct codec_reply {
	unsigned status; /* 0 until all headers are there */
	bool has_length;
	uint64_t length;
	struct buffer headers, body, trailers;
	bool is_complete;
};

struct codec {
	const struct codec_ops *ops;
	struct buffer *out;   /* for the program */
	struct buffer unsent; /* of the body, while the program gives it no window */
	struct codec_reply reply;
	bool is_reusable; /* the connection can take another request */
};

/* Each int is 0, -ENOMEM, or -EPROTO with a text in ERR. */
struct codec_ops {
	struct codec *(*new)(struct buffer *out);
	void (*free)(struct codec *codec);

	int (*begin)(struct codec *codec, const struct codec_head *head,
		     struct cell_error *err);
	int (*write)(struct codec *codec, struct cell_bytes body, struct cell_error *err);
	int (*end)(struct codec *codec, struct cell_bytes trailers, struct cell_error *err);

	/* Read the program's BYTES. None mean that it has closed the connection. */
	int (*take)(struct codec *codec, struct cell_bytes bytes, struct cell_error *err);
};

extern const struct codec_ops codec_http1, codec_http2;

static inline void codec_reply_clear(struct codec_reply *reply)
{
	buffer_clear(&reply->headers);
	buffer_clear(&reply->body);
	buffer_clear(&reply->trailers);
	*reply = (struct codec_reply){ 0 };
}
