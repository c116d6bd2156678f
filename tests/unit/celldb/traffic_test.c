/* The lead goes to the node that sends most commits, and does not go back and forth. */
#include "celldb/raft/traffic.h"

#include "test.h"

static const struct follower_place place = { .leader = "a",
					     .holders = { "a", "b", "c" },
					     .n_holders = 3 };

struct leader {
	struct traffic traffic;
	uint64_t now_ms;
};

/* So many commits come from a, b, c and a node without a copy. Returns who should lead. */
static const char *span(struct leader *leader, uint64_t ms, const unsigned n[static 4])
{
	static const char *const nodes[] = { "a", "b", "c", "d" };

	for (size_t i = 0; i < 4; i++)
		for (unsigned k = 0; k < n[i]; k++)
			traffic_count(&leader->traffic, &place, nodes[i]);
	leader->now_ms += ms;
	return traffic_judge(&leader->traffic, &place, leader->now_ms) ?: "";
}

#define SPAN(ms, ...) span(&leader, ms, (const unsigned[4]){ __VA_ARGS__ })

TEST(the_main_writer_of_two_spans_gets_the_lead)
{
	struct leader leader = { 0 };

	ck_assert_str_eq(SPAN(2000, 100, 300, 100), "");
	ck_assert_str_eq(SPAN(2000, 100, 300, 100), "b");
	/* If that fails, it is tried again only after two more. */
	ck_assert_str_eq(SPAN(2000, 100, 300, 100), "");
	ck_assert_str_eq(SPAN(2000, 100, 300, 100), "b");
}

TEST(slow_commits_add_up)
{
	struct leader leader = { 0 };

	for (unsigned i = 1; i < 2 * TRAFFIC_SPAN_COMMITS; i++)
		ck_assert_str_eq(SPAN(2000, 0, 0, 1), "");
	ck_assert_str_eq(SPAN(2000, 0, 0, 1), "c");
}

TEST(the_lead_stays_without_a_clear_gain)
{
	struct leader leader = { 0 };

	for (int i = 0; i < 4; i++)
		ck_assert_str_eq(SPAN(2000, 200, 400), "");
	for (int i = 0; i < 4; i++)
		ck_assert_str_eq(SPAN(2000, 0, 300, 300), "");
	for (int i = 0; i < 4; i++)
		ck_assert_str_eq(SPAN(2000, 0, 10, 0, 900), "");
	for (int i = 0; i < 4; i++) {
		ck_assert_str_eq(SPAN(2000, 0, 900), "");
		ck_assert_str_eq(SPAN(2000, 0, 0, 900), "");
	}
}

TEST(a_short_burst_moves_nothing)
{
	struct leader leader = { 0 };

	for (int i = 0; i < 20; i++)
		ck_assert_str_eq(SPAN(100, 0, 900), "");
}
