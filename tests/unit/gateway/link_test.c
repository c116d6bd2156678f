#include "link_ends.h"
#include "test.h"

/* ---- claims ------------------------------------------------------------------------ */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(each_end_sees_the_key_of_the_other, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	ck_assert_mem_eq(client.seen_key, server.identity.key, IDENTITY_KEY_SIZE);
	ck_assert_mem_eq(server.seen_key, client.identity.key, IDENTITY_KEY_SIZE);
	ck_assert(link_is_outgoing(client.link) && !link_is_outgoing(server.link));
	ck_assert_str_eq(link_address(client.link), link_listener_address(listener));
	ck_assert_int_eq(link_transport(server.link), transport);
}

TEST(bytes_arrive_in_order_on_every_lane, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	for (size_t n = 1; n < 40000; n = n * 3 + 1)
		for (unsigned lane = 0; lane < LINK_LANES; lane++) {
			send_bytes(&client, lane, n + lane);
			send_bytes(&server, lane, n + 2 * lane);
		}
	for (unsigned lane = 0; lane < LINK_LANES; lane++)
		run_until(server.n_received[lane] == client.n_sent[lane] &&
			  client.n_received[lane] == server.n_sent[lane]);
	ck_assert(!client.is_garbled && !server.is_garbled);
}

TEST(a_server_that_is_not_trusted_is_refused,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char key[IDENTITY_TEXT_SIZE], expected[CELL_ERROR_TEXT_MAX];

	transport = _i;
	client.trusts = false;
	dial();
	run_until(client.is_down && server.is_down);
	ck_assert(!client.is_up && !server.is_up);
	identity_print(key, server.identity.key);
	(void)snprintf(expected, sizeof expected, "%s: refused: its key %s is not trusted",
		       link_listener_address(listener), key);
	ck_assert_str_eq(client.why.text, expected);
	ck_assert_int_eq(client.why.code, CELL_UNAUTHENTICATED);
	ck_assert_has(server.why.text, "it refused us");
}

TEST(a_client_that_is_not_trusted_learns_so,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char key[IDENTITY_TEXT_SIZE];

	transport = _i;
	server.trusts = false;
	dial();
	run_until(client.is_down && server.is_down);
	ck_assert(!client.is_up && !server.is_up);
	identity_print(key, client.identity.key);
	ck_assert_int_eq(server.why.code, CELL_UNAUTHENTICATED);
	ck_assert_has(server.why.text, key);
	ck_assert_int_eq(client.why.code, CELL_PERMISSION_DENIED);
	ck_assert_has(client.why.text, "it refused us: our key ed25519:");
	ck_assert_has(client.why.text, key);
}

TEST(who_closes_says_why_after_all_that_was_sent,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	send_bytes(&client, 3, 300000);
	link_close(client.link, "going home");
	run_until(client.is_down && server.is_down);
	ck_assert_uint_eq(server.n_received[3], 300000);
	ck_assert_int_eq(client.why.code, CELL_CANCELLED);
	ck_assert_has(client.why.text, ": going home");
	ck_assert_int_eq(server.why.code, CELL_UNAVAILABLE);
	ck_assert_has(server.why.text, ": closed by the other end: going home");
}

TEST(who_makes_work_waits_while_others_have_their_turn,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	server.takes = 5000;
	send_bytes(&client, 1, 100000);
	send_bytes(&client, 2, 100000);
	link_close(client.link, "all is said");
	while (!server.is_down) {
		unsigned before = server.n_takes;

		ev_run(loop, EVRUN_ONCE);
		ck_assert_uint_le(server.n_takes - before, 1);
		ck_assert_uint_lt(server.n_received[1], server.n_received[2] + 50000);
	}
	ck_assert_uint_eq(server.n_received[1], 100000);
	ck_assert_uint_eq(server.n_received[2], 100000);
	ck_assert(!server.is_garbled);
}

TEST(a_link_may_be_closed_while_it_delivers,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	server.close_on_bytes = "enough";
	send_bytes(&client, 1, 100000);
	run_until(client.is_down && server.is_down);
	ck_assert_uint_lt(server.n_received[1], 100000);
	ck_assert_has(client.why.text, "enough");
}

TEST(much_passes_both_ways_at_once, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	client.to_send = server.to_send = 10 << 20;
	send_while_room(&client);
	send_while_room(&server);
	ck_assert_uint_eq(link_room(client.link), 0);
	run_until(client.n_received[1] == 10 << 20 && server.n_received[1] == 10 << 20);
	ck_assert(!client.is_garbled && !server.is_garbled);
	ck_assert_uint_ge(client.n_rooms, 2);
}
