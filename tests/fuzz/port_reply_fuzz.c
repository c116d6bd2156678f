/*
 * Any bytes as a program's reply. The first byte chooses the protocol and the request. A
 * reply is the same whether it comes whole or byte by byte.
 */
#include "cell-host/port/codec.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct outcome {
	bool is_complete;
	unsigned status;
	size_t body_bytes;
};

static struct outcome reply_read(uint8_t choice, struct cell_bytes bytes, size_t step)
{
	const struct codec_ops *ops = choice & 1 ? &codec_http2 : &codec_http1;
	const struct codec_head head = { .method = choice & 2 ? "HEAD" : "GET",
					 .target = "/",
					 .host = "a",
					 .wants_websocket = (choice & 5) == 4 };
	struct buffer out = { 0 };
	struct codec *codec = ops->new(&out);
	struct outcome outcome = { 0 };
	struct cell_error err;
	int r;

	cell_assert(codec);
	r = ops->begin(codec, &head, &err) ?: ops->end(codec, (struct cell_bytes){ 0 }, &err);
	cell_assert(r == 0);
	/* The last piece is empty: the program closes the connection. */
	while (r == 0 && !codec->reply.is_complete) {
		const size_t len = bytes.len < step ? bytes.len : step;

		r = ops->take(codec, (struct cell_bytes){ .at = bytes.at, .len = len }, &err);
		cell_assert(len || r < 0 || codec->reply.is_complete);
		bytes.at += len;
		bytes.len -= len;
	}
	if (r == 0) {
		outcome = (struct outcome){ .is_complete = true,
					    .status = codec->reply.status,
					    .body_bytes = buffer_len(&codec->reply.body) };
		cell_assert(outcome.status >= 200 ||
			    (outcome.status == 101 && head.wants_websocket));
	}
	ops->free(codec);
	buffer_clear(&out);
	return outcome;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct outcome whole, bytewise;
	struct cell_bytes bytes;

	if (!size)
		return 0;
	bytes = (struct cell_bytes){ .at = data + 1, .len = size - 1 };
	whole = reply_read(*data, bytes, size);
	bytewise = reply_read(*data, bytes, 1);
	if (whole.is_complete && bytewise.is_complete)
		cell_assert(whole.status == bytewise.status &&
			    whole.body_bytes == bytewise.body_bytes);
	return 0;
}
