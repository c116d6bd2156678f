#include "market/buy/choice.h"

#include "test.h"

#define ANSWER(text)                                                                         \
	.state = BID_ANSWERED,                                                               \
	.output = { .at = (const uint8_t *)(text), .len = sizeof(text) - 1 }

static const struct market_policy policy = { .budget = 100,
					     .max_price = 9,
					     .latency_ms = 100 };

TEST(asks_the_cheapest_that_fits_and_then_the_next)
{
	struct bid bids[] = {
		{ .mesh = "failed", .price = 1, .has_failed_lately = true },
		{ .mesh = "dearer", .price = 9 },
		{ .mesh = "busy", .price = 5, .n_running = 1 },
		{ .mesh = "farther", .price = 5, .rtt_us = 100000 },
		{ .mesh = "best", .price = 5, .good = 1000, .wrong = 1 },
		{ .mesh = "too far", .rtt_us = 100001 },
		{ .mesh = "too dear", .price = 10 },
		{ .mesh = "liar", .good = 999, .wrong = 1 },
	};

	for (size_t i = 5; i-- > 0;) {
		ck_assert(bids_choose(bids, 8, &policy, 1));
		ck_assert_msg(bids[i].state == BID_ASKED, "%s", bids[i].mesh);
		bids[i].state = BID_FAILED;
	}
	ck_assert(!bids_choose(bids, 8, &policy, 1));
}

TEST(a_mesh_has_one_vote_for_all_its_nodes)
{
	struct bid bids[] = { { .mesh = "a" }, { .mesh = "a" } };

	ck_assert(!bids_choose(bids, 2, &policy, 2));
	ck_assert(bids[0].state == BID_OPEN);
	bids[0].state = BID_ANSWERED;
	ck_assert(!bids_choose(bids, 2, &policy, 1));
	bids[0].state = BID_FAILED;
	ck_assert(bids_choose(bids, 2, &policy, 1));
}

TEST(only_equal_answers_add_up)
{
	const struct bid bids[] = {
		{ .state = BID_FAILED },
		{ ANSWER("") },
		{ ANSWER(""), .status = CELL_NOT_FOUND },
		{ ANSWER("ab") },
		{ ANSWER("a") },
		{ ANSWER("ac") },
		{ ANSWER("ac") },
	};
	const struct bid *leader;

	ck_assert_uint_eq(bids_tally(bids, 1, &leader), 0);
	ck_assert_uint_eq(bids_tally(bids, 6, &leader), 1);
	ck_assert_uint_eq(bids_tally(bids, 7, &leader), 2);
	ck_assert_ptr_eq(leader, &bids[5]);
}

TEST(refuses_a_policy_beyond_the_limits)
{
	ck_assert_int_eq(policy_check(&policy, AGREE_MAX, NULL), 0);
	ck_assert_int_lt(policy_check(&policy, AGREE_MAX + 1, NULL), 0);
	ck_assert_int_lt(policy_check(NULL, 1, NULL), 0);
	ck_assert_int_lt(policy_check(&(struct market_policy){ 0 }, 1, NULL), 0);
}
