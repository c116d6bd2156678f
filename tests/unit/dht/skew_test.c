/* Nodes with wrong clocks, on the simulated network. */
#include "help.h"
#include "net_fixture.h"

#include "dht/warning.h"
#include "tests/dht/net.h"

#define TWO_HOURS_MS ((int64_t)(2 * HOUR_MS))
#define MINUTE_US    (60 * KAD_SECOND_US)

#define SKEW_TEST(claim, ...)                                                                \
	TEST(claim, .before = net_setup, .after = net_teardown, __VA_ARGS__)

static struct net_node *join_with(int64_t ahead_ms)
{
	struct net_node *node = net_add(net, NULL);

	node->ahead_ms = ahead_ms;
	net_run(net, MINUTE_US);
	return node;
}

/* The next version, for an hour by the clock of NODE. */
static enum kad_put_result put_at(struct net_node *node)
{
	struct kad_put_options options = net_value_next(&value, HOUR_MS);
	struct net_put put;

	value.fields.expires_ms += (uint64_t)node->ahead_ms;
	net_put(&put, node, &options);
	net_finish(net);
	return put.result;
}

static void assert_warns(struct net_node *node, const char *words)
{
	char text[WARNING_SIZE];

	ck_assert_msg(strstr(warning_of_clock(text, &node->kad), words), "said: %s", text);
}

static void assert_only_wrong(const struct net_node *wrong)
{
	for (unsigned i = 0; i < net->n_live; i++)
		ck_assert_int_eq(net->live[i]->kad.skew.is_wrong, net->live[i] == wrong);
}

SKEW_TEST(only_the_node_with_the_wrong_clock_says_so, .times = 4)
{
	struct net_node *node;

	net_grow(net, _i < 2 ? 2 : 60);
	node = join_with(_i % 2 ? TWO_HOURS_MS : -TWO_HOURS_MS);
	assert_only_wrong(node);
	assert_warns(node, _i % 2 ? "is 2h 0m ahead of those" : "is 2h 0m behind those");
}

SKEW_TEST(a_clock_that_is_set_is_noticed_within_a_minute)
{
	net_grow(net, 10);
	net->live[3]->ahead_ms = TWO_HOURS_MS;
	net_run(net, MINUTE_US);
	assert_only_wrong(net->live[3]);
	net->live[3]->ahead_ms = 0;
	net_run(net, MINUTE_US);
	assert_only_wrong(NULL);
}

SKEW_TEST(a_single_peer_brings_a_warning_and_no_verdict)
{
	net_grow(net, 1);
	assert_warns(join_with(-TWO_HOURS_MS), "behind that of its only peer");
	assert_only_wrong(NULL);
}

SKEW_TEST(many_ids_in_one_network_have_one_vote)
{
	struct net_node *node;

	net_grow(net, 4);
	node = net->live[0];
	for (struct kad_peer *peer = NULL;
	     (peer = kad_routing_each(&node->kad.routing, peer));) {
		peer->at =
			endpoint_v4((const uint8_t[]){ 99, 1, 1, peer->id.bytes[0] }, 7511);
		kad_skew_heard(&node->kad, &(struct kad_contact){ .id = peer->id },
			       &(struct kad_packet){ .wall_ms = UINT64_MAX });
	}
	(void)kad_skew_run(&node->kad);
	ck_assert_uint_eq(node->kad.skew.n_off, 1);
	ck_assert(!node->kad.skew.is_wrong);
}

SKEW_TEST(a_put_that_only_its_slow_writer_keeps_fails, .times = 2)
{
	struct net_node *node;

	net->config.tells_time = _i;
	net_grow(net, 5);
	node = join_with(-TWO_HOURS_MS);
	ck_assert_int_eq(put_at(node), KAD_PUT_REFUSED);
	assert_only_wrong(node);
	ck_assert_int_eq(put_at(net->live[0]), KAD_PUT_DONE);
	assert_only_wrong(node);
}

/* Holders store that version, as it must outlive the one before. */
SKEW_TEST(a_slow_writer_that_replaces_a_value_fails, .times = 4)
{
	bool knows_before = _i == 3;
	struct net_node *node;

	net->config.tells_time = _i % 2;
	net_grow(net, _i < 2 ? 1 : 5);
	ck_assert_int_eq(put_at(net->live[0]), KAD_PUT_DONE);
	node = join_with(-TWO_HOURS_MS);
	ck_assert_int_eq(put_at(node), KAD_PUT_REFUSED);
	ck_assert_uint_eq(net_holds(net->live[0], &value.key), knows_before ? 1 : 2);
	assert_warns(node, "clock");
}

SKEW_TEST(older_peers_take_a_shorter_life_from_a_right_clock)
{
	struct kad_put_options options;
	struct net_put put;

	net->config.tells_time = false;
	net_grow(net, 5);
	options = net_value_next(&value, 5 * HOUR_MS);
	net_put(&put, net->live[0], &options);
	net_finish(net);
	ck_assert_int_eq(put_at(net->live[1]), KAD_PUT_DONE);
	assert_only_wrong(NULL);
}

/* It takes the current version for expired, and so begins again at sequence number 1. */
SKEW_TEST(a_put_that_a_fast_writer_loses_fails, .times = 2)
{
	struct net_node *node;

	net->config.tells_time = _i;
	net_grow(net, 5);
	ck_assert_int_eq(put_at(net->live[0]), KAD_PUT_DONE);
	ck_assert_int_eq(put_at(net->live[0]), KAD_PUT_DONE);
	node = join_with(TWO_HOURS_MS);
	ck_assert_int_eq(put_at(node), KAD_PUT_REFUSED);
	assert_only_wrong(node);
}

SKEW_TEST(older_peers_show_a_fast_clock_by_what_they_serve)
{
	struct net_node *node;
	struct net_get get;

	net->config.tells_time = false;
	net_grow(net, 5);
	ck_assert_int_eq(put_at(net->live[0]), KAD_PUT_DONE);
	node = join_with(TWO_HOURS_MS);
	net_get(&get, node, &value.key, KAD_SEARCH_FULL);
	net_finish(net);
	assert_only_wrong(node);
	assert_warns(node, "seems to differ from those of 5 peers");
	net_run(net, 16 * MINUTE_US);
	assert_only_wrong(NULL);
}
