#include "gateway/skew.h"
#include "test.h"

#define S INT64_C(1000000)

static struct cell_error fault;

TEST(clocks_within_five_seconds_of_the_median_agree)
{
	struct skew_clock clocks[] = { { "a", 11 * S }, { "b", 1 * S }, { "c", 6 * S } };

	ck_assert_int_eq(skew_judge(clocks, 3, &fault), 6 * S);
	ck_assert_int_eq(fault.code, 0);
}

TEST(a_majority_names_the_clock_that_differs)
{
	struct skew_clock clocks[] = { { "a", 7 * S }, { "b", 1 * S }, { "c", 7 * S } };

	ck_assert_int_eq(skew_judge(clocks, 3, &fault), 7 * S);
	ck_assert_str_eq(
		fault.text,
		"the clock of b is 6s behind those of 2 nodes; set it, or run NTP there");
}

TEST(of_two_clocks_the_earlier_counts_and_both_are_named)
{
	struct skew_clock clocks[] = { { "a", 7200 * S }, { "b", 1 * S } };

	ck_assert_int_eq(skew_judge(clocks, 2, &fault), 1 * S);
	ck_assert_str_eq(
		fault.text,
		"the clock of a is 2h 0m ahead of that of b; set the wrong one, or run NTP on both");
}

TEST(a_slow_answer_shows_only_the_skew_that_it_proves)
{
	ck_assert_int_eq(skew_offset(1011 * S, 10 * S, 70 * S, 1000 * S), 1000 * S);
	ck_assert_int_eq(skew_offset(1100 * S, 10 * S, 70 * S, 1000 * S), 1030 * S);
	ck_assert_int_eq(skew_offset(900 * S, 10 * S, 70 * S, 1000 * S), 890 * S);
}
