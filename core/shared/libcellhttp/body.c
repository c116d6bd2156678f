/* Reading a request's body. */
#include "inside.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include <zlib.h>

#define GZIP_ONLY (16 + MAX_WBITS)

void body_add(struct request *request, const void *bytes, size_t len)
{
	if (request->has_task || !request->is_started)
		buffer_add(&request->in, bytes, len);
	request->owed -= len < request->owed ? len : request->owed;
	request->is_starved = request->expects_continue = false;
	cell_event_set(&request->can_read);
}

void body_free(struct request *request)
{
	if (request->gzip)
		(void)inflateEnd(request->gzip);
	buffer_clear(&request->in);
	buffer_clear(&request->piece);
	buffer_clear(&request->whole);
}

/* Say why the body cannot be read. The first reason stays. */
static int body_fail(struct cell_call *call, struct exchange *exchange, unsigned status)
{
	exchange->read_status = exchange->read_status ?: status;
	switch (exchange->read_status) {
	case 408:
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED, "the body comes too slowly");
	case 413:
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "the body is larger than %zu bytes", exchange->body_max);
	case 415:
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "the body's Content-Encoding must be gzip or identity");
	case 503: return cell_refuse(call, CELL_UNAVAILABLE, "the server has no memory");
	default:
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the body's chunks or its gzip are damaged");
	}
}

/* Returns 0, or the status of a failure. */
static unsigned encoding_choose(struct request *request)
{
	const char *name = exchange_header(&request->exchange, "content-encoding");

	request->is_reading = true;
	if (!name || request->exchange.keeps_encoding || !request->exchange.body_len ||
	    strcasecmp(name, "identity") == 0)
		return 0;
	if (strcasecmp(name, "gzip") != 0)
		return 415;
	request->gzip = cell_arena_calloc(&request->arena, 1, sizeof(z_stream));
	return request->gzip && inflateInit2(request->gzip, GZIP_ONLY) == Z_OK ? 0 : 503;
}

/* Fill the piece as far as the input allows. Returns 0, or the status of a failure. */
static unsigned unpack(struct request *request)
{
	z_stream *gzip = request->gzip;
	int r = Z_OK;

	gzip->next_in = buffer_front(&request->in);
	gzip->avail_in = (uInt)buffer_len(&request->in);
	gzip->next_out = buffer_room(&request->piece, QUEUE_MAX);
	gzip->avail_out = QUEUE_MAX;
	if (!gzip->next_out)
		return 503;
	while (r == Z_OK && gzip->avail_out && (gzip->avail_in || !request->is_unpacked)) {
		r = inflate(gzip, Z_NO_FLUSH);
		request->is_unpacked = r == Z_STREAM_END;
		if (request->is_unpacked)
			r = inflateReset(gzip); /* another member may follow */
	}
	request->piece.end = QUEUE_MAX - gzip->avail_out;
	request->unpacked_bytes += request->piece.end;
	buffer_drop(&request->in, buffer_len(&request->in) - gzip->avail_in);
	if (r != Z_OK && (r != Z_BUF_ERROR || request->is_complete))
		return 400;
	return request->unpacked_bytes > request->exchange.body_max ? 413 : 0;
}

int exchange_read_now(struct cell_call *call, struct exchange *exchange,
		      const uint8_t **ret_bytes, size_t *ret_len)
{
	struct request *request = request_of(exchange);
	size_t before = buffer_len(&request->in);
	unsigned status = request->in.failed || request->trailers.failed ? 503 : exchange->read_status;
	struct conn *conn = request->conn;

	if (!conn || request->is_aborted)
		return cell_refuse(call, CELL_CANCELLED, "the request has ended");
	if (!status && !request->is_reading)
		status = encoding_choose(request);
	buffer_clear(&request->piece);
	if (!status && request->gzip) {
		status = unpack(request);
	} else if (!status) {
		request->piece = request->in;
		request->in = (struct buffer){ 0 };
	}
	if (status)
		return body_fail(call, exchange, status);
	if (!request->is_complete && before > buffer_len(&request->in))
		conn->protocol->consume(request, before - buffer_len(&request->in));
	request->is_starved = !buffer_len(&request->piece) && !request->is_complete;
	if (request->is_starved) {
		if (request->expects_continue && !request->status)
			conn->protocol->begin(request, 100, true);
		request->expects_continue = request->can_read.has_happened = false;
		return -EAGAIN;
	}
	*ret_bytes = buffer_front(&request->piece) ?: (const uint8_t *)"";
	*ret_len = buffer_len(&request->piece);
	return 0;
}

struct cell_bytes exchange_trailers(struct exchange *exchange)
{
	const struct buffer *trailers = &request_of(exchange)->trailers;

	return (struct cell_bytes){ .at = buffer_front(trailers), .len = buffer_len(trailers) };
}

int exchange_wait(struct cell_call *call, struct exchange *exchange)
{
	return cell_event_wait(call, &request_of(exchange)->can_read);
}

int exchange_read(struct cell_call *call, struct exchange *exchange,
		  const uint8_t **ret_bytes, size_t *ret_len)
{
	int r;

	while ((r = exchange_read_now(call, exchange, ret_bytes, ret_len)) == -EAGAIN)
		if ((r = exchange_wait(call, exchange)) < 0)
			break;
	return r;
}

int exchange_read_all(struct cell_call *call, struct exchange *exchange,
		      const uint8_t **ret_bytes, size_t *ret_len)
{
	struct buffer *whole = &request_of(exchange)->whole;
	const uint8_t *bytes = NULL;
	size_t len = 0;

	if (exchange->body_len != EXCHANGE_UNKNOWN && exchange->body_len > exchange->body_max)
		return body_fail(call, exchange, 413);
	do {
		int r = exchange_read(call, exchange, &bytes, &len);

		if (r < 0)
			return r;
		if (len > exchange->body_max - buffer_len(whole))
			return body_fail(call, exchange, 413);
		if (buffers_bytes > BUFFERS_MAX || !buffer_room(whole, len + 1))
			return body_fail(call, exchange, 503);
		buffer_add(whole, bytes, len);
	} while (len);
	whole->bytes[whole->end] = '\0';
	*ret_bytes = whole->bytes;
	*ret_len = whole->end;
	return 0;
}
