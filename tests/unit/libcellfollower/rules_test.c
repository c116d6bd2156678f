#include "test.h"

#include <cell/error.h>
#include <cell/internal/follower_rules.h>

#define MIB     ((size_t)1 << 20)
#define HOUR_MS 3600000

static uint64_t longest_pause(struct follower_retry *retry, enum follower_cause cause)
{
	for (int i = 0; i < 100; i++)
		(void)follower_retry_pause(retry, cause);
	return follower_retry_pause(retry, cause);
}

TEST(follows_again_soon_after_an_election)
{
	struct follower_retry retry = { 0 };

	ck_assert_uint_eq(follower_retry_pause(&retry, FOLLOWER_CAUSE_CONSENSUS), 10);
	ck_assert_uint_eq(follower_retry_pause(&retry, FOLLOWER_CAUSE_CONSENSUS), 20);
	ck_assert_uint_eq(longest_pause(&retry, FOLLOWER_CAUSE_CONSENSUS), 250);
}

TEST(fetches_less_often_while_snapshots_fail)
{
	struct follower_retry retry = { 0 };

	ck_assert_uint_eq(follower_retry_pause(&retry, FOLLOWER_CAUSE_SNAPSHOT), 10);
	ck_assert_uint_eq(longest_pause(&retry, FOLLOWER_CAUSE_SNAPSHOT), 2000);
	ck_assert_uint_eq(follower_retry_pause(&retry, FOLLOWER_CAUSE_CONSENSUS), 250);
}

TEST(a_copy_that_cannot_write_stays_away_from_the_first_failure_on)
{
	struct follower_retry retry = { .well_ms = 1000 };

	ck_assert_uint_eq(follower_retry_pause(&retry, FOLLOWER_CAUSE_COPY), 2000);
	ck_assert(follower_retry_is_lasting(&retry, FOLLOWER_CAUSE_COPY, 1000));
}

TEST(other_failures_last_after_five_seconds)
{
	const struct follower_retry retry = { .well_ms = 1000 };

	ck_assert(!follower_retry_is_lasting(&retry, FOLLOWER_CAUSE_CONSENSUS, 5999));
	ck_assert(follower_retry_is_lasting(&retry, FOLLOWER_CAUSE_CONSENSUS, 6000));
	ck_assert(!follower_retry_is_lasting(&retry, FOLLOWER_CAUSE_SNAPSHOT, 5999));
	ck_assert(follower_retry_is_lasting(&retry, FOLLOWER_CAUSE_SNAPSHOT, 6000));
}

TEST(a_step_releases_what_was_durable_at_the_one_before)
{
	struct follower_trim trim = { 0 };

	ck_assert(follower_trim_is_due(&trim, MIB, 1));
	follower_trim_step(&trim, 40, 1);
	ck_assert_uint_eq(trim.released, 0);
	trim.must_send = false;
	follower_trim_step(&trim, 90, 2);
	ck_assert_uint_eq(trim.released, 40);
	ck_assert(trim.must_send);
}

TEST(a_step_is_due_after_enough_bytes_or_an_hour)
{
	struct follower_trim trim = { .bytes = 5 * MIB };

	follower_trim_step(&trim, 40, 1000);
	trim.bytes += MIB - 1;
	ck_assert(!follower_trim_is_due(&trim, MIB, 999 + HOUR_MS));
	ck_assert(follower_trim_is_due(&trim, MIB, 1000 + HOUR_MS));
	trim.bytes++;
	ck_assert(follower_trim_is_due(&trim, MIB, 1000));
}

/* Consensus would wait for that snapshot again. */
TEST(a_step_takes_back_nothing_that_a_snapshot_has_released)
{
	struct follower_trim trim = { .released = 500, .next = 40 };

	follower_trim_step(&trim, 600, 1);
	ck_assert_uint_eq(trim.released, 500);
}

TEST(a_copy_is_full_below_16_mib)
{
	ck_assert(follower_room_is_full(16 * MIB - 1));
	ck_assert(!follower_room_is_full(16 * MIB));
}

TEST(room_is_reported_until_consensus_has_heard_of_it)
{
	ck_assert(follower_room_must_report(true, 0));
	ck_assert(follower_room_must_report(false, CELL_UNAVAILABLE));
	ck_assert(!follower_room_must_report(false, 0));
	ck_assert(!follower_room_must_report(false, CELL_UNIMPLEMENTED));
}

static const struct follower_place four = { .leader = "c",
					    .holders = { "a", "b", "c", "d" },
					    .n_holders = 4 };

TEST(the_leader_is_asked_first_and_then_each_other_holder)
{
	ck_assert_str_eq(follower_next_source(&four, "a", ""), "c");
	ck_assert_str_eq(follower_next_source(&four, "a", "c"), "d");
	ck_assert_str_eq(follower_next_source(&four, "a", "d"), "b");
	ck_assert_str_eq(follower_next_source(&four, "a", "b"), "c");
}

TEST(a_holder_is_asked_if_no_other_node_leads_or_the_last_source_has_left)
{
	struct follower_place place = four;

	ck_assert_str_eq(follower_next_source(&place, "c", ""), "a");
	ck_assert_str_eq(follower_next_source(&place, "a", "gone"), "b");
	*place.leader = '\0';
	ck_assert_str_eq(follower_next_source(&place, "a", ""), "b");
}

TEST(a_node_never_asks_itself)
{
	const struct follower_place one = { .leader = "a",
					    .holders = { "a" },
					    .n_holders = 1 };
	const struct follower_place two = { .leader = "a",
					    .holders = { "a", "b" },
					    .n_holders = 2 };

	ck_assert_ptr_null(follower_next_source(&one, "a", ""));
	ck_assert_ptr_null(follower_next_source(&(struct follower_place){ 0 }, "a", ""));
	ck_assert_str_eq(follower_next_source(&two, "a", "b"), "b");
}

TEST(a_gap_replaces_a_copy_whose_last_entry_cannot_be_compared)
{
	ck_assert(follower_gap_needs_snapshot(100, 99, false));
	ck_assert(!follower_gap_needs_snapshot(100, 100, false));
	ck_assert(follower_gap_needs_snapshot(100, 100, true));
	ck_assert(!follower_gap_needs_snapshot(100, 101, true));
}
