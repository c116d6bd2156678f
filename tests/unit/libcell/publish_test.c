/*
 * When the peer of a ring sees a frame. The test is that peer. Unless the test waits, no loop
 * runs: so a frame that it sees was published before the end of a turn. Also, when the other
 * side polls for the peer's frames.
 */
#include "libcell/base/clock.h"
#include "libcell/call/callstate.h"
#include "libcell/transport/ring.h"
#include "libcell/transport/sock.h"
#include "quick_check.h"
#include "trial.h"

#include <cell/internal/node.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "test.h"

static const struct trial_blob empty;
static struct cell_call *call;
static struct connection *conn;
static struct ring peer;
static int peer_lifeline;

/* How many frames were published since the last look. */
static unsigned ring_take(struct ring *ring)
{
	struct frame frame;
	const uint8_t *body;
	unsigned n = 0;

	for (; ring_peek(ring, &frame, &body, NULL) == 0; n++)
		ring_consume(ring, &frame);
	return n;
}

static unsigned peer_take(void)
{
	return ring_take(&peer);
}

/* A request of Echo, without a body. */
static void peer_ask(uint64_t id)
{
	struct frame frame = { .kind = FRAME_REQUEST,
			       .channel = trial_service.methods[0].channel,
			       .call_id = id,
			       .code = trial_service.methods[0].hash };
	bool is_broken;

	frame_encode(&frame, ring_reserve(&peer, 0, &is_broken));
	ring_commit(&peer, 0);
	(void)ring_publish(&peer);
}

static void connect_as(enum connection_role role)
{
	const struct cell_peer who = { .cell = "trial", .node = "", .principal = "" };
	struct carrier carrier;
	int memfd, lifeline[2];

	(void)unsetenv("CELL_WAKE");
	if (!call)
		call = cell_open("trial");
	ck_assert_int_eq(ring_create(&memfd, NULL), 0);
	ck_assert_int_eq(ring_map(&peer, memfd, 1, NULL), 0);
	ck_assert_int_eq(sock_pair(lifeline, SOCK_SEQPACKET, NULL), 0);
	ck_assert_int_eq(carrier_open_ring(&carrier, memfd, 0, eventfd(0, EFD_CLOEXEC),
					   eventfd(0, EFD_CLOEXEC), lifeline[0], NULL),
			 0);
	(void)close(memfd);
	peer_lifeline = lifeline[1];
	ck_assert_int_eq(connection_new(&conn, call->root->rt, &carrier, role, &who, NULL),
			 0);
	memset(conn->channels, 0xff, sizeof conn->channels);
	conn->has_hello = true;
	runtime_flush(conn->rt);
	ck_assert_uint_eq(peer_take(), 1); /* its hello */
}

static void setup_client(void)
{
	connect_as(CONNECTION_CLIENT);
	ck_assert_int_eq(runtime_set_target(conn->rt, "trial", conn), 0);
}

static unsigned n_served, n_served_before_bell;

static int count_echo(struct cell_call *served, void *self, const struct trial_blob *in,
		      struct trial_blob *out)
{
	n_served++;
	n_served_before_bell += !ring_peer_is_awake(&conn->carrier.ring);
	return trial_handlers.echo(served, self, in, out);
}

static void setup_server(void)
{
	static const struct trial_handlers handlers = { .echo = count_echo };
	static struct trial trial;

	connect_as(CONNECTION_SERVER);
	ck_assert_int_eq(cell_serve(call, &trial_service, &handlers, &trial), 0);
	n_served = n_served_before_bell = 0;
}

static void teardown(void)
{
	cell_close(call);
	call = NULL;
	ring_unmap(&peer);
	(void)close(peer_lifeline);
}

TEST_DEFAULTS(.before = setup_client, .after = teardown, .timeout_s = 60);

TEST(a_lone_request_leaves_at_once_and_later_ones_together)
{
	(void)trial_echo_start(call, &empty);
	ck_assert_uint_eq(peer_take(), 1);
	(void)trial_echo_start(call, &empty);
	(void)trial_echo_start(call, &empty);
	ck_assert_uint_eq(peer_take(), 0);
	runtime_flush(conn->rt);
	ck_assert_uint_eq(peer_take(), 2);
	ck_assert(!conn->carrier.has_rung);
}

TEST(a_sleeper_is_woken_only_at_the_end_of_the_turn)
{
	ck_assert(ring_sleep(&peer, false));
	(void)trial_echo_start(call, &empty);
	ck_assert_uint_eq(peer_take(), 0);
	ck_assert(!conn->carrier.has_rung);
	runtime_flush(conn->rt);
	ck_assert_uint_eq(peer_take(), 1);
	ck_assert(conn->carrier.has_rung);
}

/* Wait for a moment, in which the peer says nothing. Returns whether we polled for it. */
static bool wait_polls(void)
{
	uint64_t before = conn->rt->stats.vain_polls;

	ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	return conn->rt->stats.vain_polls > before;
}

TEST(by_default_a_client_polls_for_a_reply)
{
	(void)trial_echo_start(call, &empty);
	ck_assert(wait_polls());
}

TEST(a_client_without_calls_does_not_poll)
{
	ck_assert(!wait_polls());
}

#define LARGE_ITEM 2048 /* bytes */

static struct trial_sum_stream stream_open(void)
{
	struct trial_sum_stream stream = trial_sum_open(call);

	runtime_flush(conn->rt);
	ck_assert_uint_eq(peer_take(), 1);
	return stream;
}

static void item_send(struct trial_sum_stream *stream, size_t len)
{
	static const uint8_t data[LARGE_ITEM];

	ck_assert_int_eq(trial_sum_send(stream,
					&(struct trial_blob){ .data = data, .n_data = len }),
			 0);
}

TEST(a_large_item_leaves_at_once_and_small_ones_wait)
{
	struct trial_sum_stream stream = stream_open();

	item_send(&stream, 100);
	ck_assert_uint_eq(peer_take(), 0);
	item_send(&stream, LARGE_ITEM);
	ck_assert_uint_eq(peer_take(), 2);
}

TEST(a_large_item_wakes_only_a_peer_on_another_cpu)
{
	struct trial_sum_stream stream = stream_open();
	uint32_t own = wake_own_cpu();
	cpu_set_t cpus = { 0 };

	CPU_SET(own, &cpus);
	ck_assert_int_eq(sched_setaffinity(0, sizeof cpus, &cpus), 0);
	ck_assert(ring_sleep(&peer, false));
	ring_set_cpu(&peer, own);
	item_send(&stream, LARGE_ITEM);
	ck_assert_uint_eq(peer_take(), 0);
	ring_set_cpu(&peer, own + 1);
	item_send(&stream, LARGE_ITEM);
	ck_assert_uint_eq(peer_take(), 2);
	ck_assert(conn->carrier.has_rung);
}

TEST_DEFAULTS(.before = setup_server, .after = teardown, .timeout_s = 60);

TEST(by_default_a_server_polls_for_the_next_request)
{
	peer_ask(1);
	ck_assert(wait_polls());
	ck_assert_uint_eq(n_served, 1);
}

TEST(replies_leave_at_once_when_no_request_is_left)
{
	peer_ask(1);
	peer_ask(2);
	ck_assert_uint_eq(connection_drain(conn, 1), 1);
	ck_assert_uint_eq(peer_take(), 0);
	ck_assert_uint_eq(connection_drain(conn, 1), 1);
	ck_assert_uint_eq(peer_take(), 2);
}

TEST(a_sleeper_on_our_cpu_is_woken_after_a_longer_turn, .times = 2)
{
	bool is_on_our_cpu = _i;

	conn->wake->is_on_one_cpu = is_on_our_cpu;
	for (unsigned id = 1; id <= 200; id++)
		peer_ask(id);
	ck_assert(ring_sleep(&peer, false));
	while (n_served < 200)
		ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	ck_assert_uint_eq(n_served_before_bell, is_on_our_cpu ? 128 : 64);
}

static bool on_batch(void *userdata)
{
	(void)userdata;
	return false;
}

TEST(a_cell_that_works_in_batches_keeps_a_lone_reply_back)
{
	cell_on_batch(call, on_batch, NULL);
	peer_ask(1);
	ck_assert_uint_eq(connection_drain(conn, 1), 1);
	ck_assert_uint_eq(peer_take(), 0);
	runtime_flush(conn->rt);
	ck_assert_uint_eq(peer_take(), 1);
}

/* The test is now two peers: a client, and the server that our handlers call. */
#define HANDLERS 5

static struct ring callee;
static int callee_lifeline;
static unsigned n_wake_ups, n_requests;
static uint64_t handler_ns;

/* It takes its requests and sleeps again at once, as it would on our CPU. */
static void callee_run(void)
{
	unsigned n = ring_take(&callee);

	n_wake_ups += n > 0;
	n_requests += n;
	ck_assert(ring_sleep(&callee, false));
}

static int forward_echo(struct cell_call *served, void *, const struct trial_blob *in,
			struct trial_blob *out)
{
	callee_run();
	/* After the last handler the clock must run again, or no poll would end. */
	clock_fake(++n_served < HANDLERS ? clock_now_ns() + handler_ns : 0);
	return trial_echo(served, in, out);
}

static void setup_between(void)
{
	static const struct trial_handlers handlers = { .echo = forward_echo };

	setup_client();
	callee = peer;
	callee_lifeline = peer_lifeline;
	connect_as(CONNECTION_SERVER);
	ck_assert_int_eq(cell_serve(call, &trial_service, &handlers, NULL), 0);
	n_served = n_wake_ups = n_requests = 0;
}

static void teardown_between(void)
{
	teardown();
	ring_unmap(&callee);
	(void)close(callee_lifeline);
}

/* Serve requests that came together, each for TAKES_NS. Returns how often the callee woke. */
static unsigned wake_ups_of_callee(uint64_t takes_ns)
{
	handler_ns = takes_ns;
	for (unsigned id = 1; id <= HANDLERS; id++)
		peer_ask(id);
	while (n_served < HANDLERS)
		ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	callee_run();
	ck_assert_uint_eq(n_requests, HANDLERS);
	return n_wake_ups;
}

TEST_DEFAULTS(.before = setup_between, .after = teardown_between, .timeout_s = 60);

TEST(quick_handlers_wake_their_server_for_the_first_call_and_the_last)
{
	ck_assert_uint_eq(wake_ups_of_callee(1000), 2);
}

TEST(slow_handlers_wake_their_server_for_each_call)
{
	ck_assert_uint_eq(wake_ups_of_callee(100000), HANDLERS);
}
