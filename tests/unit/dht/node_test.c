/* Whole nodes on the simulated network: the wire, its limits, and nodes that lie. */
#include "help.h"
#include "net_fixture.h"

#include "dht/kad/storage.h"
#include "tests/dht/net.h"

#include <stdio.h>

#define NODE_TEST(claim, ...)                                                                \
	TEST(claim, .before = net_setup, .after = net_teardown, .timeout_s = 180, __VA_ARGS__)

static struct net_put *put_now(struct net_node *node, struct kad_put_options options)
{
	static struct net_put put;

	net_put(&put, node, &options);
	net_finish(net);
	return &put;
}

static struct net_put *put_next(struct net_node *node)
{
	return put_now(node, net_value_next(&value, HOUR_MS));
}

static struct net_get get_now(struct net_node *node, const struct kad_id *key,
			      enum kad_search_mode mode)
{
	struct net_get get;

	net_get(&get, node, key, mode);
	net_finish(net);
	return get;
}

static uint64_t sequence_at(struct net_node *node)
{
	return get_now(node, &value.key, KAD_SEARCH_QUICK).sequence;
}

/* ---- honest nodes ---- */

NODE_TEST(a_lone_node_keeps_values_and_spreads_them_when_others_come)
{
	struct net_node *lone = net_add(net, NULL), *closest[KAD_K];

	ck_assert_uint_eq(put_next(lone)->copies, 1);
	ck_assert_uint_eq(sequence_at(lone), 1);
	net_grow(net, 9);
	for (unsigned n = net_closest(net, &value.key, closest); n-- > 0;)
		ck_assert_uint_eq(net_holds(closest[n], &value.key), 1);
}

NODE_TEST(the_largest_value_leaves_no_room_for_contacts_and_is_still_replaced)
{
	static const uint8_t large[KAD_VALUE_MAX];

	net_grow(net, 150);
	for (unsigned i = 1; i <= 5; i++) {
		struct kad_put_options options = net_value_next(&value, HOUR_MS);
		struct net_node *closest[KAD_K];

		value.fields.value = large;
		value.fields.value_len = sizeof large;
		ck_assert_uint_eq(put_now(net_pick(net), options)->record.sequence, i);
		for (unsigned n = net_closest(net, &value.key, closest); n-- > 0;)
			ck_assert_uint_eq(net_holds(closest[n], &value.key), i);
	}
}

NODE_TEST(all_announcers_are_found_over_many_pages)
{
	static const uint8_t large[KAD_ANNOUNCEMENT_MAX];
	struct made made;

	net_grow(net, 60);
	for (unsigned i = 0; i <= KAD_PROVIDERS_MAX; i++) {
		char owner[16];

		(void)snprintf(owner, sizeof owner, "%u", i);
		make(&made, owner,
		     (struct kad_record){ KAD_ANNOUNCEMENT, .value = large,
					  .value_len = sizeof large });
		ck_assert_int_eq(put_now(net_pick(net),
					 (struct kad_put_options){ .record = &made.record })
					 ->result,
				 i < KAD_PROVIDERS_MAX ? KAD_PUT_DONE : KAD_PUT_FULL);
	}
	for (unsigned i = 0; i < 5; i++)
		ck_assert_uint_eq(
			get_now(net_pick(net), &made.slot.key, KAD_SEARCH_FULL).n_visible,
			KAD_PROVIDERS_MAX);
}

NODE_TEST(a_holder_with_announcers_of_its_own_hides_no_other)
{
	struct net_node *closest[KAD_K];
	struct kad_record winner;
	struct made made;

	net_grow(net, 40);
	make(&made, "honest", (struct kad_record){ .kind = KAD_ANNOUNCEMENT });
	(void)put_now(net_pick(net), (struct kad_put_options){ .record = &made.record });
	(void)net_closest(net, &made.slot.key, closest);
	kad_memtable_clear(&closest[0]->table);
	for (unsigned i = 0; i < KAD_PROVIDERS_MAX; i++) {
		make(&made, (char[]){ (char)(1 + i), 0 },
		     (struct kad_record){ .kind = KAD_ANNOUNCEMENT });
		(void)kad_storage_offer(&closest[0]->table.map,
					&(struct kad_offer){ .record = &made.record,
							     .slot = &made.slot },
					net_wall_ms(), &winner);
	}
	ck_assert_uint_eq(get_now(closest[0], &made.slot.key, KAD_SEARCH_FULL).n_visible,
			  KAD_PROVIDERS_MAX + 1);
}

NODE_TEST(a_tenth_of_the_packets_may_be_lost)
{
	net_grow(net, 100);
	sim.weather.loss_percent = 10;
	for (unsigned i = 1; i <= 30; i++) {
		ck_assert_uint_ge(put_next(net_pick(net))->copies, 15);
		ck_assert_uint_eq(
			get_now(net_pick(net), &value.key, KAD_SEARCH_FULL).sequence, i);
	}
}

NODE_TEST(an_idle_node_notices_that_its_peers_are_gone_and_that_they_are_back)
{
	struct net_node *node;

	net_grow(net, 50);
	node = net->live[7];
	sim_set_side(node->number, 1);
	net_run(net, 40 * KAD_SECOND_US);
	ck_assert_uint_eq(node->kad.routing.n_good, 0);
	net_run(net, HOUR_US);
	sim_set_side(node->number, 0);
	net_run(net, 40 * KAD_SECOND_US);
	ck_assert_uint_ge(node->kad.routing.n_good, KAD_K);
}

NODE_TEST(a_client_uses_the_dht_and_is_in_nobodys_table)
{
	struct net_node *client;

	net_grow(net, 10);
	net->config.is_client = true;
	client = net_add(net, NULL);
	net_run(net, MINUTE_US);
	ck_assert_uint_eq(put_next(client)->copies, 10);
	ck_assert_uint_eq(sequence_at(client), 1);
	for (unsigned i = 0; i < 10; i++)
		ck_assert_uint_eq(net->live[i]->kad.routing.n_good, 9);
}

NODE_TEST(a_private_value_reaches_no_public_node)
{
	struct kad_put_options options;

	net_grow(net, 10);
	options = net_value_next(&value, 2 * HOUR_MS);
	value.fields.scope = ENDPOINT_PRIVATE;
	ck_assert_uint_eq(put_now(net->live[0], options)->copies, 1);
	net_grow(net, 5);
	net_run(net, HOUR_US);
	ck_assert_uint_eq(sequence_at(net->live[0]), 1);
	for (unsigned i = 1; i < net->n_live; i++)
		ck_assert_uint_eq(sequence_at(net->live[i]), 0);
}

/* ---- liars ---- */

/* The node closest to the key lies, and so do two more of its holders. */
NODE_TEST(a_liar_costs_only_itself, .times = ROLES - 1)
{
	struct net_node *closest[KAD_K];
	struct net_put first;

	net_grow(net, 150);
	first = *put_next(net_pick(net));
	net->old = &(struct kad_record){ 0 };
	ck_assert(kad_record_parse((struct kad_record *)net->old, first.bytes,
				   first.record.len));
	(void)net_closest(net, &value.key, closest);
	for (unsigned i = 0; i < (_i + 1 == REPLAYS ? 2 : 3); i++)
		net_corrupt(closest[5 * i], (enum role)(_i + 1));
	for (uint64_t sequence = 1; sequence < 4; sequence++) {
		struct kad_put_options options = net_value_next(&value, HOUR_MS);

		options.compares = true;
		options.expected = sequence;
		ck_assert_int_eq(put_now(net_pick(net), options)->result, KAD_PUT_DONE);
		/* These gets make the key hot. */
		net_run(net, 2 * KAD_CACHE_US);
		for (unsigned i = 0; i < 40; i++)
			ck_assert_uint_eq(sequence_at(net_pick(net)), sequence + 1);
	}
	for (unsigned i = 0; i < net->n_live; i++)
		ck_assert_uint_eq(net->live[i]->kad.routing.n_lost, 0);
}

/* ---- a stranger, who is a node that never answers ---- */

static struct net_node *stranger;
static struct {
	size_t bytes, n_replies;
	struct kad_packet reply;
	uint8_t last[KAD_PACKET_MAX];
} heard;

static void on_packet(struct net_node *to, const struct endpoint *from, const uint8_t *bytes,
		      size_t len)
{
	(void)from;
	if (to != stranger)
		return;
	heard.bytes += len;
	if (bytes[1] != KAD_REPLY)
		return;
	heard.n_replies++;
	ck_assert(kad_packet_decode(&heard.reply, memcpy(heard.last, bytes, len), len));
}

static void stranger_add(void)
{
	net->config.is_client = true;
	stranger = net_add(net, NULL);
	net->config.is_client = false;
	kad_node_leave(&stranger->kad);
	net_run(net, 5 * KAD_SECOND_US);
	kad_node_leave(&stranger->kad);
	net->on_packet = on_packet;
}

/* Returns the request's length. */
static size_t stranger_send(struct net_node *to, struct kad_packet *request)
{
	uint8_t bytes[KAD_PACKET_MAX];
	size_t len;

	request->sender = stranger->kad.config.key;
	len = kad_packet_encode(bytes, request, NULL);
	net_send(net, &stranger->at, &to->at, bytes, len);
	return len;
}

static void stranger_ask(struct net_node *to, struct kad_packet *request)
{
	size_t len;

	heard.bytes = heard.n_replies = 0;
	len = stranger_send(to, request);
	net_run(net, 5 * KAD_SECOND_US);
	ck_assert_uint_eq(heard.n_replies, 1);
	ck_assert_uint_le(heard.bytes, 3 * len);
}

static enum kad_verdict stranger_store(struct net_node *to, const struct made *made,
				       const struct kad_id *token_key)
{
	struct kad_packet request;

	kad_packet_init(&request, KAD_FIND, 0);
	request.from.key = *token_key;
	stranger_ask(to, &request);
	kad_packet_init(&request, KAD_STORE, 0);
	request.token = heard.reply.token;
	request.records[0] = made->record;
	stranger_ask(to, &request);
	return heard.reply.verdict;
}

NODE_TEST(sends_at_most_three_times_what_a_stranger_has_sent)
{
	static const uint8_t large[KAD_VALUE_MAX];
	struct kad_packet request;
	struct made big, small;

	net_grow(net, 15);
	stranger_add();
	make(&big, "a",
	     (struct kad_record){ .sequence = 2, .value = large, .value_len = sizeof large });
	make(&small, "a", (struct kad_record){ .sequence = 1 });
	ck_assert_int_eq(stranger_store(net->live[0], &big, &big.slot.key), KAD_STORED);
	ck_assert_int_eq(stranger_store(net->live[0], &small, &small.slot.key), KAD_STALE);
	ck_assert_uint_gt(heard.bytes, KAD_VALUE_MAX + 2 * KAD_PING_SIZE);
	kad_packet_init(&request, KAD_FIND, KAD_FAMILIES | KAD_WANTS_RECORDS);
	request.from = big.slot;
	stranger_ask(net->live[0], &request);
	ck_assert_uint_eq(heard.reply.n_records, 1);
	kad_packet_init(&request, KAD_PING, 0);
	stranger_ask(net->live[0], &request);
	ck_assert_uint_eq(net->live[0]->kad.routing.n_good, 14);
}

NODE_TEST(a_token_is_good_for_one_key_one_address_and_ten_minutes)
{
	struct kad_packet request;
	struct made a, b;

	net_grow(net, 1);
	stranger_add();
	make(&a, "a", (struct kad_record){ 0 });
	make(&b, "b", (struct kad_record){ 0 });
	ck_assert_int_eq(stranger_store(net->live[0], &a, &b.slot.key), KAD_REFUSED);
	kad_packet_init(&request, KAD_FIND, 0);
	request.from = a.slot;
	stranger_ask(net->live[0], &request);
	kad_packet_init(&request, KAD_STORE, 0);
	request.token = heard.reply.token;
	request.records[0] = a.record;
	stranger_ask(net->live[0], &request);
	ck_assert_int_eq(heard.reply.verdict, KAD_STORED);
	{
		struct net_node *first = stranger;

		stranger_add();
		stranger_ask(net->live[0], &request);
		ck_assert_int_eq(heard.reply.verdict, KAD_REFUSED);
		stranger = first;
	}
	net_run(net, 10 * MINUTE_US);
	stranger_ask(net->live[0], &request);
	ck_assert_int_eq(heard.reply.verdict, KAD_REFUSED);
}

NODE_TEST(a_flood_is_dropped_and_others_are_served)
{
	struct kad_packet ping;

	net_grow(net, 5);
	stranger_add();
	kad_packet_init(&ping, KAD_PING, 0);
	for (unsigned round = 1; round <= 10; round++) {
		for (unsigned i = 0; i < 5000; i++)
			(void)stranger_send(net->live[0], &ping);
		ck_assert_uint_eq(put_next(net->live[1])->copies, 5);
	}
	ck_assert_uint_gt(net->live[0]->kad.counters.limited, 40000);
	ck_assert_uint_ge(heard.n_replies, net->config.rate);
}

NODE_TEST(one_network_cannot_fill_a_store_that_is_half_full)
{
	unsigned n_stored = 0;

	net->config.quota_bytes = 1000;
	net_grow(net, 2);
	stranger_add();
	net->live[0]->table.map.is_half_full = true;
	for (unsigned i = 0; i < 20; i++) {
		struct made made;

		make(&made, (char[]){ (char)('a' + i), 0 }, (struct kad_record){ 0 });
		n_stored += stranger_store(net->live[0], &made, &made.slot.key) == KAD_STORED;
	}
	/* Records of 148 bytes, and the last one may pass the quota. */
	ck_assert_uint_ge(n_stored, 7);
	ck_assert_uint_le(n_stored, 8);
	ck_assert_uint_eq(put_next(net->live[1])->copies, 2);
}

NODE_TEST(refuses_a_key_that_is_far_away_and_a_private_record_from_a_public_node)
{
	struct net_node *closest[KAD_K], *farthest[KAD_K];
	struct made made, private;
	struct kad_id opposite;

	net_grow(net, 400);
	stranger_add();
	make(&made, "a", (struct kad_record){ 0 });
	make(&private, "a", (struct kad_record){ .scope = ENDPOINT_PRIVATE });
	opposite = kad_id_at(&made.slot.key, UINT64_MAX);
	(void)net_closest(net, &made.slot.key, closest);
	(void)net_closest(net, &opposite, farthest);
	ck_assert_int_eq(stranger_store(closest[0], &private, &made.slot.key), KAD_REFUSED);
	ck_assert_int_eq(stranger_store(closest[0], &made, &made.slot.key), KAD_STORED);
	ck_assert_int_eq(stranger_store(farthest[0], &made, &made.slot.key), KAD_FULL);
}

NODE_TEST(names_no_private_peer_to_a_public_asker)
{
	struct kad_contact private = { kad_hash("p", 1), endpoint("10.0.0.1:1"), 1 };
	struct kad_packet request;

	net_grow(net, 3);
	stranger_add();
	ck_assert_int_eq(kad_routing_heard(&net->live[0]->kad.routing, &private, true,
					   sim.now),
			 KAD_ADDED);
	kad_packet_init(&request, KAD_FIND, KAD_FAMILIES);
	stranger_ask(net->live[0], &request);
	ck_assert_uint_eq(heard.reply.n_contacts, 2);
}
