/*
 * The rules of a link, one by one: two ends whose lanes are buffers that the test carries over,
 * when and as far as it likes. tests/sim/gateway_mux.c tries them all at once.
 */
#include "gateway/mux/mux.h"
#include "gateway/mux/record.h"

#include <cell/bytes.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include "test.h"

#define MS     UINT64_C(1000000)
#define SECOND (1000 * MS)

struct side {
	struct mux *mux;
	uint8_t *lanes[MUX_LANES]; /* sent, and not carried over yet */
	size_t n[MUX_LANES];
	size_t room;
	bool takes; /* its readers take everything at once */

	char log[400]; /* what happened, in words */
	struct mux_session *asked, *ended;
	struct cell_error why;
	size_t got;
	uint64_t rtt_ns;
};

#define LANE_MAX (16u * 1024 * 1024)

static struct side a, b;
static struct cell_error err;
static uint64_t now;

static void note(struct side *side, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void note(struct side *side, const char *format, ...)
{
	size_t len = strlen(side->log);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(side->log + len, sizeof side->log - len, format, args);
	va_end(args);
}

static void must_have_noted(struct side *side, const char *text)
{
	ck_assert_str_eq(side->log, text);
	side->log[0] = '\0';
}

static void on_send(void *userdata, unsigned lane, const struct iovec *parts, size_t n_parts)
{
	struct side *side = userdata;

	for (size_t i = 0; i < n_parts; i++) {
		ck_assert_uint_le(side->n[lane] + parts[i].iov_len, LANE_MAX);
		memcpy(side->lanes[lane] + side->n[lane], parts[i].iov_base, parts[i].iov_len);
		side->n[lane] += parts[i].iov_len;
	}
}

static size_t on_room(void *userdata)
{
	return ((struct side *)userdata)->room;
}

static void on_hello(void *userdata, const char *node, uint64_t capabilities)
{
	note(userdata, "hello %s %llu;", node, (unsigned long long)capabilities);
}

static void on_open(void *userdata, struct mux_session *session, const struct mux_request *request)
{
	struct side *side = userdata;

	note(side, "open %s/%llu as '%s' %llx;", request->cell, (unsigned long long)request->instance,
	     request->as_cell, (unsigned long long)request->channels[3]);
	side->asked = session;
}

static void on_accepted(void *userdata, struct mux_session *session)
{
	(void)session;
	note(userdata, "accepted;");
}

static void on_data(void *userdata, struct mux_session *session, const uint8_t *bytes, size_t len)
{
	struct side *side = userdata;

	(void)bytes;
	side->got += len;
	if (side->takes)
		mux_taken(side->mux, session, len);
}

static void on_end(void *userdata, struct mux_session *session, bool was_accepted,
		   const struct cell_error *why)
{
	struct side *side = userdata;

	note(side, "%s %s %s;", was_accepted ? "closed" : "refused", cell_status_name(why->code),
	     why->text);
	side->ended = session;
}

static void on_parcel(void *userdata, const char *topic, const uint8_t *bytes, size_t len)
{
	note(userdata, "parcel %s %.*s;", topic, (int)len, (const char *)bytes);
}

static void on_mesh(void *userdata, const uint8_t *bytes, size_t len)
{
	note(userdata, "mesh %.*s;", (int)len, (const char *)bytes);
}

static void on_round_trip(void *userdata, uint64_t rtt_ns)
{
	((struct side *)userdata)->rtt_ns = rtt_ns;
}

static const struct mux_events events = {
	.send = on_send, .room = on_room, .on_hello = on_hello, .on_open = on_open,
	.on_accepted = on_accepted, .on_data = on_data, .on_end = on_end,
	.on_parcel = on_parcel, .on_mesh = on_mesh, .on_round_trip = on_round_trip,
};

/* All of BYTES, whatever they are. */
static int take(struct mux *mux, unsigned lane, const uint8_t *bytes, size_t len)
{
	int r = 0;

	for (size_t at = 0, n; r >= 0 && at < len; at += n)
		r = mux_take(mux, lane, bytes + at, len - at, &n, now, &err);
	return r < 0 ? r : 0;
}

/* What FROM has sent on LANE arrives. */
static int carry_lane(struct side *from, unsigned lane)
{
	struct side *to = from == &a ? &b : &a;
	size_t n = from->n[lane];

	from->n[lane] = 0;
	return take(to->mux, lane, from->lanes[lane], n);
}

/* All that was sent arrives, and what is sent for it, too. */
static void carry(void)
{
	bool any = true;

	while (any) {
		any = false;
		for (unsigned lane = 0; lane < MUX_LANES; lane++) {
			any = any || a.n[lane] || b.n[lane];
			ck_assert_ok(carry_lane(&a, lane), &err);
			ck_assert_ok(carry_lane(&b, lane), &err);
		}
	}
}

static void side_init(struct side *side, const char *node, bool is_outgoing)
{
	*side = (struct side){ .room = 1 << 20, .takes = true };
	for (unsigned lane = 0; lane < MUX_LANES; lane++)
		ck_assert_ptr_nonnull(side->lanes[lane] = malloc(LANE_MAX));
	side->mux = mux_new(node, 5, is_outgoing, &events, side, now);
	ck_assert_ptr_nonnull(side->mux);
}

static void setup(void)
{
	now = 100 * SECOND;
	side_init(&a, "node1", true);
	side_init(&b, "node2", false);
}

static void setup_greeted(void)
{
	setup();
	carry();
	a.log[0] = b.log[0] = '\0';
}

static void side_deinit(struct side *side)
{
	mux_break(side->mux, &(struct cell_error){ .code = CELL_UNAVAILABLE, .text = "lost" });
	mux_free(side->mux);
	for (unsigned lane = 0; lane < MUX_LANES; lane++)
		free(side->lanes[lane]);
}

static void teardown(void)
{
	side_deinit(&a);
	side_deinit(&b);
}

static const struct mux_request request = { .cell = "greeter", .as_cell = "shop", .instance = 9,
					    .channels = { [3] = 0xf0 } };

static struct mux_session *open_from(struct side *side)
{
	struct mux_session *session;

	ck_assert_int_eq(mux_open(side->mux, &request, NULL, now, &session, &err), 0);
	return session;
}

/* A session from a to b, accepted. */
static struct mux_session *join(void)
{
	struct mux_session *session = open_from(&a);

	carry();
	mux_accept(b.mux, b.asked);
	carry();
	a.log[0] = b.log[0] = '\0';
	return session;
}

/* Send as much of SIDE's sessions as may go; how much that was. */
static size_t send_all(struct side *side)
{
	static const uint8_t bytes[MUX_CHUNK_MAX];
	struct mux_turn turn;
	size_t sent = 0;

	while (mux_next(side->mux, now, &turn)) {
		mux_send(side->mux, turn.session, bytes, turn.max, true);
		sent += turn.max;
	}
	return sent;
}

/* ---- hello ------------------------------------------------------------------------------ */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(each_end_says_hello_once)
{
	carry();
	must_have_noted(&a, "hello node2 5;");
	must_have_noted(&b, "hello node1 5;");
}

TEST(a_lane_may_be_heard_before_lane_0)
{
	(void)open_from(&a);
	ck_assert_int_eq(carry_lane(&a, 1), 0);
	must_have_noted(&b, "hello node1 5;open greeter/9 as 'shop' f0;");
}

/* A record from a that mux.c would never send. */
static int send_raw(unsigned lane, uint8_t type, uint64_t session, const void *body, size_t len)
{
	uint8_t bytes[RECORD_HEADER_SIZE + 300];

	record_encode(bytes, type, len, session);
	if (len)
		memcpy(bytes + RECORD_HEADER_SIZE, body, len);
	return take(b.mux, lane, bytes, RECORD_HEADER_SIZE + len);
}

TEST(another_version_ends_the_link)
{
	ck_assert_int_eq(send_raw(0, RECORD_HELLO, 0, "\2\0\5node1\0\0\0\0\0\0\0\0", 16), -EPROTO);
	ck_assert_str_eq(err.text, "version 2 of the link protocol, ours is 1");
	ck_assert_int_eq(send_raw(3, RECORD_DATA, 1, "x", 1), -EPROTO);
	ck_assert_str_eq(err.text, "a record of type 4 instead of hello");
}

TEST_DEFAULTS(.before = setup_greeted, .after = teardown);

TEST(unknown_records_are_skipped_only_if_they_say_so)
{
	ck_assert_int_eq(send_raw(0, RECORD_SKIPPABLE | 3, 0, "what", 4), 0);
	ck_assert_int_eq(send_raw(2, RECORD_SKIPPABLE | 3, 17, "what", 4), 0);
	ck_assert_int_eq(send_raw(2, 99, 17, "what", 4), -EPROTO);
	ck_assert_str_eq(err.text, "a record of type 99 on lane 2");
}

/* ---- sessions --------------------------------------------------------------------------- */

TEST(a_session_is_asked_for_and_accepted)
{
	struct mux_session *session = open_from(&a), *other = open_from(&b);
	static const uint8_t bytes[5000];
	struct mux_turn turn;

	ck_assert(session->id % 2 == 1 && other->id % 2 == 0);
	mux_ready(a.mux, session, now - 3 * MS); /* nothing leaves before it is accepted */
	ck_assert(!mux_next(a.mux, now, &turn) && mux_is_waiting(session));
	carry();
	must_have_noted(&b, "open greeter/9 as 'shop' f0;");
	ck_assert_ptr_eq(session->owner, NULL);

	now += 7 * MS;
	mux_accept(b.mux, b.asked);
	carry();
	must_have_noted(&a, "open greeter/9 as 'shop' f0;accepted;");
	ck_assert(mux_next(a.mux, now, &turn));
	ck_assert_ptr_eq(turn.session, session);
	ck_assert_uint_eq(turn.waited_ns, 10 * MS);
	mux_send(a.mux, session, bytes, sizeof bytes, false);
	ck_assert(!mux_next(a.mux, now, &turn) && !mux_is_waiting(session));
	carry();
	ck_assert_uint_eq(b.got, 5000);
}

TEST(a_refusal_says_why)
{
	struct mux_session *session = open_from(&a);

	carry();
	mux_close(b.mux, b.asked, CELL_PERMISSION_DENIED, "it does not serve you");
	carry();
	must_have_noted(&a, "refused PERMISSION_DENIED it does not serve you;");
	ck_assert_ptr_eq(a.ended, session);
	mux_close(a.mux, session, 0, NULL);
	ck_assert_uint_eq(mux_stats(a.mux)->sessions, 0);
	ck_assert_uint_eq(mux_stats(b.mux)->sessions, 0);
	ck_assert_uint_eq(mux_stats(b.mux)->refused, 1);
}

TEST(an_opener_that_gives_up_is_heard)
{
	struct mux_session *session = open_from(&a);

	carry();
	mux_close(a.mux, session, CELL_CANCELLED, NULL);
	carry();
	must_have_noted(&b, "open greeter/9 as 'shop' f0;refused CANCELLED ;");
	mux_accept(b.mux, b.asked); /* a late answer is none */
	mux_close(b.mux, b.asked, 0, NULL);
	carry();
	must_have_noted(&a, "");
}

TEST(what_was_sent_before_the_end_arrives)
{
	struct mux_session *session = join();

	mux_ready(a.mux, session, now);
	ck_assert_uint_eq(send_all(&a), MUX_WINDOW_START);
	mux_close(a.mux, session, 0, "that is all");
	b.takes = false;
	carry();
	ck_assert_uint_eq(b.got, MUX_WINDOW_START);
	must_have_noted(&b, "closed OK that is all;");
	mux_taken(b.mux, b.ended, 1000); /* its owner hands over the rest */
	mux_close(b.mux, b.ended, 0, NULL);
}

TEST(both_may_close_at_once)
{
	struct mux_session *session = join();

	mux_ready(a.mux, session, now);
	(void)send_all(&a);
	mux_close(a.mux, session, 0, NULL);
	mux_close(b.mux, b.asked, 0, NULL);
	carry();
	must_have_noted(&a, "");
	must_have_noted(&b, "");
}

TEST(a_lost_link_ends_them_all)
{
	struct mux_session *open = join(), *opening = open_from(&a), *session;

	(void)opening;
	mux_break(a.mux, &(struct cell_error){ .code = CELL_UNAVAILABLE, .text = "node2 is lost" });
	must_have_noted(&a, "closed UNAVAILABLE node2 is lost;refused UNAVAILABLE node2 is lost;");
	mux_close(a.mux, open, 0, NULL);
	ck_assert_int_eq(mux_open(a.mux, &request, NULL, now, &session, &err), CELL_UNAVAILABLE);
	ck_assert(!mux_send_parcel(a.mux, "nucleus", "x", 1));
}

TEST(an_open_that_nobody_answers_ends)
{
	uint64_t end = now + MUX_OPEN_TIMEOUT_NS + 2 * SECOND;

	(void)open_from(&a);
	for (; now < end; now += MUX_TICK_NS) {
		ck_assert_int_eq(mux_tick(a.mux, now, &err), 0);
		carry();
	}
	must_have_noted(&a, "refused UNAVAILABLE that node did not answer in 12 s;");
	must_have_noted(&b, "open greeter/9 as 'shop' f0;refused CANCELLED that node did not "
			    "answer in 12 s;");
}

TEST(openings_and_sessions_have_limits)
{
	struct mux_session *session;
	unsigned n = 0;

	for (; n < MUX_OPENING_MAX; n++)
		(void)open_from(&a);
	ck_assert_int_eq(mux_open(a.mux, &request, NULL, now, &session, &err),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_str_eq(err.text, "256 connections to that node are being made, limit 256");
	for (; n < MUX_SESSIONS_MAX; n++) {
		carry();
		mux_accept(b.mux, b.asked);
		carry();
		(void)open_from(&a);
	}
	carry();
	mux_accept(b.mux, b.asked);
	carry();
	ck_assert_int_eq(mux_open(a.mux, &request, NULL, now, &session, &err),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_str_eq(err.text, "4096 connections to that node, limit 4096");
}

/* The body of an open record by hand. */
static size_t open_body(uint8_t *out, uint32_t window)
{
	struct cell_writer writer = cell_writer(out, 100);

	cell_write_u32(&writer, window);
	memset(cell_write_room(&writer, 8 + 32), 0, 8 + 32);
	memcpy(cell_write_room(&writer, 3), "\1x\0", 3);
	return (size_t)(writer.at - out);
}

TEST(an_end_that_opens_without_limit_is_turned_away)
{
	uint8_t body[100];
	size_t len = open_body(body, MUX_WINDOW_START);

	for (unsigned i = 0; i < 1000; i++)
		ck_assert_int_eq(send_raw(1, RECORD_OPEN, 2 * i + 1, body, len), 0);
	ck_assert_uint_eq(mux_stats(b.mux)->sessions, MUX_OPENING_MAX);
	ck_assert_uint_eq(mux_stats(b.mux)->refused, 1000 - MUX_OPENING_MAX);
	b.room = 0; /* and if it does not read, either, our queue does not grow for ever */
	for (uint64_t id = 2001; id < 10000 && send_raw(1, RECORD_OPEN, id, body, len) == 0; id += 2)
		;
	ck_assert_str_eq(err.text, "it opens sessions and does not read the answers");
	ck_assert_uint_lt(b.n[1], 400000);
}

TEST(records_against_the_rules_end_the_link)
{
	struct mux_session *session = join();
	uint8_t open[100], twelve[4] = { 12 }, huge[4] = { 0xff, 0xff, 0xff, 0xff };
	size_t len = open_body(open, MUX_WINDOW_START), small = open_body(open + 50, 100);
	unsigned lane = 1;
	const struct {
		unsigned lane;
		uint8_t type;
		uint64_t session;
		const void *body;
		size_t len;
	} cases[] = {
		{ 2, RECORD_OPEN, 2, open, len },            /* an id of ours */
		{ lane, RECORD_OPEN, session->id, open, len }, /* used */
		{ 2, RECORD_OPEN, 0, open, len },
		{ 2, RECORD_OPEN, 77, open, 20 },            /* cut off */
		{ 2, RECORD_OPEN, 77, open + 50, small },    /* a window of 100 bytes */
		{ lane, RECORD_DATA, session->id, "", 0 },
		{ lane + 1, RECORD_DATA, session->id, "x", 1 }, /* the wrong lane */
		{ 2, RECORD_DATA, 99, "x", 1 },              /* never was */
		{ 2, RECORD_DATA, 100, "x", 1 },
		{ lane, RECORD_ACCEPT, session->id, twelve, 4 },
		{ lane, RECORD_CLOSE, session->id, "", 0 },
		{ lane, RECORD_RETURN, session->id, huge, 4 },
		{ 0, RECORD_CREDIT, session->id, huge, 4 },
		{ 0, RECORD_CREDIT, session->id, twelve, 3 },
		{ 0, RECORD_DATA, session->id, "x", 1 },
		{ 0, RECORD_PING, 0, "1234567", 7 },
		{ 0, RECORD_PONG, 0, "12345678", 8 },
		{ 0, RECORD_PARCEL, 0, "\0bytes", 6 },
		{ 0, RECORD_PARCEL, 0, "\20bytes", 6 },
		{ 0, RECORD_HELLO, 0, "\1\0\1x12345678", 12 },
		{ 1, RECORD_PING, 0, "12345678", 8 },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		err.text[0] = '\0';
		ck_assert_msg(send_raw(cases[i].lane, cases[i].type, cases[i].session,
				       cases[i].body, cases[i].len) == -EPROTO &&
				      err.text[0],
			      "case %zu was taken", i);
	}
	must_have_noted(&b, "");
}

/* ---- windows and turns ------------------------------------------------------------------ */

TEST(who_does_not_read_stops_only_its_own_session)
{
	struct mux_session *stalled = join(), *other;

	b.takes = false;
	mux_ready(a.mux, stalled, now);
	for (int i = 0; i < 10; i++) {
		(void)send_all(&a);
		carry();
	}
	ck_assert_uint_eq(b.got, MUX_WINDOW_START);
	ck_assert(mux_is_waiting(stalled));

	b.takes = true;
	other = join();
	mux_ready(a.mux, other, now);
	for (int i = 0; i < 100; i++) {
		(void)send_all(&a);
		carry();
	}
	ck_assert_uint_gt(b.got, 50 * MUX_WINDOW_START);
}

TEST(more_than_the_window_ends_the_link)
{
	struct mux_session *session = join();
	static uint8_t bytes[RECORD_HEADER_SIZE + RECORD_DATA_MAX];
	int r = 0;

	b.takes = false;
	record_encode(bytes, RECORD_DATA, RECORD_DATA_MAX, session->id);
	for (unsigned i = 0; i < MUX_WINDOW_START / RECORD_DATA_MAX; i++)
		ck_assert_int_eq(take(b.mux, 1, bytes, sizeof bytes), 0);
	r = take(b.mux, 1, bytes, sizeof bytes);
	ck_assert_int_eq(r, -EPROTO);
	ck_assert_str_eq(err.text, "32768 bytes for session 1, which takes 0");
}

/* One way takes ONE_WAY: how much of an endless session is under way after 60 round trips. */
static size_t window_after(uint64_t one_way)
{
	struct mux_session *session = join();
	size_t sent = 0;

	mux_ready(a.mux, session, now);
	for (int i = 0; i < 60; i++) {
		ck_assert_int_eq(mux_tick(b.mux, now, &err), 0);
		sent = send_all(&a);
		now += one_way;
		for (unsigned lane = 0; lane < MUX_LANES; lane++)
			ck_assert_int_eq(carry_lane(&a, lane), 0);
		now += one_way;
		for (unsigned lane = 0; lane < MUX_LANES; lane++)
			ck_assert_int_eq(carry_lane(&b, lane), 0);
	}
	mux_close(a.mux, session, 0, NULL);
	carry();
	return sent;
}

TEST(a_window_grows_where_the_way_is_long)
{
	size_t window = window_after(40 * MS);

	ck_assert_msg(window > MUX_WINDOW_MAX / 2 && window <= MUX_WINDOW_MAX, "%zu", window);
}

TEST(a_window_stays_where_the_way_is_short)
{
	static const uint8_t bytes[MUX_CHUNK_MAX];
	struct mux_session *session = join();
	struct mux_turn turn;

	mux_ready(a.mux, session, now);
	for (int i = 0; i < 5000; i++) {
		ck_assert_int_eq(mux_tick(b.mux, now, &err), 0);
		ck_assert(mux_next(a.mux, now, &turn));
		mux_send(a.mux, session, bytes, turn.max, true);
		now += MS; /* 32 MB/s, and there and back in less than 1 ms */
		carry();
	}
	ck_assert_uint_le(send_all(&a), MUX_WINDOW_START);
}

TEST(idle_credit_is_given_back)
{
	struct mux_session *session = join();
	uint64_t end;

	mux_ready(a.mux, session, now);
	for (int i = 0; i < 60; i++) {
		ck_assert_int_eq(mux_tick(b.mux, now, &err), 0);
		(void)send_all(&a);
		now += 50 * MS;
		carry();
	}
	ck_assert_uint_gt(send_all(&a), MUX_WINDOW_START);
	carry();
	mux_send(a.mux, session, NULL, 0, false); /* no more to say */
	for (end = now + 15 * SECOND; now < end; now += MUX_TICK_NS) {
		ck_assert_int_eq(mux_tick(a.mux, now, &err), 0);
		ck_assert_int_eq(mux_tick(b.mux, now, &err), 0);
		carry();
	}
	mux_ready(a.mux, session, now);
	ck_assert_uint_eq(send_all(&a), MUX_WINDOW_START);
	carry();
}

TEST(all_windows_together_are_bounded)
{
	size_t sum = 0, last = 0;

	b.takes = false;
	for (unsigned i = 0; i < 2000; i++) {
		mux_ready(a.mux, join(), now);
		last = send_all(&a);
		sum += last;
		carry();
	}
	ck_assert_uint_le(sum, MUX_POOL_BYTES + 2000 * MUX_WINDOW_MIN);
	ck_assert_uint_ge(sum, MUX_POOL_BYTES / 2);
	ck_assert_uint_ge(last, MUX_WINDOW_MIN); /* the last one still has a window */
	ck_assert_uint_eq(b.got, sum);
}

TEST(large_transfers_share_evenly_and_short_ones_go_first)
{
	static const uint8_t bytes[MUX_CHUNK_MAX];
	struct mux_session *large[3], *small;
	unsigned turns[3] = { 0 }, before = 0;
	struct mux_turn turn;

	for (unsigned i = 0; i < 3; i++) {
		large[i] = join();
		large[i]->owner = &turns[i];
		mux_ready(a.mux, large[i], now);
	}
	small = join();
	for (unsigned i = 0; i < 300; i++) {
		ck_assert(mux_next(a.mux, now, &turn));
		if (i % 10 == 5) {
			/* It has something to say just now, and is next. */
			mux_send(a.mux, turn.session, bytes, turn.max, true);
			mux_ready(a.mux, small, now);
			ck_assert(mux_next(a.mux, now, &turn));
			before += turn.session == small;
			mux_send(a.mux, turn.session, bytes, turn.session == small ? 100 : turn.max,
				 turn.session != small);
		} else {
			++*(unsigned *)turn.session->owner;
			mux_send(a.mux, turn.session, bytes, turn.max, true);
		}
		carry();
	}
	ck_assert_uint_eq(before, 30);
	for (unsigned i = 0; i < 3; i++)
		ck_assert_msg(turns[i] >= 85 && turns[i] <= 95, "%u turns", turns[i]);
}

TEST(sessions_spread_over_lanes)
{
	struct mux_session *session;
	unsigned used = 0;

	for (unsigned i = 0; i < 5; i++) {
		session = join();
		mux_ready(a.mux, session, now);
		(void)send_all(&a);
		for (unsigned lane = 1; lane < MUX_LANES; lane++)
			used |= (a.n[lane] > 1000) << lane;
		carry();
	}
	ck_assert_uint_eq(used, 0x3e);
}

TEST(a_full_link_stops_sessions_but_not_a_few_parcels)
{
	struct mux_session *session = join();
	static const uint8_t bytes[32768];
	struct mux_turn turn;
	unsigned n = 0;

	a.room = 0;
	mux_ready(a.mux, session, now);
	ck_assert(!mux_next(a.mux, now, &turn));
	while (mux_send_parcel(a.mux, "nucleus", bytes, sizeof bytes))
		n++;
	ck_assert_uint_eq(n, 8);
	ck_assert_uint_eq(mux_stats(a.mux)->parcels_dropped, 1);
	a.room = 1;
	ck_assert(mux_next(a.mux, now, &turn));
	mux_send(a.mux, session, bytes, 10, false);
	ck_assert(mux_send_parcel(a.mux, "nucleus", bytes, sizeof bytes));
}

TEST(parcels_and_the_mesh_arrive)
{
	static uint8_t large[32769];

	ck_assert(mux_send_parcel(a.mux, "nucleus", "ping", 4));
	ck_assert(mux_send_mesh(a.mux, "roster", 6));
	ck_assert(!mux_send_parcel(a.mux, "nucleus", large, sizeof large));
	ck_assert(!mux_send_mesh(a.mux, large, sizeof large));
	ck_assert(mux_send_parcel(a.mux, "vivaldi", large, 32768));
	carry();
	must_have_noted(&b, "parcel nucleus ping;mesh roster;parcel vivaldi ;");
}

/* ---- silence ---------------------------------------------------------------------------- */

/* Tick a, and b unless it is stopped, for so long. When a says silent, or 0. */
static uint64_t live(uint64_t for_ns, bool b_lives)
{
	uint64_t begin = now;

	for (; now < begin + for_ns; now += MUX_TICK_NS) {
		if (mux_tick(a.mux, now, &err) < 0)
			return now - begin;
		if (b_lives) {
			ck_assert_int_eq(mux_tick(b.mux, now, &err), 0);
			carry();
		}
	}
	return 0;
}

TEST(round_trips_are_measured)
{
	ck_assert_uint_eq(live(2 * SECOND, true), 0);
	ck_assert_uint_eq(a.rtt_ns, 1); /* the same instant */
	(void)join();
	for (int i = 0; i < 100; i++) {
		(void)mux_tick(a.mux, now, &err);
		for (unsigned lane = 0; lane < MUX_LANES; lane++)
			(void)carry_lane(&a, lane);
		now += 250 * MS;
		carry();
	}
	ck_assert_uint_eq(a.rtt_ns, 250 * MS);
	ck_assert_uint_gt(mux_rtt_ns(a.mux), 200 * MS);
}

TEST(a_dead_node_is_silent_within_4_s)
{
	for (uint64_t shift = 0; shift < SECOND; shift += 100 * MS) {
		uint64_t after;

		(void)join();
		ck_assert_uint_eq(live(3 * SECOND + shift, true), 0);
		after = live(10 * SECOND, false);
		ck_assert_msg(after >= 2500 * MS && after <= 4000 * MS, "%llu ms",
			      (unsigned long long)(after / MS));
		carry();
	}
}

TEST(a_node_that_was_stopped_for_2_s_is_not_silent)
{
	(void)join();
	for (int i = 0; i < 50; i++) {
		ck_assert_uint_eq(live(2 * SECOND, false), 0); /* the other one */
		carry();
		ck_assert_uint_eq(live(500 * MS + (uint64_t)i * 20 * MS, true), 0);
		now += 2 * SECOND + (uint64_t)i * 500 * MS; /* ourselves, for longer and longer */
		ck_assert_uint_eq(live(SECOND, false), 0);
		carry();
		ck_assert_uint_eq(live(500 * MS, true), 0);
	}
}

TEST(pings_are_rare_on_an_idle_link)
{
	uint64_t before = mux_stats(a.mux)->records_out;

	ck_assert_uint_eq(live(60 * SECOND, true), 0);
	ck_assert_uint_le(mux_stats(a.mux)->records_out - before, 26); /* 12 pings and pongs */
	(void)join();
	before = mux_stats(a.mux)->records_out;
	ck_assert_uint_eq(live(60 * SECOND, true), 0);
	ck_assert_uint_ge(mux_stats(a.mux)->records_out - before, 118);
}
