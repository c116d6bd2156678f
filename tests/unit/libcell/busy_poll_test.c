#include "libcell/transport/busy_poll.h"
#include "quick_check.h"

#include "test.h"

#define US    UINT64_C(1000)
#define WAITS 100000u

/* The length of wait I, which may depend on whether the process polls. */
typedef uint64_t wait_fn(unsigned i, bool is_polling);

struct counts {
	unsigned polls, sleeps;
};

static struct counts simulate(struct busy_poll *poll, wait_fn *wait_ns, uint64_t yield_ns)
{
	struct counts counts = { 0 };

	for (unsigned i = 0; i < WAITS; i++) {
		uint64_t ns = wait_ns(i, poll->is_on);

		counts.polls += poll->is_on;
		counts.sleeps += !poll->is_on || ns > BUSY_POLL_NS;
		if (poll->is_on)
			busy_poll_yielded(poll, yield_ns);
		busy_poll_waited(poll, ns);
	}
	return counts;
}

static uint64_t closed_loop(unsigned, bool)
{
	return 80 * US;
}

static uint64_t with_pauses(unsigned i, bool)
{
	return i % 100 == 99 ? 5000 * US : 80 * US;
}

static uint64_t paced(unsigned i, bool)
{
	return i % 2 ? 920 * US : 80 * US;
}

static uint64_t peer_needs_our_cpu(unsigned, bool is_polling)
{
	return 80 * US + (is_polling ? BUSY_POLL_NS : 0);
}

TEST(does_not_sleep_between_calls_that_follow_each_other)
{
	ck_assert_uint_le(simulate(&(struct busy_poll){ 0 }, closed_loop, US).sleeps, 24);
}

TEST(a_single_pause_costs_one_sleep)
{
	ck_assert_uint_le(simulate(&(struct busy_poll){ 0 }, with_pauses, US).sleeps,
			  24 + WAITS / 100);
}

TEST(never_polls_for_calls_that_come_now_and_then)
{
	ck_assert_uint_eq(simulate(&(struct busy_poll){ 0 }, paced, US).polls, 0);
}

TEST(stops_soon_after_a_burst_and_is_ready_for_the_next)
{
	struct busy_poll poll = { 0 };

	(void)simulate(&poll, closed_loop, US);
	ck_assert_uint_le(simulate(&poll, paced, US).polls, 16);
	ck_assert_uint_le(simulate(&poll, closed_loop, US).sleeps, 24);
}

TEST(rarely_tries_where_polling_delays_the_peer)
{
	ck_assert_uint_le(simulate(&(struct busy_poll){ 0 }, peer_needs_our_cpu, US).polls,
			  WAITS / 1000);
}

TEST(gives_away_few_time_slices_on_a_busy_machine_and_polls_again_later)
{
	struct busy_poll poll = { 0 };

	ck_assert_uint_le(simulate(&poll, closed_loop, 3000 * US).polls, 12);
	ck_assert_uint_le(simulate(&poll, closed_loop, US).sleeps, WAITS / 5);
}
