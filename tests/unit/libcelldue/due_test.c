/* The decisions about one item, at their limits. */
#include <cell/internal/due.h>
#include <cell/internal/due_health.h>

#include "test.h"

#define SECOND CELL_TIME_SECOND
#define NOW    (1000000 * SECOND)

static const struct due_rules rules = { .lease_us = 30 * SECOND,
					.first_pause_us = SECOND,
					.max_pause_us = 600 * SECOND,
					.max_attempts = 5 };

static enum due_step claimed(int64_t left_us)
{
	const struct due_item item = { .at = NOW + left_us,
				       .attempts = 1,
				       .is_claimed = true };

	return due_step_of(&rules, item, NOW);
}

static enum due_step paused(uint32_t attempts, int64_t left_us)
{
	const struct due_item item = { .at = NOW + left_us, .attempts = attempts };

	return due_step_of(&rules, item, NOW);
}

TEST(takes_a_claim_over_only_when_its_lease_has_ended)
{
	ck_assert_int_eq(due_lease_end(&rules, NOW), NOW + 30 * SECOND);
	ck_assert_int_eq(claimed(0), DUE_CLAIM);
	ck_assert_int_eq(claimed(1), DUE_WAIT);
	ck_assert_int_eq(claimed(40 * SECOND), DUE_WAIT);
	ck_assert_int_eq(claimed(40 * SECOND + 1), DUE_SHORTEN_LEASE);
	ck_assert_int_eq(claimed(CELL_TIME_MAX - NOW), DUE_SHORTEN_LEASE);
}

TEST(waits_no_longer_than_the_pause_of_the_item)
{
	ck_assert_int_eq(paused(3, 0), DUE_CLAIM);
	ck_assert_int_eq(paused(3, 1), DUE_WAIT);
	ck_assert_int_eq(paused(3, 14 * SECOND), DUE_WAIT);
	ck_assert_int_eq(paused(3, 14 * SECOND + 1), DUE_CLAIM);
	ck_assert_int_eq(paused(0, 10 * SECOND + 1), DUE_CLAIM);
}

TEST(doubles_the_pause_up_to_its_limit)
{
	ck_assert_int_eq(due_pause_us(&rules, 0), 0);
	ck_assert_int_eq(due_pause_us(&rules, 1), SECOND);
	ck_assert_int_eq(due_pause_us(&rules, 10), 512 * SECOND);
	ck_assert_int_eq(due_pause_us(&rules, UINT32_MAX), 600 * SECOND);
}

TEST(gives_up_after_a_refusal_or_the_last_attempt)
{
	const struct due_rules endless = { 0 };

	ck_assert(!due_gives_up(&rules, 4, false));
	ck_assert(due_gives_up(&rules, 5, false));
	ck_assert(due_gives_up(&rules, 1, true));
	ck_assert(!due_gives_up(&endless, UINT32_MAX, false));
	ck_assert(due_gives_up(&endless, 1, true));
}

TEST(nothing_waits_behind_the_horizon)
{
	const int64_t left_us = due_horizon(&rules, NOW) - NOW;
	const struct due_rules only_lease = { .lease_us = 30 * SECOND };

	ck_assert_int_eq(paused(UINT32_MAX, left_us), DUE_WAIT);
	ck_assert_int_eq(paused(UINT32_MAX, left_us + 1), DUE_CLAIM);
	ck_assert_int_eq(due_horizon(&only_lease, NOW), NOW + 40 * SECOND);
}

TEST(reports_an_item_after_a_quarter_of_an_hour)
{
	ck_assert(!due_is_overdue(NOW - 900 * SECOND, NOW));
	ck_assert(due_is_overdue(NOW - 900 * SECOND - 1, NOW));
	ck_assert(!due_is_overdue(CELL_TIME_MAX, NOW));
}

TEST(health_names_the_next_step)
{
	const struct due_words words = {
		.work = "work", .item = "an item", .release = "x release", .list = "x list"
	};
	struct cell_error trouble = { 0 };

	ck_assert_int_eq(due_health_check_hold(&words, true, CELL_TIME_MAX, &trouble), 0);
	ck_assert_int_eq(due_health_check_hold(&words, false, NOW, &trouble), 0);
	ck_assert_int_eq(due_health_check_age(&words, NOW - 900 * SECOND, NOW, &trouble), 0);
	ck_assert_int_lt(due_health_check_hold(&words, true, NOW + SECOND, &trouble), 0);
	ck_assert_str_eq(trouble.text,
			 "work waits because the queue is held; run `x release`");
	ck_assert_int_lt(due_health_check_age(&words, NOW - 901 * SECOND, NOW, &trouble), 0);
	ck_assert_ptr_nonnull(strstr(trouble.text, "see `x list`"));
}

TEST(reports_a_position_that_does_not_catch_up)
{
	struct due_lag lag = { 0 };

	ck_assert(!due_lag_note(&lag, 0, NOW));
	ck_assert(!due_lag_note(&lag, 1000, NOW + 1000 * SECOND));
	ck_assert(!due_lag_note(&lag, 999, NOW + 2000 * SECOND));
	ck_assert(!due_lag_note(&lag, 1200, NOW + 2900 * SECOND));
	ck_assert(due_lag_note(&lag, 1100, NOW + 2901 * SECOND));
	ck_assert(!due_lag_note(&lag, 998, NOW + 2902 * SECOND));
	/* The clock is set back. */
	ck_assert(!due_lag_note(&lag, 998, NOW));
	ck_assert(due_lag_note(&lag, 998, NOW + 901 * SECOND));
}
