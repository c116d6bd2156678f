#include "help.h"

#include "dht/kad/routing.h"

static const struct kad_filter all = { KAD_FAMILIES, ENDPOINT_LOOPBACK, NULL };
static struct kad_routing routing;

static void before(void)
{
	kad_routing_init(&routing, &(struct kad_id){ 0 });
}

static void after(void)
{
	kad_routing_deinit(&routing);
}

#define ROUTING_TEST(claim) TEST(claim, .before = before, .after = after)

/* Number N of the farthest bucket, in a network of its own. */
static struct kad_contact far(uint8_t n)
{
	return (struct kad_contact){ { { 0x80, n } },
				     endpoint_v4((uint8_t[]){ 20, 0, n, 1 }, 1),
				     1000 };
}

static enum kad_change heard(struct kad_contact contact)
{
	return kad_routing_heard(&routing, &contact, true, 0);
}

static bool missed(struct kad_contact contact)
{
	return kad_routing_missed(&routing, &contact);
}

ROUTING_TEST(a_newcomer_displaces_only_a_lost_peer)
{
	for (uint8_t i = 0; i < KAD_K; i++)
		ck_assert_int_eq(heard(far(i)), KAD_ADDED);
	ck_assert_int_eq(heard(far(99)), KAD_UNCHANGED);
	ck_assert(missed(far(3)) && missed(far(4)));
	ck_assert_int_eq(heard(far(4)), KAD_REVIVED);
	ck_assert_int_eq(heard(far(99)), KAD_ADDED);
	ck_assert_int_eq(heard(far(3)), KAD_UNCHANGED);
	ck_assert_uint_eq(routing.n_good, KAD_K);
	ck_assert_uint_eq(routing.n_lost, 0);
}

ROUTING_TEST(a_bucket_takes_two_ids_of_a_public_network_and_all_of_a_private_one)
{
	for (uint8_t i = 0; i < 10; i++) {
		struct kad_contact contact = far(i);

		contact.at = endpoint_v4((uint8_t[]){ i < 5 ? 20 : 10, 0, 0, i }, 1);
		ck_assert_int_eq(heard(contact), i < 2 || i >= 5 ? KAD_ADDED : KAD_UNCHANGED);
	}
}

ROUTING_TEST(a_wrong_address_for_an_id_changes_nothing)
{
	struct kad_contact impostor = { far(1).id, far(2).at, 1 };

	(void)heard(far(1));
	ck_assert(!missed(impostor));
	ck_assert_int_eq(heard(impostor), KAD_UNCHANGED);
	ck_assert_int_eq(kad_routing_find(&routing, &impostor.id)->at.ip[14], 1);
}

ROUTING_TEST(closest_agrees_with_looking_at_every_peer)
{
	struct kad_contact closest[KAD_K];

	for (unsigned i = 0; i < 3000; i++) {
		struct kad_contact contact = {
			kad_hash(&i, sizeof i),
			endpoint_v4((uint8_t[]){ 20, (uint8_t)(i >> 8), (uint8_t)i, 1 }, 1), 1
		};

		(void)heard(contact);
		if (i % 7 == 0)
			(void)missed(contact);
	}
	for (unsigned i = 0; i < 200; i++) {
		struct kad_id target = kad_hash(&i, 2);

		/* Some near our own id, where the buckets are small. */
		target.bytes[0] >>= i % 9;
		ck_assert_uint_eq(kad_routing_closest(&routing, &target, &all, closest,
						      KAD_K),
				  KAD_K);
		for (unsigned rank = 0; rank < KAD_K; rank++) {
			unsigned closer = 0;

			for (struct kad_peer *peer = NULL;
			     (peer = kad_routing_each(&routing, peer));)
				closer += !peer->is_lost &&
					  kad_distance(&peer->id, &target) <
						  kad_distance(&closest[rank].id, &target);
			ck_assert_uint_eq(closer, rank);
		}
	}
}

TEST(the_time_out_follows_the_round_trips)
{
	struct kad_rtt steady = { 0 }, shaky = { 0 };

	for (unsigned i = 0; i < 50; i++) {
		kad_rtt_add(&steady, 100000);
		kad_rtt_add(&shaky, i % 2 ? 50000 : 150000);
	}
	ck_assert_uint_eq(kad_rtt_timeout_us(&steady), 125000);
	ck_assert_uint_gt(kad_rtt_timeout_us(&shaky), 250000);
	ck_assert_uint_lt(kad_rtt_timeout_us(&shaky), 350000);
}
