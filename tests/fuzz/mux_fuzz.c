/*
 * What a hostile node says on a link, and what happens here meanwhile. The input is a list of
 * steps: a byte that says what, a length, and so many bytes.
 *
 *	0 to 5   the bytes arrive on that lane (steps of one lane join)
 *	6        a session is opened from here
 *	7        its bytes are sent, if it has credit
 *	8        so many times 100 ms pass
 *	9        the link is full; 10: it has room again
 *	11       everything that waits for its reader is taken
 *
 * Whatever it is, a refusal has a text, what the node makes us hold is bounded, and the link's queue
 * does not grow while it is full.
 */
#include "gateway/mux/mux.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define KEPT 64

static struct mux *mux;
static size_t room, over;
static uint64_t now;
static struct {
	struct mux_session *session;
	size_t untaken;
} kept[KEPT];

static unsigned place_of(const struct mux_session *session)
{
	for (unsigned i = 0; i < KEPT; i++)
		if (kept[i].session == session)
			return i;
	return KEPT;
}

static bool keep(struct mux_session *session)
{
	unsigned i = place_of(NULL);

	if (i == KEPT)
		return false;
	kept[i].session = session;
	kept[i].untaken = 0;
	return true;
}

static void on_send(void *userdata, unsigned lane, const struct iovec *parts, size_t n_parts)
{
	(void)userdata;
	cell_assert(lane < MUX_LANES);
	for (size_t i = 0; i < n_parts; i++) {
		const uint8_t *bytes = parts[i].iov_base;

		cell_assert(parts[i].iov_len > 0);
		cell_assert(bytes[0] + bytes[parts[i].iov_len - 1] >= 0); /* readable */
		over += room == 0 ? parts[i].iov_len : 0;
	}
}

static size_t on_room(void *userdata)
{
	(void)userdata;
	return room;
}

static void on_hello(void *userdata, const char *node, uint64_t capabilities)
{
	(void)userdata;
	(void)capabilities;
	cell_assert(*node && strlen(node) <= MUX_NAME_MAX);
}

/* Each owner does something else. */
static void on_open(void *userdata, struct mux_session *session, const struct mux_request *request)
{
	(void)userdata;
	cell_assert(*request->cell && strlen(request->cell) <= MUX_NAME_MAX &&
		    strlen(request->as_cell) <= MUX_NAME_MAX && !session->is_ours);
	if (request->instance == 1 || !keep(session))
		mux_close(mux, session, CELL_NOT_FOUND, "no such cell");
	else if (request->instance != 2)
		mux_accept(mux, session);
}

static void on_accepted(void *userdata, struct mux_session *session)
{
	(void)userdata;
	cell_assert(session->is_ours && place_of(session) < KEPT);
}

static void on_data(void *userdata, struct mux_session *session, const uint8_t *bytes, size_t len)
{
	unsigned i = place_of(session);

	(void)userdata;
	cell_assert(i < KEPT && len > 0 && len <= MUX_CHUNK_MAX);
	if (bytes[0] == 'x') {
		kept[i].session = NULL;
		mux_close(mux, session, 0, "seen enough");
		return;
	}
	kept[i].untaken += len;
	cell_assert(kept[i].untaken <= MUX_WINDOW_MAX);
	if (bytes[0] == 't') {
		mux_taken(mux, session, kept[i].untaken);
		kept[i].untaken = 0;
	}
}

static void on_end(void *userdata, struct mux_session *session, bool was_accepted,
		   const struct cell_error *why)
{
	unsigned i = place_of(session);

	(void)userdata;
	(void)was_accepted;
	cell_assert(i < KEPT && strlen(why->text) < CELL_ERROR_TEXT_MAX);
	kept[i].session = NULL;
	if (session->id % 3)
		mux_close(mux, session, 0, NULL);
}

static void on_parcel(void *userdata, const char *topic, const uint8_t *bytes, size_t len)
{
	(void)userdata;
	cell_assert(*topic && strlen(topic) <= MUX_NAME_MAX && len <= MUX_CHUNK_MAX);
	if (len && bytes[len - 1] == 'r')
		(void)mux_send_parcel(mux, topic, bytes, len);
}

static void on_mesh(void *userdata, const uint8_t *bytes, size_t len)
{
	(void)userdata;
	cell_assert(len <= MUX_CHUNK_MAX);
	(void)mux_send_mesh(mux, bytes, len);
}

static void on_round_trip(void *userdata, uint64_t rtt_ns)
{
	(void)userdata;
	cell_assert(rtt_ns > 0);
}

static const struct mux_events events = {
	.send = on_send, .room = on_room, .on_hello = on_hello, .on_open = on_open,
	.on_accepted = on_accepted, .on_data = on_data, .on_end = on_end,
	.on_parcel = on_parcel, .on_mesh = on_mesh, .on_round_trip = on_round_trip,
};

static int arrive(unsigned lane, const uint8_t *bytes, size_t len)
{
	struct cell_error err = { .code = 0 };
	uint8_t *copy = malloc(len ? len : 1); /* so that a step too far is seen */
	int r = 0;

	cell_assert(copy);
	memcpy(copy, bytes, len);
	for (size_t at = 0, n; r >= 0 && at < len; at += n)
		r = mux_take(mux, lane, copy + at, len - at, &n, now, &err);
	free(copy);
	cell_assert(r >= 0 || (r == -EPROTO && err.code == r && *err.text));
	return r < 0 ? r : 0;
}

static void open_one(void)
{
	struct mux_request request = { .cell = "greeter", .as_cell = "" };
	struct mux_session *session;

	if (place_of(NULL) < KEPT && mux_open(mux, &request, NULL, now, &session, NULL) == 0)
		cell_assert(keep(session));
}

static void send_all(size_t len)
{
	static const uint8_t bytes[MUX_CHUNK_MAX];
	struct mux_turn turn;

	for (unsigned i = 0; i < KEPT; i++)
		if (kept[i].session)
			mux_ready(mux, kept[i].session, now);
	while (mux_next(mux, now, &turn))
		mux_send(mux, turn.session, bytes, len < turn.max ? len : turn.max, false);
}

static void take_all(void)
{
	for (unsigned i = 0; i < KEPT; i++)
		if (kept[i].session && kept[i].untaken) {
			mux_taken(mux, kept[i].session, kept[i].untaken);
			kept[i].untaken = 0;
		}
}

static int act(unsigned what, const uint8_t *bytes, size_t len)
{
	switch (what) {
	case 6: open_one(); break;
	case 7: send_all(len * 128); break;
	case 8: now += len * 100000000; return mux_tick(mux, now, NULL);
	case 9: room = 0; break;
	case 10: room = 1 << 20; over = 0; break;
	case 11: take_all(); break;
	default: return what < MUX_LANES ? arrive(what, bytes, len) : 0;
	}
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = data + size;
	int r = 0;

	memset(kept, 0, sizeof kept);
	room = 1 << 20;
	over = 0;
	now = 1000000000000;
	mux = mux_new("node1", 0, true, &events, NULL, now);
	cell_assert(mux);
	while (r == 0 && end - data >= 2) {
		size_t len = data[1], left = (size_t)(end - data) - 2;

		len = len < left ? len : left;
		r = act(data[0], data + 2, len);
		data += 2 + len;
		/* Parcels and answers; credit, and what little we say ourselves. */
		cell_assert(over <= 256 * 1024 + size * 64);
		cell_assert(mux_stats(mux)->sessions <= MUX_SESSIONS_MAX);
	}
	mux_break(mux, &(struct cell_error){ .code = CELL_UNAVAILABLE, .text = "lost" });
	mux_free(mux);
	return 0;
}
