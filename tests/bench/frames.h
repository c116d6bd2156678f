/*
 * Calls in frames over a blocking stream, for the peers that use no library for it. The peer
 * defines how bytes leave and arrive. Pipelined, 128 requests leave at once, and so do their
 * replies.
 */
#pragma once

#include "bench.h"
#include "codec.h"

#include <stdlib.h>
#include <string.h>

#define BUFFER_BYTES (CODEC_BLOB_MAX + 65536)

struct frame {
	uint32_t length;
	uint32_t method;
};

/* The first member of a peer's state. */
struct frames {
	struct codec codec;
	uint8_t *in, *out;
	size_t in_start, in_end, out_end;
};

/* The peer's: each moves at least one of LEN bytes, or dies. Returns how many. */
size_t stream_write(struct frames *frames, const uint8_t *bytes, size_t len);
size_t stream_read(struct frames *frames, uint8_t *bytes, size_t len);

static inline void frames_init(struct frames *frames)
{
	codec_init(&frames->codec);
	frames->in = malloc(BUFFER_BYTES);
	frames->out = malloc(BUFFER_BYTES);
	if (!frames->in || !frames->out)
		bench_die("no memory for buffers");
}

/* Room for a frame's body in the output; it counts once frame_end() has its length. */
static uint8_t *frame_begin(struct frames *frames)
{
	return frames->out + frames->out_end + sizeof(struct frame);
}

static void frame_end(struct frames *frames, size_t length, enum codec_method method)
{
	struct frame frame = { (uint32_t)length, method };

	memcpy(frames->out + frames->out_end, &frame, sizeof frame);
	frames->out_end += sizeof frame + length;
}

static void out_write(struct frames *frames)
{
	size_t done = 0;

	while (done < frames->out_end)
		done += stream_write(frames, frames->out + done, frames->out_end - done);
	frames->out_end = 0;
}

/* The next whole frame of the input, or NULL if more has to be read first. */
static const uint8_t *in_next(struct frames *frames, struct frame *ret_frame)
{
	size_t have = frames->in_end - frames->in_start;
	const uint8_t *bytes = frames->in + frames->in_start;

	if (have < sizeof *ret_frame)
		return NULL;
	memcpy(ret_frame, bytes, sizeof *ret_frame);
	if (ret_frame->length > CODEC_BLOB_MAX)
		bench_die("a frame of %u bytes", ret_frame->length);
	if (have < sizeof *ret_frame + ret_frame->length)
		return NULL;
	frames->in_start += sizeof *ret_frame + ret_frame->length;
	return bytes + sizeof *ret_frame;
}

/* What is left of a frame moves to the front: at most once per read. */
static void in_read(struct frames *frames)
{
	if (frames->in_start > 0) {
		frames->in_end -= frames->in_start;
		memmove(frames->in, frames->in + frames->in_start, frames->in_end);
		frames->in_start = 0;
	}
	frames->in_end += stream_read(frames, frames->in + frames->in_end,
				      BUFFER_BYTES - frames->in_end);
}

static const uint8_t *in_await(struct frames *frames, struct frame *ret_frame)
{
	const uint8_t *bytes;

	while (!(bytes = in_next(frames, ret_frame)))
		in_read(frames);
	return bytes;
}

static inline void frames_serve(struct frames *frames)
{
	for (;;) {
		struct frame frame;
		const uint8_t *bytes = in_await(frames, &frame);

		do {
			size_t n =
				codec_serve(&frames->codec, (enum codec_method)frame.method,
					    bytes, frame.length, frame_begin(frames));
			frame_end(frames, n, (enum codec_method)frame.method);
		} while ((bytes = in_next(frames, &frame)));
		out_write(frames);
	}
}

static void request_put(struct frames *frames, uint64_t number)
{
	frame_end(frames, codec_request(frame_begin(frames), number), CODEC_ECHO);
}

static void reply_take(struct frames *frames, uint64_t number)
{
	struct frame frame;
	const uint8_t *bytes = in_await(frames, &frame);

	codec_check_reply(&frames->codec, bytes, frame.length, number);
}

static inline void frames_call(struct bench_pair *pair, uint64_t number)
{
	struct frames *frames = pair->state;

	request_put(frames, number);
	out_write(frames);
	reply_take(frames, number);
}

static inline void frames_pipeline(struct bench_pair *pair, uint64_t first, size_t n_calls)
{
	struct frames *frames = pair->state;

	for (size_t done = 0; done < n_calls; done += BENCH_WINDOW) {
		for (size_t i = 0; i < BENCH_WINDOW; i++)
			request_put(frames, first + done + i);
		out_write(frames);
		for (size_t i = 0; i < BENCH_WINDOW; i++)
			reply_take(frames, first + done + i);
	}
}

static inline void frames_store(struct bench_pair *pair, const uint8_t *data, size_t size)
{
	struct frames *frames = pair->state;
	const uint8_t *bytes;
	struct frame frame;

	frame_end(frames, codec_blob(frame_begin(frames), data, size), CODEC_STORE);
	out_write(frames);
	bytes = in_await(frames, &frame);
	codec_check_stored(&frames->codec, bytes, frame.length, size);
}
