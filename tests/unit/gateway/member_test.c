/*
 * What a member of the mesh can do whose gateway is not ours: it says whatever it likes, and
 * the others go on.
 */
#include "child.h"
#include "gateways.h"

#include "gateway/carry.h"
#include "gateway/dispatch.h"
#include "gateway/mux/mux.h"
#include "gateway/nearby.h"
#include "gateway/peer_link.h"
#include "gateway/mux/record.h"
#include "gateway/trunk.h"

#include <cell/bytes.h>
#include <cell/internal/clock.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"

#define PATIENCE_S 10.0

/* ---- a gateway that says what we want -------------------------------------------------- */

struct liar {
	const char *name;
	struct identity identity;
	struct link *link;
	struct record_reader readers[LINK_LANES];
	bool is_up;
	uint64_t next_id;
	unsigned n_closed;    /* sessions that the other end refused or ended */
	unsigned n_exhausted; /* of them, for lack of something */
};

static struct ev_loop *loop;
static char address[ROSTER_ADDRESS_SIZE];
static pid_t victim;

static void say(struct liar *liar, unsigned lane, uint8_t type, uint64_t session,
		const struct cell_writer *writer, const uint8_t *body)
{
	uint8_t header[RECORD_HEADER_SIZE];
	size_t len = (size_t)(writer->at - body);

	record_encode(header, type, len, session);
	link_send(liar->link, lane,
		  (struct iovec[]){ { header, sizeof header },
				    { (void *)(uintptr_t)body, len } },
		  2);
}

static void write_text(struct cell_writer *writer, const char *text)
{
	cell_write_u8(writer, (uint8_t)strlen(text));
	memcpy(cell_write_room(writer, strlen(text)), text, strlen(text));
}

static void say_hello(struct liar *liar)
{
	uint8_t body[128];
	struct cell_writer writer = cell_writer(body, sizeof body);

	cell_write_u16(&writer, MUX_VERSION);
	write_text(&writer, liar->name);
	cell_write_u64(&writer, 0);
	for (unsigned lane = 0; lane < LINK_LANES; lane++)
		say(liar, lane, RECORD_HELLO, 0, &writer, body);
}

static uint64_t open_session(struct liar *liar, const char *cell)
{
	uint8_t body[256];
	struct cell_writer writer = cell_writer(body, sizeof body);

	cell_write_u32(&writer, MUX_WINDOW_MIN);
	for (int i = 0; i < 5; i++) /* the instance, and the channels */
		cell_write_u64(&writer, 0);
	write_text(&writer, cell);
	write_text(&writer, "client");
	say(liar, 1, RECORD_OPEN, liar->next_id, &writer, body);
	liar->next_id += 2;
	return liar->next_id - 2;
}

static void close_session(struct liar *liar, uint64_t id)
{
	uint8_t body[1];
	struct cell_writer writer = cell_writer(body, sizeof body);

	cell_write_u8(&writer, 0);
	say(liar, 1, RECORD_CLOSE, id, &writer, body);
}

static bool on_key(void *userdata, struct link *link, const uint8_t key[IDENTITY_KEY_SIZE])
{
	(void)userdata;
	(void)link;
	(void)key;
	return true;
}

static void on_up(void *userdata, struct link *link)
{
	struct liar *liar = userdata;

	(void)link;
	liar->is_up = true;
	say_hello(liar);
}

static size_t on_bytes(void *userdata, struct link *link, unsigned lane, const uint8_t *bytes,
		       size_t len)
{
	struct liar *liar = userdata;
	const uint8_t *end = bytes + len;
	struct record record;

	(void)link;
	while (record_next(&liar->readers[lane], &bytes, end, &record, NULL) == 0) {
		if (record.type != RECORD_CLOSE)
			continue;
		liar->n_closed++;
		liar->n_exhausted +=
			cell_status_from_wire(record.body[0]) == CELL_RESOURCE_EXHAUSTED;
	}
	return len;
}

static void on_room(void *userdata, struct link *link)
{
	(void)userdata;
	(void)link;
}

static void on_down(void *userdata, struct link *link, const struct cell_error *why)
{
	struct liar *liar = userdata;

	(void)link;
	(void)why;
	liar->is_up = false;
	liar->link = NULL;
}

static const struct link_events events = { .on_key = on_key,
					   .on_up = on_up,
					   .on_bytes = on_bytes,
					   .on_room = on_room,
					   .on_down = on_down };

/* ---- a story ------------------------------------------------------------------------------
 */

static void on_late(struct ev_loop *of, ev_timer *timer, int reason)
{
	(void)of;
	(void)timer;
	(void)reason;
	ck_abort_msg("nothing happens");
}

#define run_until(condition)                                                                 \
	do {                                                                                 \
		ev_timer late;                                                               \
		ev_timer_init(&late, on_late, PATIENCE_S, 0);                                \
		ev_timer_start(loop, &late);                                                 \
		while (!(condition))                                                         \
			ev_run(loop, EVRUN_ONCE);                                            \
		ev_timer_stop(loop, &late);                                                  \
	} while (0)

static void link_up_at(struct liar *liar, const char *name, const char *at)
{
	struct cell_error err = { 0 };

	*liar = (struct liar){ .name = name, .next_id = 1 };
	gateways_identify(&liar->identity, name);
	ck_assert_ok(link_connect(&liar->link, loop, LINK_TLS, at, &liar->identity, &events,
				  liar, &err),
		     &err);
	run_until(liar->is_up);
}

static void link_up(struct liar *liar, const char *name)
{
	link_up_at(liar, name, address);
}

/* "slow" is being started, for as long as anybody waits; all else is not there. */
static int connect_late(struct cell_call *call, const char *cell, uint64_t instance,
			const struct cell_principal *as, int *ret_fd,
			uint64_t *ret_connection)
{
	int err = cell_sleep_ms(call, strcmp(cell, "slow") == 0 ? 60000 : 1);

	(void)instance;
	(void)as;
	(void)ret_fd;
	(void)ret_connection;
	return err ? err : cell_refuse(call, CELL_NOT_FOUND, "no %s", cell);
}

static void setup(void)
{
	loop = ev_loop_new(0);
	victim = gateways_start_one((const char *const[]){ "near", "liar", "crony", "thug",
							   "fence", NULL },
				    connect_late, address);
}

static void teardown(void)
{
	ck_assert_int_eq(kill(victim, 0), 0);
	(void)kill(victim, SIGKILL);
	ck_assert_killed(child_wait(victim), SIGKILL);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 30);

TEST(clients_without_end_leave_others_their_place)
{
	struct liar liar, near;

	link_up(&liar, "liar");
	link_up(&near, "near");
	/* Those who give up have asked for something, too. */
	for (int i = 0; i < 1000; i++)
		close_session(&liar, open_session(&liar, "slow"));
	for (int i = 0; i < 1000; i++)
		(void)open_session(&liar, "slow");
	run_until(liar.n_closed >= 1000 - MUX_OPENING_MAX);
	for (int i = 0; i < 8; i++)
		(void)open_session(&near, "quick");
	run_until(near.n_closed == 8);
	ck_assert_uint_eq(near.n_exhausted, 0);
}

TEST(nodes_that_collude_leave_others_their_place)
{
	static const char *const names[] = { "liar", "crony", "thug", "fence" };
	struct liar liars[4], near;

	for (int i = 0; i < 4; i++) {
		link_up(&liars[i], names[i]);
		for (int n = 0; n < 2 * MUX_OPENING_MAX; n++)
			(void)open_session(&liars[i], "slow");
		run_until(liars[i].n_closed >= MUX_OPENING_MAX);
	}
	link_up(&near, "near");
	for (int i = 0; i < 8; i++)
		(void)open_session(&near, "quick");
	run_until(near.n_closed == 8);
	ck_assert_uint_eq(near.n_exhausted, 0);
}

TEST(links_without_end_end)
{
	struct liar liars[4 * PEER_SPARE_MAX];
	unsigned n = sizeof liars / sizeof liars[0], n_up;

	for (unsigned i = 0; i < n; i++)
		link_up(&liars[i], "liar");
	do {
		ev_run(loop, EVRUN_ONCE);
		n_up = 0;
		for (unsigned i = 0; i < n; i++)
			n_up += liars[i].is_up;
	} while (n_up > PEER_SPARE_MAX + 1);
	ck_assert(liars[n - 1].is_up);
}

/* ---- a gateway of our own, to look into ------------------------------------------------ */

static void near_open(struct gateway *near)
{
	struct cell_error err = { 0 };

	*near = (struct gateway){ .loop = loop, .node = "near" };
	dispatch_start(near);
	gateways_identify(&near->identity, "near");
	ck_assert_int_eq(roster_new(&near->roster, &near->identity, "near", 1, NULL, NULL,
				    &err),
			 0);
}

/* Links that are up are cut off then; this one is not yet. */
TEST(who_is_removed_while_it_is_dialled_gets_no_link)
{
	struct cell_error err = { 0 };
	struct gateway gateway;
	struct identity far;
	struct trunk *trunk;

	near_open(&gateway);
	gateways_identify(&far, "far");
	ck_assert_int_eq(roster_add(gateway.roster, far.key, "far",
				    &(struct roster_addresses){ 0 }, 2, NULL, &err),
			 0);
	ck_assert_int_eq(trunk_connect(&trunk, &gateway,
				       &(struct link_route){ LINK_TLS, .address = address },
				       far.key, NULL, &err),
			 0);
	ck_assert_int_eq(roster_remove(gateway.roster, "far", 3, NULL, &err), 0);
	trunks_cut(&gateway);
	run_until(!gateway.trunks);
	ck_assert_ptr_null(gateway.peers);
	roster_free(gateway.roster);
}

/* Nor does who wants to call it wait for one. */
TEST(who_calls_a_node_that_is_removed_is_told)
{
	static const uint64_t channels[4] = { UINT64_MAX };
	static const struct cell_peer client = { .cell = "client",
						 .node = "",
						 .principal = "" };
	struct roster_addresses addresses = { .n = 1 };
	struct cell_error err = { 0 };
	struct gateway gateway;
	struct identity far;
	int ends[2];

	near_open(&gateway);
	gateway.call = cell_open("gateway");
	gateway.nearby = nearby_new(&gateway);
	gateway.transport = LINK_TLS;
	gateways_identify(&far, "far");
	(void)snprintf(addresses.at[0], sizeof addresses.at[0], "%s", address);
	ck_assert_int_eq(roster_add(gateway.roster, far.key, "far", &addresses, 2, NULL,
				    &err),
			 0);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	dispatch_client(&gateway,
			&(struct cell_carried){ .node = "far",
						.cell = "trial",
						.peer = &client,
						.channels = channels },
			ends[0]);
	ck_assert_ptr_nonnull(gateway.peers->waiting);
	ck_assert_int_eq(roster_remove(gateway.roster, "far", 3, NULL, &err), 0);
	trunks_cut(&gateway);
	run_until(!gateway.trunks);
	ck_assert_ptr_null(gateway.peers->waiting);
	ck_assert_int_eq(close(ends[1]), 0);
	run_until(fcntl(ends[0], F_GETFD) < 0);
	peers_free(&gateway);
	nearby_free(gateway.nearby);
	roster_free(gateway.roster);
	cell_close(gateway.call);
}

/* While an invitation is open strangers are let in to say what they know of it. */
TEST(guests_without_end_end)
{
	static struct liar liars[LINK_STRANGERS_MAX + 16];
	static char names[LINK_STRANGERS_MAX + 16][16];
	const uint8_t secret[TOKEN_SECRET_SIZE] = { 1 };
	struct cell_error err = { 0 };
	struct gateway gateway;
	unsigned n = 0;

	near_open(&gateway);
	ck_assert_int_eq(tokens_open(&gateway.tokens, secret, 0, clock_ms(CLOCK_MONOTONIC),
				     &err),
			 0);
	ck_assert_int_eq(link_listen(&gateway.listener, loop, "127.0.0.1:0",
				     &gateway.identity, trunk_accept, &gateway, &err),
			 0);
	for (unsigned i = 0; i < sizeof liars / sizeof liars[0]; i++) {
		(void)snprintf(names[i], sizeof names[i], "guest%u", i);
		link_up_at(&liars[i], names[i], link_listener_address(gateway.listener));
	}
	for (struct trunk *trunk = gateway.trunks; trunk; trunk = trunk->next)
		n++;
	ck_assert_uint_gt(n, 0);
	ck_assert_uint_le(n, LINK_STRANGERS_MAX);
	for (struct trunk *trunk = gateway.trunks; trunk; trunk = trunk->next)
		link_close(trunk->link, "the end");
	run_until(!gateway.trunks);
	link_listener_close(gateway.listener);
	roster_free(gateway.roster);
}

TEST(of_parcels_without_end_some_are_heard)
{
	const uint64_t second = 1000000000;
	struct peer peer = { 0 };
	unsigned n = 0;

	for (int i = 0; i < 10 * PEER_PARCELS_PER_S; i++)
		n += peer_is_heard(&peer, 100, second + (uint64_t)i);
	ck_assert_uint_eq(n, PEER_PARCELS_PER_S);
	ck_assert(!peer_is_heard(&peer, 100, second + second / PEER_PARCELS_PER_S / 2));
	ck_assert(peer_is_heard(&peer, 100, 2 * second));
	for (n = 0; peer_is_heard(&peer, MUX_CHUNK_MAX, 3 * second);)
		n++;
	ck_assert_uint_lt(n, PEER_PARCELS_PER_S / 2);
}

TEST(who_makes_work_without_end_is_heard_for_a_tenth_of_the_time)
{
	const uint64_t second = 1000000000, work = 50000;
	uint64_t now = second, heard = 0;
	struct peer peer = { 0 };

	for (; now < 21 * second; heard += work)
		now += work + peer_worked(&peer, work, now);
	ck_assert_uint_ge(heard, 2 * second);
	ck_assert_uint_le(heard, 2 * second + second / 5);
	ck_assert_uint_eq(peer_worked(&peer, work, now + 2 * second), 0);
}

TEST_PREPARE
{
	(void)setenv("CELL_LOG", "err", 1);
}
