/* The names of recovered clusters, and what the members of the old one make of them. */
#include "consensus/member/found.h"
#include "test.h"

static const struct found_record old = { .member = 7,
					 .state = FOUND_MEMBER,
					 .cluster = { 't', 'w', 'e', 'l', 'v', 'e', ' ', 'b', 'y', 't', 'e', 's', [15] = 1 },
					 .has_voted = true };

TEST(a_hundred_recoveries_each_succeed_all_before)
{
	struct found_record record = old;

	for (int i = 0; i < 100; i++) {
		const struct found_record before = record;

		found_succeed(&record, i % 2 ? 0 : UINT32_MAX - (uint32_t)i);
		ck_assert(found_is_successor(record.cluster, before.cluster));
		ck_assert(found_is_successor(record.cluster, old.cluster));
		ck_assert(!found_is_successor(before.cluster, record.cluster));
	}
}

TEST(two_survivors_get_different_names)
{
	struct found_record one = old, other = old;

	found_succeed(&one, 1000);
	found_succeed(&other, 2000);
	ck_assert_mem_ne(one.cluster, other.cluster, sizeof one.cluster);
}

TEST(a_member_gives_way_only_to_a_successor)
{
	struct found_record next = old;
	struct found found;

	found_succeed(&next, 5);
	found_init(&found, &old, "b", true, 1);
	found_hear_cluster(&found, old.cluster);
	found_hear_cluster(&found, (const uint8_t *)"other twelve\0\0\0\7");
	ck_assert(!found.record.has_successor);
	found_serve_promise(&found, "a",
			    &(struct consensus_founding){ .n_cluster = 16,
							  .cluster = next.cluster,
							  .without = "" });
	ck_assert(found.record.has_successor && found.must_write);
	ck_assert_mem_eq(found.record.cluster, old.cluster, sizeof old.cluster);
}
