#include "inside.h"

#include <errno.h>
#include <stdlib.h>

#define OPEN_BODY_MAX  (4 + 8 + 32 + 2 * (1 + MUX_NAME_MAX) + 1)
#define CLOSE_BODY_MAX (1 + CELL_ERROR_TEXT_MAX)

static bool is_ours(const struct mux *mux, uint64_t id)
{
	return (id & 1) == mux->is_outgoing;
}

/* ---- the table ------------------------------------------------------------- */

static struct session *session_new(struct mux *mux, uint64_t id, unsigned lane)
{
	struct session *session = calloc(1, sizeof *session);
	struct session **bucket = &mux->buckets[id & (MUX_BUCKETS - 1)];

	if (!session)
		return NULL;
	session->public.id = id;
	session->public.is_ours = is_ours(mux, id);
	session->lane = (uint8_t)lane;
	session->is_light = true;
	session->opened_at_ns = mux->now_ns;
	session->next_in_bucket = *bucket;
	*bucket = session;
	list_append(&mux->live, &session->all);
	flow_begin(mux, session);
	mux->lanes[lane].n_sessions++;
	mux->stats.sessions++;
	return session;
}

static void session_free(struct mux *mux, struct session *session)
{
	struct session **at = &mux->buckets[session->public.id & (MUX_BUCKETS - 1)];

	while (*at != session)
		at = &(*at)->next_in_bucket;
	*at = session->next_in_bucket;
	list_unlink(&session->turn);
	list_unlink(&session->all);
	flow_end(mux, session);
	mux->lanes[session->lane].n_sessions--;
	mux->stats.sessions--;
	free(session);
}

/* It is over for the other end; its owner may still know it. */
static void leave(struct mux *mux, struct session *session)
{
	mux->n_opening -= session->state == SESSION_OPENING;
	mux->n_asked -= session->state == SESSION_ASKED;
	mux->stats.refused += session->state == SESSION_OPENING;
	session->state = SESSION_ENDED;
	session->room = 0;
	list_unlink(&session->turn);
	list_unlink(&session->all);
	list_append(&mux->ended, &session->all);
}

static void end(struct mux *mux, struct session *session, const struct cell_error *why)
{
	bool was_accepted = session->state == SESSION_OPEN;

	leave(mux, session);
	mux->events->on_end(mux->userdata, &session->public, was_accepted, why);
}

int session_seek(const struct mux *mux, unsigned lane, const struct record *record,
		 struct session **ret_session, struct cell_error *err)
{
	struct session *session = session_find(mux, record->session);
	uint64_t id = record->session;

	if (!session &&
	    (id == 0 || (is_ours(mux, id) ? id >= mux->next_id : id > mux->last_opened)))
		return cell_fail(
			err, -EPROTO,
			"a record of type %u for session %llu, which was never opened",
			(unsigned)record->type, (unsigned long long)id);
	if (session && session->lane != lane)
		return cell_fail(err, -EPROTO, "a record of session %llu on lane %u, not %u",
				 (unsigned long long)id, lane, (unsigned)session->lane);
	*ret_session = session && session->state != SESSION_ENDED ? session : NULL;
	return 0;
}

/* ---- beginning ------------------------------------------------------------- */

/* The one with the least to carry lately, so that large transfers spread. */
static unsigned choose_lane(const struct mux *mux)
{
	uint64_t least = UINT64_MAX;
	unsigned lane = 1;

	for (unsigned i = 1; i < MUX_LANES; i++) {
		uint64_t load = mux->lanes[i].load + mux->lanes[i].n_sessions * 65536ull;

		if (load < least) {
			least = load;
			lane = i;
		}
	}
	return lane;
}

static void send_open(struct mux *mux, const struct session *session,
		      const struct mux_request *request)
{
	uint8_t body[OPEN_BODY_MAX];
	struct cell_writer writer = cell_writer(body, sizeof body);

	cell_write_u32(&writer, session->window);
	cell_write_u64(&writer, request->instance);
	for (unsigned i = 0; i < 4; i++)
		cell_write_u64(&writer, request->channels[i]);
	mux_write_text(&writer, request->cell);
	mux_write_text(&writer, request->as_cell);
	if (request->flags)
		cell_write_u8(&writer, request->flags);
	mux_put(mux, session->lane, RECORD_OPEN, session->public.id, body,
		(size_t)(writer.at - body));
}

static int may_open(const struct mux *mux, const struct mux_request *request,
		    struct cell_error *err)
{
	if (mux->is_broken || mux->next_id > RECORD_SESSION_MAX)
		return cell_fail(err, CELL_UNAVAILABLE, "the link is %s",
				 mux->is_broken ? "lost" : "used up");
	if (mux->n_opening >= MUX_OPENING_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%u connections to that node are being made, limit %u",
				 mux->n_opening, MUX_OPENING_MAX);
	if (mux->stats.sessions >= MUX_SESSIONS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%u connections to that node, limit %u", mux->stats.sessions,
				 MUX_SESSIONS_MAX);
	if (!*request->cell || strlen(request->cell) > MUX_NAME_MAX ||
	    strlen(request->as_cell) > MUX_NAME_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the name of a cell has 1 to %d bytes", MUX_NAME_MAX);
	return 0;
}

int mux_open(struct mux *mux, const struct mux_request *request, void *owner, uint64_t now_ns,
	     struct mux_session **ret_session, struct cell_error *err)
{
	int r = may_open(mux, request, err);
	struct session *session;

	if (r < 0)
		return r;
	(void)mux_clock(mux, now_ns);
	session = session_new(mux, mux->next_id, choose_lane(mux));
	if (!session)
		return cell_fail(err, -ENOMEM, "a session");
	mux->next_id += 2;
	mux->n_opening++;
	mux->stats.opened++;
	session->public.owner = owner;
	session->state = SESSION_OPENING;
	send_open(mux, session, request);
	*ret_session = &session->public;
	return 0;
}

static int read_open(const struct record *record, uint32_t *ret_window,
		     struct mux_request *request, char cell[static MUX_NAME_MAX + 1],
		     char as_cell[static MUX_NAME_MAX + 1])
{
	struct cell_reader reader = cell_reader(record->body, record->length);

	*ret_window = cell_read_u32(&reader);
	request->instance = cell_read_u64(&reader);
	for (unsigned i = 0; i < 4; i++)
		request->channels[i] = cell_read_u64(&reader);
	request->cell = cell;
	request->as_cell = as_cell;
	if (!mux_read_text(&reader, cell) || !mux_read_text(&reader, as_cell) || !*cell ||
	    *ret_window < MUX_WINDOW_MIN || *ret_window > MUX_WINDOW_MAX)
		return -EPROTO;
	request->flags = reader.at < reader.end ? cell_read_u8(&reader) : 0;
	return 0;
}

static void send_close(struct mux *mux, unsigned lane, uint64_t id, int code,
		       const char *text)
{
	uint8_t body[CLOSE_BODY_MAX];
	size_t len = text ? strnlen(text, CELL_ERROR_TEXT_MAX - 1) : 0;

	body[0] = (uint8_t)cell_status_to_wire(code);
	if (len)
		memcpy(body + 1, text, len);
	mux_put(mux, lane, RECORD_CLOSE, id, body, 1 + len);
}

/* A limit is reached. Who asks on without reading the answers is not to fill our queue. */
static int turn_away(struct mux *mux, unsigned lane, uint64_t id, struct cell_error *err)
{
	if (!mux_may_put(mux, CLOSE_BODY_MAX))
		return cell_fail(err, -EPROTO,
				 "it opens sessions and does not read the answers");
	mux->stats.refused++;
	send_close(mux, lane, id, CELL_RESOURCE_EXHAUSTED,
		   "the node has too many connections from this one");
	return 0;
}

int session_take_open(struct mux *mux, unsigned lane, const struct record *record,
		      struct cell_error *err)
{
	char cell[MUX_NAME_MAX + 1], as_cell[MUX_NAME_MAX + 1];
	uint64_t id = record->session;
	struct mux_request request;
	struct session *session;
	uint32_t window;

	if (is_ours(mux, id) || id <= mux->lanes[lane].last_opened || session_find(mux, id))
		return cell_fail(err, -EPROTO, "session %llu is opened out of order",
				 (unsigned long long)id);
	if (read_open(record, &window, &request, cell, as_cell) < 0)
		return cell_fail(err, -EPROTO, "a malformed open record of %u bytes",
				 (unsigned)record->length);
	mux->lanes[lane].last_opened = id;
	if (id > mux->last_opened)
		mux->last_opened = id;
	mux->stats.opened++;
	if (mux->stats.sessions >= MUX_SESSIONS_MAX || mux->n_asked >= MUX_OPENING_MAX)
		return turn_away(mux, lane, id, err);
	session = session_new(mux, id, lane);
	if (!session)
		return turn_away(mux, lane, id, err);
	mux->n_asked++;
	session->state = SESSION_ASKED;
	session->credit = window;
	mux->events->on_open(mux->userdata, &session->public, &request);
	return 0;
}

void mux_accept(struct mux *mux, struct mux_session *public)
{
	struct session *session = session_of(public);
	uint8_t body[sizeof session->window];

	if (session->state != SESSION_ASKED)
		return;
	mux->n_asked--;
	cell_store_u32(body, session->window);
	mux_put(mux, session->lane, RECORD_ACCEPT, public->id, body, sizeof body);
	flow_open(mux, session, session->credit);
}

int session_take_accept(struct mux *mux, unsigned lane, const struct record *record,
			struct cell_error *err)
{
	struct session *session;
	uint32_t window;
	int r = session_seek(mux, lane, record, &session, err);

	if (r < 0 || !session)
		return r;
	window = record->length == sizeof window ? cell_load_u32(record->body) : 0;
	if (session->state != SESSION_OPENING || window < MUX_WINDOW_MIN ||
	    window > MUX_WINDOW_MAX)
		return cell_fail(err, -EPROTO, "an invalid accept record for session %llu",
				 (unsigned long long)record->session);
	mux->n_opening--;
	flow_open(mux, session, window);
	mux->events->on_accepted(mux->userdata, &session->public);
	return 0;
}

/* ---- ending ---------------------------------------------------------------- */

void mux_close(struct mux *mux, struct mux_session *public, int code, const char *text)
{
	struct session *session = session_of(public);

	if (session->state != SESSION_ENDED) {
		mux->stats.refused += session->state == SESSION_ASKED;
		send_close(mux, session->lane, public->id, code, text);
		leave(mux, session);
	}
	session_free(mux, session);
}

int session_take_close(struct mux *mux, unsigned lane, const struct record *record,
		       struct cell_error *err)
{
	struct session *session;
	struct cell_error why = { .code = 0 };
	size_t len = record->length ? record->length - 1 : sizeof why.text;
	int r = session_seek(mux, lane, record, &session, err);

	if (r < 0 || !session)
		return r;
	if (len >= sizeof why.text)
		return cell_fail(err, -EPROTO, "a close record of %u bytes",
				 (unsigned)record->length);
	why.code = cell_status_from_wire(record->body[0]);
	if (why.code == 0 && session->state == SESSION_OPENING)
		why.code = CELL_UNAVAILABLE;
	for (size_t i = 0; i < len; i++)
		why.text[i] = record->body[1 + i] < ' ' || record->body[1 + i] == 0x7f
				      ? '?'
				      : (char)record->body[1 + i];
	end(mux, session, &why);
	return 0;
}

void mux_break(struct mux *mux, const struct cell_error *why)
{
	mux->is_broken = true;
	while (!list_is_empty(&mux->live))
		end(mux, list_entry(mux->live.next, struct session, all), why);
}

static bool is_overdue(const struct mux *mux, const struct session *session)
{
	return session->state == SESSION_OPENING &&
	       mux->now_ns - session->opened_at_ns >= MUX_OPEN_TIMEOUT_NS;
}

void session_sweep(struct mux *mux)
{
	struct list *at = mux->live.next;

	while (at != &mux->live) {
		struct session *session = list_entry(at, struct session, all);
		struct cell_error why;

		at = at->next;
		flow_return_idle(mux, session);
		if (!is_overdue(mux, session))
			continue;
		(void)cell_fail(&why, CELL_UNAVAILABLE, "that node did not answer in %llu s",
				MUX_OPEN_TIMEOUT_NS / 1000000000);
		send_close(mux, session->lane, session->public.id, CELL_CANCELLED, why.text);
		end(mux, session, &why);
		at = mux->live.next; /* its owner may have closed others */
	}
}
