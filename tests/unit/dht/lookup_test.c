#include "help.h"

#include "dht/kad/lookup.h"

#define RADIUS (UINT64_C(1) << 50)

static struct kad_lookup lookup;

/* At so many 20ths of the radius from the target. */
static struct kad_contact at(unsigned twentieths, uint16_t port, uint32_t rtt_us)
{
	return (struct kad_contact){ kad_id_at(&(struct kad_id){ 0 },
					       RADIUS / 20 * twentieths),
				     endpoint_v4((uint8_t[]){ 20, 0, 0, 1 }, port), rtt_us };
}

/* Three paths have asked their first nodes; further starts are farther away. */
static void begin(struct kad_candidate *first[3])
{
	kad_lookup_init(&lookup, &(struct kad_id){ 0 },
			&(struct kad_lookup_options){
				.radius = RADIUS, .paths = 3, .goes_deep = true });
	for (unsigned i = 0; i < 10; i++) {
		struct kad_contact start = at(1000 + i, 1, 0);

		(void)kad_lookup_start_at(&lookup, &start);
	}
	for (unsigned i = 0; i < 3; i++)
		first[i] = kad_lookup_next(&lookup);
	ck_assert_ptr_null(kad_lookup_next(&lookup));
}

static void learn(struct kad_candidate *from, struct kad_contact contact)
{
	kad_lookup_learn(&lookup, from, &contact);
}

TEST(a_path_follows_only_what_its_own_nodes_have_named)
{
	struct kad_candidate *first[3];

	begin(first);
	kad_lookup_answered(&lookup, first[0]);
	kad_lookup_answered(&lookup, first[1]);
	learn(first[0], at(1, 10, 0));
	learn(first[0], at(2, 11, 0));
	learn(first[1], at(100, 12, 0));
	ck_assert_uint_eq(kad_lookup_next(&lookup)->contact.at.port, 10);
	ck_assert_uint_eq(kad_lookup_next(&lookup)->contact.at.port, 12);
	ck_assert_ptr_null(kad_lookup_next(&lookup));
}

TEST(a_slow_node_does_not_hold_its_path_up_and_the_path_votes_once)
{
	struct kad_candidate *first[3], *more[3];

	begin(first);
	kad_lookup_slow(&lookup, first[0]);
	for (unsigned i = 0; i < 3; i++)
		more[i] = kad_lookup_next(&lookup);
	ck_assert_ptr_nonnull(more[2]);
	ck_assert(kad_lookup_end_path(&lookup, more[0]));
	ck_assert(!kad_lookup_end_path(&lookup, more[1]));
	ck_assert(kad_lookup_end_path(&lookup, first[1]));
}

TEST(a_relay_does_not_take_the_place_of_the_node_behind_it)
{
	struct kad_candidate *first[3], *closest[KAD_K], *next;

	begin(first);
	for (unsigned i = 0; i < 3; i++)
		kad_lookup_answered(&lookup, first[i]);
	learn(first[0], at(1, 666, 9000));
	kad_lookup_answered(&lookup, kad_lookup_next(&lookup));
	learn(first[1], at(1, 10, 5000));
	while ((next = kad_lookup_next(&lookup)))
		kad_lookup_answered(&lookup, next);
	ck_assert(kad_lookup_is_done(&lookup, true));
	ck_assert_uint_eq(kad_lookup_closest(&lookup, closest), 11);
	ck_assert_uint_eq(closest[0]->contact.at.port, 10);
}
