/*
 * What a client sends through the gateway: any bytes, in chunks of any size. What is forwarded is
 * what came, but for timeouts that shrink; what answers a refused client is sane frames that end
 * with goaway. The first two bytes say how large the chunks are.
 */
#include "gateway/mux/frame_filter.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Without time spent, each byte comes out as it went in. */
static int forward(const uint8_t *data, size_t size, size_t chunk, uint64_t spent_ns,
		   uint64_t *ret_frames)
{
	struct frame_filter filter = { 0 };
	size_t read = 0, written = 0;
	int r = 0;

	while (read < size && r == 0) {
		uint8_t *buffer = malloc(FRAME_HEADER_SIZE + chunk);
		struct cell_error err = { .code = 0 };
		size_t held, n, len;

		cell_assert(buffer);
		held = filter_resume(&filter, buffer);
		n = chunk < size - read ? chunk : size - read;
		memcpy(buffer + held, data + read, n);
		read += n;
		r = filter_forward(&filter, buffer, held + n, spent_ns, &len, &err);
		cell_assert(r == 0 || (r == -EPROTO && *err.text));
		if (r == 0) {
			cell_assert(len <= held + n && held + n - len < FRAME_HEADER_SIZE);
			cell_assert(spent_ns || memcmp(buffer, data + written, len) == 0);
			written += len;
		}
		free(buffer);
	}
	*ret_frames = filter.frames;
	return r;
}

/* Frames of a server, in order; goaway is the last. */
static void check_answer(const uint8_t *at, const uint8_t *end)
{
	uint64_t last_id = 0;
	unsigned n = 0;

	while (at < end) {
		struct frame frame;

		cell_assert(end - at >= FRAME_HEADER_SIZE);
		frame_decode(&frame, at);
		cell_assert(frame_check(&frame, NULL) == 0);
		at += FRAME_HEADER_SIZE + frame.length;
		cell_assert(at <= end);
		cell_assert(frame.kind == (n == 0      ? FRAME_HELLO
					   : at == end ? FRAME_GOAWAY
						       : FRAME_ERROR));
		cell_assert(frame.kind != FRAME_ERROR || frame.call_id > last_id);
		cell_assert(frame.kind != FRAME_GOAWAY || frame.call_id >= last_id);
		last_id = frame.call_id;
		n++;
	}
	cell_assert(n >= 2);
}

static int refuse(const uint8_t *data, size_t size, size_t chunk, uint64_t *ret_frames)
{
	static const struct cell_error why = { .code = CELL_NOT_FOUND, .text = "no such cell" };
	uint8_t *out = malloc((size / FRAME_HEADER_SIZE + 3) * 2 * REFUSAL_ROOM);
	struct refusal refusal = { 0 };
	size_t written = 0, len;
	int r = 0;

	cell_assert(out);
	for (size_t read = 0, used; read < size && r == 0; read += used) {
		size_t n = chunk < size - read ? chunk : size - read;

		r = filter_refuse(&refusal, &why, data + read, n, &used, out + written,
				   REFUSAL_ROOM, &len, NULL);
		if (r < 0)
			break;
		cell_assert(used <= n && len <= REFUSAL_ROOM && (used || len));
		written += len;
	}
	if (r == 0) {
		refusal_end(&refusal, &why, out + written, &len);
		check_answer(out, out + written + len);
	}
	*ret_frames = refusal.filter.frames;
	free(out);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint64_t frames[3];
	size_t chunk;
	int r;

	if (size < 3)
		return 0;
	chunk = 1u + (data[0] | data[1] << 8);
	r = forward(data + 2, size - 2, chunk, 0, &frames[0]);
	cell_assert(forward(data + 2, size - 2, size, 1000, &frames[1]) == r);
	cell_assert(refuse(data + 2, size - 2, chunk, &frames[2]) == r);
	cell_assert(frames[0] == frames[1] && frames[0] == frames[2]);
	return 0;
}
