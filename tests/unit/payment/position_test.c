/* The position in Stripe's lists. */
#include "payment/position.h"

#include "test.h"

#define SECOND CELL_TIME_SECOND
#define DAY    (86400 * SECOND)

static struct payment_position position;

static void before(void)
{
	position = (struct payment_position){ .after = "" };
}

TEST_DEFAULTS(.before = before);

/* A page whose newest event is of CREATED_S; 0 is an empty page. */
static bool reads(int created_s, const char *next, cell_time at)
{
	json_auto_t *items =
		created_s ? json_pack("[{s:i}]", "created", created_s) : json_array();

	return position_advance(&position, items, next, at);
}

TEST(reads_young_events_again_and_old_ones_once)
{
	ck_assert(!reads(1000, "", 1001 * SECOND));
	ck_assert_int_lt(position.from_s, 990);
	ck_assert(!reads(1000, "", position.next_us));
	ck_assert_int_eq(position.from_s, 1001);
	ck_assert(!reads(0, "", 2000 * SECOND));
	ck_assert_int_eq(position.from_s, 1001);
	ck_assert_int_eq(position.next_us, 2000 * SECOND + POSITION_PAUSE_US);
}

TEST(moves_on_only_after_the_last_page)
{
	ck_assert(reads(1000, "evt_a", 2000 * SECOND));
	ck_assert_int_eq(position.from_s, 0);
	ck_assert(!reads(500, "", 3000 * SECOND));
	ck_assert_int_eq(position.from_s, 1001);
}

TEST(a_clock_that_was_ahead_skips_no_event_and_delays_no_read)
{
	ck_assert(!reads(1000, "", 9 * DAY));
	ck_assert_int_eq(position.from_s, 1001);
	ck_assert(!position_is_due(&position, 9 * DAY));
	ck_assert(position_is_due(&position, 2000 * SECOND));
}

TEST(a_new_reader_skips_old_events)
{
	json_auto_t *items = json_pack("[{s:i}]", "created", 5000);

	position_begin(&position, items, 5000 * SECOND);
	ck_assert(position.from_s > 4000 && position.from_s <= 4400);
	position_begin(&position, items, DAY);
	ck_assert_int_eq(position.from_s, 5001);
}

TEST(has_a_gap_before_stripe_drops_events)
{
	ck_assert(!reads(0, "", DAY));
	ck_assert(!position_has_gap(&position, 20 * DAY));
	ck_assert(position_has_gap(&position, 30 * DAY));
}

TEST(a_restore_counts_until_the_last_list_has_ended)
{
	position_reconcile(&position);
	position.is_restored = true;
	ck_assert(reads(0, "", DAY) && reads(0, "", DAY) && reads(1, "du_a", DAY));
	ck_assert(reads(0, "", DAY));
	ck_assert(position.is_restored);
	ck_assert(reads(0, "", DAY));
	ck_assert(!position.is_restored && position.list == PAYMENT_LIST_EVENTS);
	ck_assert_int_eq(position.from_s, 0);
}
