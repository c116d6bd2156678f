#include "inside.h"

#include <errno.h>
#include <stdlib.h>

#define HELLO_BODY_MAX (2 + 1 + MUX_NAME_MAX + 8)

bool mux_read_text(struct cell_reader *reader, char out[static MUX_NAME_MAX + 1])
{
	size_t len = cell_read_u8(reader);
	const uint8_t *bytes = cell_read_bytes(reader, len);

	if (!bytes || len > MUX_NAME_MAX)
		return false;
	for (size_t i = 0; i < len; i++)
		if (bytes[i] < ' ' || bytes[i] == 0x7f)
			return false;
	if (len)
		memcpy(out, bytes, len);
	out[len] = '\0';
	return true;
}

void mux_write_text(struct cell_writer *writer, const char *text)
{
	size_t len = strnlen(text, MUX_NAME_MAX);
	uint8_t *room;

	cell_write_u8(writer, (uint8_t)len);
	room = cell_write_room(writer, len);
	if (room && len)
		memcpy(room, text, len);
}

/* ---- hello ----------------------------------------------------------------- */

/*
 * On every lane, as nobody knows which one is heard first; so no side waits for the other's
 * before it speaks.
 */
static void say_hello(struct mux *mux, const char *node, uint64_t capabilities)
{
	uint8_t body[HELLO_BODY_MAX];
	struct cell_writer writer = cell_writer(body, sizeof body);

	cell_write_u16(&writer, MUX_VERSION);
	mux_write_text(&writer, node);
	cell_write_u64(&writer, capabilities);
	for (unsigned lane = 0; lane < MUX_LANES; lane++)
		mux_put(mux, lane, RECORD_HELLO, 0, body, (size_t)(writer.at - body));
}

static int take_hello(struct mux *mux, unsigned lane, const struct record *record,
		      struct cell_error *err)
{
	struct cell_reader reader = cell_reader(record->body, record->length);
	char node[MUX_NAME_MAX + 1];
	uint64_t capabilities;
	uint16_t version;

	if (record->type != RECORD_HELLO)
		return cell_fail(err, -EPROTO, "a record of type %u instead of hello",
				 (unsigned)record->type);
	version = cell_read_u16(&reader);
	if (!reader.failed && version != MUX_VERSION)
		return cell_fail(err, -EPROTO, "version %u of the link protocol, ours is %u",
				 version, MUX_VERSION);
	if (!mux_read_text(&reader, node) || !*node)
		return cell_fail(err, -EPROTO, "a hello without a name");
	capabilities = cell_read_u64(&reader);
	if (reader.failed)
		return cell_fail(err, -EPROTO, "a hello of %u bytes",
				 (unsigned)record->length);
	mux->lanes[lane].has_begun = true;
	if (!mux->has_greeted) {
		mux->has_greeted = true;
		mux->events->on_hello(mux->userdata, node, capabilities);
	}
	return 0;
}

/* ---- pings ----------------------------------------------------------------- */

static void send_ping(struct mux *mux)
{
	uint8_t body[sizeof mux->ping];

	mux->ping++;
	mux->ping_sent_ns[mux->ping % MUX_PINGS] = mux->now_ns;
	mux->pinged_at_ns = mux->now_ns;
	if (!mux->is_asking) {
		mux->is_asking = true;
		mux->asked_at_ns = mux->now_ns;
	}
	cell_store_u64(body, mux->ping);
	mux_put(mux, 0, RECORD_PING, 0, body, sizeof body);
}

static int take_ping(struct mux *mux, const struct record *record, struct cell_error *err)
{
	if (record->length != sizeof(uint64_t))
		return cell_fail(err, -EPROTO, "a ping of %u bytes",
				 (unsigned)record->length);
	/* Who pings on without reading the answers is not to fill our queue. */
	if (mux_may_put(mux, RECORD_HEADER_SIZE + record->length))
		mux_put(mux, 0, RECORD_PONG, 0, record->body, record->length);
	return 0;
}

static int take_pong(struct mux *mux, const struct record *record, struct cell_error *err)
{
	uint64_t ping = record->length == sizeof ping ? cell_load_u64(record->body) : 0;
	uint64_t sent_ns, rtt_ns;

	if (ping == 0 || ping > mux->ping)
		return cell_fail(err, -EPROTO, "a pong of %u bytes for no ping",
				 (unsigned)record->length);
	if (mux->ping - ping >= MUX_PINGS)
		return 0;
	sent_ns = mux->ping_sent_ns[ping % MUX_PINGS];
	mux->ping_sent_ns[ping % MUX_PINGS] = 0;
	/* We were stopped while it was under way: nobody knows how long it took. */
	if (sent_ns == 0 || mux->now_ns - mux->ticked_at_ns > MUX_TICK_LATE_NS)
		return 0;
	rtt_ns = mux->now_ns > sent_ns ? mux->now_ns - sent_ns : 1;
	mux->rtt_ns = mux->rtt_ns ? (mux->rtt_ns * 3 + rtt_ns) / 4 : rtt_ns;
	if (mux->least_rtt_ns == 0 || rtt_ns < mux->least_rtt_ns)
		mux->least_rtt_ns = rtt_ns;
	else
		mux->least_rtt_ns += (rtt_ns - mux->least_rtt_ns) / 64;
	mux->expects = false;
	mux->events->on_round_trip(mux->userdata, rtt_ns);
	return 0;
}

uint64_t mux_rtt_ns(const struct mux *mux)
{
	return mux->rtt_ns;
}

/* ---- parcels and the mesh -------------------------------------------------- */

bool mux_send_parcel(struct mux *mux, const char *topic, const void *bytes, size_t len)
{
	uint8_t head[RECORD_HEADER_SIZE + 1 + MUX_NAME_MAX];
	struct cell_writer writer = cell_writer(head + RECORD_HEADER_SIZE, 1 + MUX_NAME_MAX);
	struct iovec parts[2] = { { head, 0 }, { (void *)(uintptr_t)bytes, len } };

	if (len > RECORD_DATA_MAX || !mux_may_put(mux, len)) {
		mux->stats.parcels_dropped++;
		return false;
	}
	mux_write_text(&writer, topic);
	parts[0].iov_len = (size_t)(writer.at - head);
	record_encode(head, RECORD_PARCEL, parts[0].iov_len - RECORD_HEADER_SIZE + len, 0);
	mux->stats.records_out++;
	mux->stats.parcels_out++;
	mux->expects = true;
	mux->events->send(mux->userdata, 0, parts, len ? 2 : 1);
	return true;
}

static int take_parcel(struct mux *mux, const struct record *record, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(record->body, record->length);
	char topic[MUX_NAME_MAX + 1];

	if (!mux_read_text(&reader, topic) || !*topic ||
	    (size_t)(reader.end - reader.at) > RECORD_DATA_MAX)
		return cell_fail(err, -EPROTO, "a malformed parcel of %u bytes",
				 (unsigned)record->length);
	mux->stats.parcels_in++;
	mux->events->on_parcel(mux->userdata, topic, reader.at,
			       (size_t)(reader.end - reader.at));
	return 0;
}

bool mux_send_mesh(struct mux *mux, const void *bytes, size_t len)
{
	if (len > RECORD_DATA_MAX || !mux_may_put(mux, len))
		return false;
	mux->expects = true;
	mux_put(mux, 0, RECORD_MESH, 0, bytes, len);
	return true;
}

static int take_mesh(struct mux *mux, const struct record *record, struct cell_error *err)
{
	if (record->length > RECORD_DATA_MAX)
		return cell_fail(err, -EPROTO, "a mesh record of %u bytes, limit %u",
				 (unsigned)record->length, RECORD_DATA_MAX);
	mux->events->on_mesh(mux->userdata, record->body, record->length);
	return 0;
}

/* ---- records in ------------------------------------------------------------ */

/* Those of the link itself, on lane 0. */
static int take_control(struct mux *mux, const struct record *record, struct cell_error *err)
{
	switch (record->type) {
	case RECORD_CREDIT: return flow_take_credit(mux, record, err);
	case RECORD_PING: return take_ping(mux, record, err);
	case RECORD_PONG: return take_pong(mux, record, err);
	case RECORD_PARCEL: return take_parcel(mux, record, err);
	case RECORD_MESH: return take_mesh(mux, record, err);
	default: return 1;
	}
}

/* Those of sessions, on the others. */
static int take_session(struct mux *mux, unsigned lane, const struct record *record,
			struct cell_error *err)
{
	switch (record->type) {
	case RECORD_OPEN: return session_take_open(mux, lane, record, err);
	case RECORD_ACCEPT: return session_take_accept(mux, lane, record, err);
	case RECORD_CLOSE: return session_take_close(mux, lane, record, err);
	case RECORD_RETURN: return flow_take_return(mux, lane, record, err);
	default: return 1;
	}
}

static int take_other(struct mux *mux, unsigned lane, const struct record *record,
		      struct cell_error *err)
{
	int r;

	if (!mux->lanes[lane].has_begun)
		return take_hello(mux, lane, record, err);
	r = lane == 0 ? take_control(mux, record, err) : take_session(mux, lane, record, err);
	if (r != 1 || record->type & RECORD_SKIPPABLE)
		return r < 0 ? r : 0;
	return cell_fail(err, -EPROTO, "a record of type %u on lane %u",
			 (unsigned)record->type, lane);
}

int mux_take(struct mux *mux, unsigned lane, const uint8_t *bytes, size_t len,
	     size_t *ret_used, uint64_t now_ns, struct cell_error *err)
{
	struct mux_lane *from = &mux->lanes[lane];
	const uint8_t *at = bytes;
	struct record record;
	int r;

	cell_assert(lane < MUX_LANES);
	mux->heard_at_ns = mux_clock(mux, now_ns);
	mux->is_asking = false;
	r = record_next(&from->reader, &at, bytes + len, &record, err);
	*ret_used = (size_t)(at - bytes);
	if (r != 0)
		return r == RECORD_NONE ? 0 : r;
	mux->stats.records_in++;
	if (__builtin_expect(record.type == RECORD_DATA && from->has_begun && lane, 1))
		return flow_take_data(mux, lane, &record, err);
	r = take_other(mux, lane, &record, err);
	return r < 0 ? r : MUX_WORK;
}

/* ---- time ------------------------------------------------------------------ */

/* Old traffic counts for less and less when lanes are chosen. */
static void sweep(struct mux *mux)
{
	mux->swept_at_ns = mux->now_ns;
	for (unsigned i = 1; i < MUX_LANES; i++)
		mux->lanes[i].load /= 2;
	session_sweep(mux);
}

/* Whoever was stopped has heard nothing meanwhile, and knows nothing of the other end. */
static void start_over(struct mux *mux)
{
	mux->heard_at_ns = mux->now_ns;
	mux->is_asking = false;
	memset(mux->ping_sent_ns, 0, sizeof mux->ping_sent_ns);
	send_ping(mux);
}

static uint64_t ping_interval_ns(const struct mux *mux)
{
	const bool is_heard = mux->now_ns - mux->heard_at_ns < MUX_TICK_NS;

	if (mux->expects || (mux->stats.sessions > 0 && !is_heard))
		return MUX_PING_BUSY_NS;
	return MUX_PING_IDLE_NS;
}

int mux_tick(struct mux *mux, uint64_t now_ns, struct cell_error *err)
{
	uint64_t gap_ns;

	if (mux->is_broken)
		return 0;
	now_ns = mux_clock(mux, now_ns);
	gap_ns = now_ns - mux->ticked_at_ns;
	mux->ticked_at_ns = now_ns;
	if (gap_ns > MUX_TICK_LATE_NS) {
		start_over(mux);
		return 0;
	}
	if (mux->is_asking && now_ns - mux->asked_at_ns >= MUX_PATIENCE_NS &&
	    now_ns - mux->heard_at_ns >= MUX_SILENCE_NS)
		return cell_fail(err, CELL_UNAVAILABLE, "no sign of life for %llu ms",
				 (unsigned long long)(now_ns - mux->heard_at_ns) / 1000000);
	if (now_ns - mux->pinged_at_ns >= ping_interval_ns(mux))
		send_ping(mux);
	if (now_ns - mux->swept_at_ns >= MUX_PING_BUSY_NS)
		sweep(mux);
	return 0;
}

/* ---- life ------------------------------------------------------------------ */

struct mux *mux_new(const char *node, uint64_t capabilities, bool is_outgoing,
		    const struct mux_events *events, void *userdata, uint64_t now_ns)
{
	struct mux *mux = calloc(1, sizeof *mux);

	if (!mux)
		return NULL;
	mux->events = events;
	mux->userdata = userdata;
	mux->is_outgoing = is_outgoing;
	mux->next_id = is_outgoing ? 1 : 2;
	mux->pool = MUX_POOL_BYTES;
	mux->now_ns = mux->heard_at_ns = mux->ticked_at_ns = mux->swept_at_ns = now_ns;
	list_init(&mux->live);
	list_init(&mux->ended);
	list_init(&mux->light);
	list_init(&mux->heavy);
	say_hello(mux, node, capabilities);
	send_ping(mux);
	return mux;
}

static void free_ring(struct list *ring)
{
	while (!list_is_empty(ring)) {
		struct session *session = list_entry(ring->next, struct session, all);

		list_unlink(&session->all);
		free(session);
	}
}

void mux_free(struct mux *mux)
{
	if (!mux)
		return;
	free_ring(&mux->live);
	free_ring(&mux->ended);
	free(mux);
}

const struct mux_stats *mux_stats(const struct mux *mux)
{
	return &mux->stats;
}
