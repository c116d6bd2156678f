/*
 * The bytes of a session are frames (cell-protocol(7)) in chunks of any size. A filter finds
 * where they begin, checks their channels, and shortens their timeouts. Pure.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/frame.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- what a client sends --------------------------------------------------- */

/* Begins as zeros, but for CHANNELS. */
struct frame_filter {
	/* The client may use channel N if bit N is set. NULL: any, and no frame is looked at
	 * for it. */
	const uint64_t *channels;
	uint64_t frames; /* so far */
	uint32_t body_left;
	uint32_t n_held;
	uint8_t held[FRAME_HEADER_SIZE];
	bool has_answer; /* filter_follow() has seen a reply or an item on the channel app */
};

/*
 * A header that is cut off is held back, so that it can be changed: put what is held at the
 * start of BUFFER, which has at least 32 bytes, and return how many bytes that are. Read the
 * rest behind them.
 */
static inline size_t filter_resume(struct frame_filter *filter, uint8_t *buffer)
{
	size_t n = filter->n_held;

	if (__builtin_expect(n > 0, 0))
		memcpy(buffer, filter->held, n);
	filter->n_held = 0;
	return n;
}

/*
 * The LEN bytes of BUFFER are on their way to the server, which takes them SPENT_NS from when
 * they were sent: take that off the timeout of each frame that has one, down to 1 ns (0 would
 * be none). *ret_len bytes of BUFFER may leave; the rest, less than a header, is held.
 *
 * Returns 0; -EPROTO for what no libcell would take; CELL_PERMISSION_DENIED for a call on a
 * channel that is not the client's. Then end the session.
 */
int filter_forward(struct frame_filter *filter, uint8_t *buffer, size_t len,
		   uint64_t spent_ns, size_t *ret_len, struct cell_error *err);

/* ---- a client that is cut off ---------------------------------------------- */

/* Track where frames end in the bytes sent back to a client. The bytes are not changed. */
void filter_follow(struct frame_filter *filter, const uint8_t *bytes, size_t len);

/* Bytes of filter_cut(), at most. */
#define FILTER_CUT_ROOM (FRAME_HEADER_SIZE + CELL_ERROR_TEXT_MAX)

/*
 * Last words to a client whose way to the server is lost: its calls end with WHY. Returns the
 * bytes of OUT; 0 in the middle of a frame, where nobody would understand them.
 */
size_t filter_cut(const struct frame_filter *filter, const struct cell_error *why,
		  uint8_t out[static FILTER_CUT_ROOM]);

/* ---- a client that is refused ---------------------------------------------- */

/*
 * A client may send its first calls before anybody knows that they cannot be carried. It is
 * answered as a server would: hello, an error for each call, and goaway, so that calls fail
 * with what was wrong and the next ones connect anew. A refusal begins as zeros.
 */
struct refusal {
	struct frame_filter filter;
	uint64_t last_id; /* of the calls answered */
	/* Calls get no error. A goaway accepts none, so the client repeats them all. */
	bool sends_elsewhere;
	/* The same from the first call on the channel http: the door has other instances. */
	bool spares_http;
	bool has_spared;
	bool has_greeted;
	bool is_answered; /* at least one call got its error: refusal_end() may follow */
};

/* Room for any answer to one frame, and for refusal_end(). */
#define REFUSAL_ROOM (2 * FRAME_HEADER_SIZE + FRAME_HELLO_SIZE + CELL_ERROR_TEXT_MAX)

/*
 * Answer what the client sent: the LEN bytes, of which *ret_used were looked at; give the
 * rest again when OUT, of SIZE >= REFUSAL_ROOM bytes, has been sent. WHY->code is not 0.
 * Returns 0 or -EPROTO: then close the connection.
 */
int filter_refuse(struct refusal *refusal, const struct cell_error *why, const uint8_t *bytes,
		  size_t len, size_t *ret_used, uint8_t *out, size_t size, size_t *ret_len,
		  struct cell_error *err);

/*
 * The last words, of *ret_len bytes: goaway. After them read and drop what comes until the
 * client closes (give it a second): a close with bytes unread would cost it the answers.
 */
void refusal_end(struct refusal *refusal, const struct cell_error *why,
		 uint8_t out[static REFUSAL_ROOM], size_t *ret_len);
