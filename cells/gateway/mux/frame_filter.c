#include "frame_filter.h"

#include <cell/bytes.h>
#include <cell/defaults.h>
#include <cell/message.h>
#include <errno.h>

/* What a hello says of the window of streams; nobody will stream to us. */
#define WINDOW (256u * 1024)

/* Skip what is left of a body; where the next header begins, or END. */
static inline uint8_t *skip_body(struct frame_filter *filter, uint8_t *at, const uint8_t *end)
{
	size_t left = (size_t)(end - at);
	size_t n = filter->body_left < left ? filter->body_left : left;

	filter->body_left -= (uint32_t)n;
	return at + n;
}

static void hold(struct frame_filter *filter, const uint8_t *at, const uint8_t *end)
{
	filter->n_held = (uint32_t)(end - at);
	if (filter->n_held)
		memcpy(filter->held, at, filter->n_held);
}

static inline bool begins_call(const struct frame *frame)
{
	return frame->kind == FRAME_REQUEST || frame->kind == FRAME_ONE_WAY;
}

static inline bool allows(const struct frame_filter *filter, const struct frame *frame)
{
	return !filter->channels || !begins_call(frame) ||
	       (filter->channels[frame->channel / 64] >> (frame->channel % 64) & 1);
}

static inline uint64_t left(uint64_t timeout_ns, uint64_t spent_ns)
{
	return timeout_ns > spent_ns ? timeout_ns - spent_ns : 1;
}

int filter_forward(struct frame_filter *filter, uint8_t *buffer, size_t len,
		   uint64_t spent_ns, size_t *ret_len, struct cell_error *err)
{
	const uint8_t *end = buffer + len;
	uint8_t *at = skip_body(filter, buffer, end);

	while ((size_t)(end - at) >= FRAME_HEADER_SIZE) {
		struct frame frame;
		int r;

		frame_decode(&frame, at);
		r = frame_check(&frame, err);
		if (__builtin_expect(r < 0, 0))
			return r;
		if (__builtin_expect(!allows(filter, &frame), 0))
			return cell_fail(err, CELL_PERMISSION_DENIED,
					 "channel %u is not allowed",
					 (unsigned)frame.channel);
		if (frame.timeout_ns)
			frame_put_word(at, 3, frame_word(left(frame.timeout_ns, spent_ns)));
		filter->frames++;
		filter->body_left = frame.length;
		at = skip_body(filter, at + FRAME_HEADER_SIZE, end);
	}
	hold(filter, at, end);
	*ret_len = (size_t)(at - buffer);
	return 0;
}

/* ---- a client that is refused ---------------------------------------------- */

static void say(struct cell_writer *out, const struct frame *header, const void *body)
{
	struct frame frame = *header;
	uint8_t *room = cell_write_room(out, FRAME_HEADER_SIZE + frame.length);

	frame.total = frame.length;
	if (!room)
		return;
	frame_encode(&frame, room);
	if (frame.length)
		memcpy(room + FRAME_HEADER_SIZE, body, frame.length);
}

/* As a server would: a client counts its calls and bodies by what is said here. */
static void greet(struct refusal *refusal, struct cell_writer *out)
{
	uint8_t body[FRAME_HELLO_SIZE];

	if (refusal->has_greeted)
		return;
	refusal->has_greeted = true;
	frame_hello_encode(&(struct frame_hello){ .version = FRAME_VERSION,
						  .message_max = CELL_MESSAGE_MAX_BYTES,
						  .calls_max = CELL_CALLS_MAX,
						  .window = WINDOW,
						  .payload_max = CELL_PAYLOAD_MAX_BYTES },
			   body);
	say(out, &(struct frame){ .kind = FRAME_HELLO, .length = sizeof body }, body);
}

/* A call begins with a new id; what has an old one is the rest of its body. */
static void answer(struct refusal *refusal, const struct frame *asked,
		   const struct cell_error *why, struct cell_writer *out)
{
	if (!begins_call(asked) || asked->call_id <= refusal->last_id)
		return;
	if (refusal->spares_http && asked->channel == CELL_CHANNEL_HTTP)
		refusal->has_spared = true;
	if (refusal->sends_elsewhere || refusal->has_spared) {
		refusal->is_answered = true;
		return;
	}
	refusal->last_id = asked->call_id;
	if (asked->kind == FRAME_ONE_WAY)
		return;
	refusal->is_answered = true;
	say(out,
	    &(struct frame){ .kind = FRAME_ERROR,
			     .channel = asked->channel,
			     .call_id = asked->call_id,
			     .code = cell_status_to_wire(why->code),
			     .length =
				     (uint32_t)strnlen(why->text, CELL_ERROR_TEXT_MAX - 1) },
	    why->text);
}

/* The next header, put together where it came in parts. False: more bytes are needed. */
static bool next_header(struct frame_filter *filter, struct cell_reader *in,
			uint8_t *ret_header)
{
	size_t left, n;

	n = (size_t)(in->end - in->at);
	n = filter->body_left < n ? filter->body_left : n;
	filter->body_left -= (uint32_t)n;
	in->at += n;

	left = (size_t)(in->end - in->at);
	n = FRAME_HEADER_SIZE - filter->n_held;
	n = n < left ? n : left;
	if (n)
		memcpy(filter->held + filter->n_held, in->at, n);
	in->at += n;
	filter->n_held += (uint32_t)n;
	if (filter->n_held < FRAME_HEADER_SIZE)
		return false;
	filter->n_held = 0;
	memcpy(ret_header, filter->held, FRAME_HEADER_SIZE);
	return true;
}

void filter_follow(struct frame_filter *filter, const uint8_t *bytes, size_t len)
{
	struct cell_reader reader = cell_reader(bytes, len);
	uint8_t header[FRAME_HEADER_SIZE];
	struct frame frame;

	while (next_header(filter, &reader, header)) {
		frame_decode(&frame, header);
		filter->frames++;
		filter->body_left = frame.length;
		if (frame.channel == CELL_CHANNEL_APP &&
		    (frame.kind == FRAME_REPLY || frame.kind == FRAME_ITEM))
			filter->has_answer = true;
	}
}

size_t filter_cut(const struct frame_filter *filter, const struct cell_error *why,
		  uint8_t out[static FILTER_CUT_ROOM])
{
	struct cell_writer writer = cell_writer(out, FILTER_CUT_ROOM);

	/* Before its hello a server says nothing. */
	if (filter->n_held || filter->body_left || !filter->frames)
		return 0;
	say(&writer,
	    &(struct frame){ .kind = FRAME_GOAWAY,
			     .call_id = UINT64_MAX,
			     .code = cell_status_to_wire(why->code),
			     .length =
				     (uint32_t)strnlen(why->text, CELL_ERROR_TEXT_MAX - 1) },
	    why->text);
	return (size_t)(writer.at - out);
}

int filter_refuse(struct refusal *refusal, const struct cell_error *why, const uint8_t *bytes,
		  size_t len, size_t *ret_used, uint8_t *out, size_t size, size_t *ret_len,
		  struct cell_error *err)
{
	struct cell_writer writer = cell_writer(out, size);
	struct cell_reader reader = cell_reader(bytes, len);
	uint8_t header[FRAME_HEADER_SIZE];

	greet(refusal, &writer);
	while ((size_t)(writer.end - writer.at) >= FRAME_HEADER_SIZE + CELL_ERROR_TEXT_MAX &&
	       next_header(&refusal->filter, &reader, header)) {
		struct frame frame;
		int r;

		frame_decode(&frame, header);
		r = frame_check(&frame, err);
		if (r < 0)
			return r;
		refusal->filter.frames++;
		refusal->filter.body_left = frame.length;
		answer(refusal, &frame, why, &writer);
	}
	*ret_used = (size_t)(reader.at - bytes);
	*ret_len = (size_t)(writer.at - out);
	return 0;
}

void refusal_end(struct refusal *refusal, const struct cell_error *why,
		 uint8_t out[static REFUSAL_ROOM], size_t *ret_len)
{
	struct cell_writer writer = cell_writer(out, REFUSAL_ROOM);
	struct frame goaway = { .kind = FRAME_GOAWAY, .call_id = refusal->last_id };

	greet(refusal, &writer);
	if (!refusal->last_id &&
	    !refusal->sends_elsewhere) { /* then it is the refusal itself */
		goaway.code = cell_status_to_wire(why->code);
		goaway.length = (uint32_t)strnlen(why->text, CELL_ERROR_TEXT_MAX - 1);
	}
	say(&writer, &goaway, why->text);
	*ret_len = (size_t)(writer.at - out);
}
