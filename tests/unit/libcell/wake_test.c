#include "libcell/transport/wake.h"
#include "quick_check.h"

#include <sched.h>
#include <stdlib.h>

#include "test.h"

#define US 1000u

/* One CPU for us, one for the peer. */
#define HERE  0u
#define THERE 1u

static struct wake wake;

static void setup(void)
{
	wake_init(&wake, WAKE_MODE_ADAPTIVE);
}

static uint64_t spin_ns(uint32_t peer_cpu)
{
	return wake_spin_ns(&wake, HERE, peer_cpu, false);
}

static void slept(unsigned n, uint64_t waited_ns)
{
	while (n--)
		wake_slept(&wake, waited_ns);
}

/* N waits as the loop has them, with the peer on PEER_CPU and an answer after ANSWER_NS. */
static unsigned wait_for(unsigned n, uint32_t peer_cpu, uint64_t answer_ns, uint64_t slept_ns)
{
	unsigned n_slept = 0;

	while (n--) {
		uint64_t spin = spin_ns(peer_cpu);

		if (spin >= answer_ns) {
			wake_hit(&wake, answer_ns);
			continue;
		}
		if (spin)
			wake_miss(&wake);
		wake_slept(&wake, slept_ns);
		n_slept++;
	}
	return n_slept;
}

/* Some count through millions of waits. */
TEST_DEFAULTS(.before = setup, .timeout_s = 60);

TEST(sleeps_at_once_when_both_share_a_cpu)
{
	slept(100, 3 * US);
	ck_assert_uint_eq(spin_ns(HERE), 0);
	ck_assert_uint_gt(spin_ns(THERE), 0);
	ck_assert_uint_gt(spin_ns(WAKE_CPU_UNKNOWN), 0);
}

TEST(spins_for_twice_the_average_within_limits)
{
	slept(200, 6 * US);
	ck_assert_uint_ge(spin_ns(THERE), 11 * US);
	ck_assert_uint_le(spin_ns(THERE), 12 * US);
	slept(200, 100);
	ck_assert_uint_eq(spin_ns(THERE), 2 * US);
	slept(200, 50 * US);
	ck_assert_uint_eq(spin_ns(THERE), 60 * US);
}

/* Two sleepers each find the other asleep: without trying they would do so for ever. */
TEST(two_sleepers_come_to_spin)
{
	ck_assert_uint_le(wait_for(100, THERE, 3 * US, 14 * US), 1);
	setup();
	slept(1000, 14 * US);
	ck_assert_uint_le(wait_for(100, THERE, 3 * US, 14 * US), 1);
	ck_assert_uint_le(spin_ns(THERE), 8 * US);
}

/* One interrupt makes a side sleep. Its wake-up takes far longer than the usual wait. */
TEST(polls_through_the_wake_up_of_a_quick_peer)
{
	wait_for(200, THERE, 1 * US, 14 * US);
	ck_assert_uint_lt(spin_ns(THERE), 3 * US);
	ck_assert_uint_eq(wake_spin_ns(&wake, HERE, THERE, true), 60 * US);
	ck_assert_uint_eq(wake_spin_ns(&wake, HERE, HERE, true), 0);
	for (unsigned i = 0; i < 3; i++)
		wake_miss(&wake);
	ck_assert_uint_eq(wake_spin_ns(&wake, HERE, THERE, true), 0);
	setup();
	slept(100, 1000 * US);
	ck_assert_uint_eq(wake_spin_ns(&wake, HERE, THERE, true), 0);
}

TEST(does_not_poll_through_wake_ups_soon_after_a_long_wait)
{
	slept(1, 1000 * US);
	wait_for(4000, THERE, 1 * US, 14 * US);
	ck_assert_uint_lt(wake_spin_ns(&wake, HERE, THERE, true), 3 * US);
	wait_for(100, THERE, 1 * US, 14 * US);
	ck_assert_uint_eq(wake_spin_ns(&wake, HERE, THERE, true), 60 * US);
}

TEST(rare_calls_are_waited_for_asleep_but_for_a_probe)
{
	unsigned probes = 0;

	slept(100, 1000 * US);
	for (unsigned i = 0; i < 10 * 256; i++) {
		probes += spin_ns(THERE) > 0;
		wake_slept(&wake, 1000 * US);
	}
	ck_assert_uint_eq(probes, 10);
}

/* A client that paused: its next calls are not slept for long. */
TEST(a_burst_after_a_pause_is_noticed_soon)
{
	unsigned n = 0;

	slept(100, 1000000 * US);
	while (!spin_ns(THERE)) {
		wake_slept(&wake, 13 * US);
		ck_assert_uint_lt(++n, 20);
	}
}

TEST(one_long_wait_does_not_end_spinning)
{
	wait_for(200, THERE, 2 * US, 14 * US);
	slept(1, 5000000 * US);
	ck_assert_uint_gt(spin_ns(THERE), 0);
}

/* Waits that a spin asked for now would have to be skipped before. */
static unsigned skipped(void)
{
	unsigned n = 0;

	while (!spin_ns(THERE))
		n++;
	return n;
}

TEST(vain_spins_are_skipped_for_longer_and_longer)
{
	unsigned expected = 16;

	wake_miss(&wake);
	wake_miss(&wake);
	ck_assert_uint_eq(skipped(), 0);
	wake_miss(&wake);
	for (unsigned i = 0; i < 12; i++) {
		ck_assert_uint_eq(skipped(), expected);
		wake_miss(&wake);
		expected = expected < 4096 ? 2 * expected : 4096;
	}
}

TEST(a_hit_ends_the_skipping)
{
	for (unsigned i = 0; i < 6; i++)
		wake_miss(&wake);
	ck_assert_uint_gt(skipped(), 16);
	wake_hit(&wake, 2 * US);
	wake_miss(&wake);
	wake_miss(&wake);
	ck_assert_uint_eq(skipped(), 0);
	wake_miss(&wake);
	ck_assert_uint_eq(skipped(), 16);
}

/* A peer that always answers later than we would spin costs next to nothing. */
TEST(a_slow_peer_costs_few_spins)
{
	unsigned spins = 0;

	for (unsigned i = 0; i < 100000; i++) {
		uint64_t spin = spin_ns(THERE);

		if (spin) {
			spins++;
			wake_miss(&wake);
		}
		wake_slept(&wake, 24 * US);
	}
	ck_assert_uint_le(spins, 40);
}

/* The next fragment is on its way: had both slept once, long waits would keep them asleep. */
TEST(bulk_waits_are_polled_however_long_the_last_ones_were)
{
	wake_init_bulk(&wake, WAKE_MODE_ADAPTIVE);
	slept(1000, 200 * US);
	ck_assert_uint_eq(spin_ns(THERE), 60 * US);
	ck_assert_uint_eq(spin_ns(HERE), 0);
	ck_assert_uint_eq(wait_for(100, THERE, 40 * US, 200 * US), 0);
	wake_init_bulk(&wake, WAKE_MODE_SLEEP);
	ck_assert_uint_eq(spin_ns(THERE), 0);
}

TEST(bulk_waits_in_vain_are_skipped_too)
{
	wake_init_bulk(&wake, WAKE_MODE_ADAPTIVE);
	for (unsigned i = 0; i < 4; i++)
		wake_miss(&wake);
	ck_assert_uint_eq(skipped(), 32);
	wake_hit(&wake, 3 * US);
	ck_assert_uint_eq(skipped(), 0);
}

/* Bulk waits that would yield, of N on one CPU where each yield takes TOOK_NS. */
static unsigned yields(unsigned n, uint64_t took_ns)
{
	unsigned n_yields = 0;

	while (n--) {
		ck_assert_uint_eq(spin_ns(HERE), 0);
		if (!wake_should_yield(&wake))
			continue;
		n_yields++;
		wake_yielded(&wake, true, took_ns);
	}
	return n_yields;
}

TEST(bulk_waits_on_one_cpu_yield)
{
	wake_init_bulk(&wake, WAKE_MODE_ADAPTIVE);
	ck_assert_uint_eq(yields(1000, 10 * US), 1000);
	ck_assert_uint_gt(spin_ns(THERE), 0);
	ck_assert(!wake_should_yield(&wake));
	wake_init_bulk(&wake, WAKE_MODE_SLEEP);
	ck_assert_uint_eq(yields(100, 10 * US), 0);
	wake_init(&wake, WAKE_MODE_ADAPTIVE);
	ck_assert_uint_eq(yields(100, 10 * US), 0);
}

/* Somebody else has the CPU: each yield gives away a time slice. */
TEST(slow_yields_become_rare_and_come_back)
{
	wake_init_bulk(&wake, WAKE_MODE_ADAPTIVE);
	ck_assert_uint_le(yields(100000, 3000 * US), 12);
	ck_assert_uint_le(yields(16384, 10 * US), 16384);
	ck_assert_uint_eq(yields(1000, 10 * US), 1000);
}

TEST(quick_yields_lead_to_a_nudge)
{
	wake_init_bulk(&wake, WAKE_MODE_ADAPTIVE);
	(void)yields(255, 10 * US);
	ck_assert(!wake_should_nudge(&wake));
	(void)yields(1, 10 * US);
	ck_assert(wake_should_nudge(&wake));
}

TEST(the_modes_for_measuring_do_not_adapt)
{
	wake_init(&wake, WAKE_MODE_SLEEP);
	ck_assert_uint_eq(spin_ns(THERE), 0);
	ck_assert_uint_eq(spin_ns(HERE), 0);
	ck_assert(wake.is_on_one_cpu); /* for the length of a turn */
	wake_init(&wake, WAKE_MODE_SPIN);
	slept(100, 1000 * US);
	ck_assert_uint_gt(spin_ns(THERE), 1000 * US);
	ck_assert_uint_gt(spin_ns(HERE), 1000 * US);
}

/* Waits on one CPU until a nudge is asked for; 0 if not within MAX. */
static unsigned nudge_after(unsigned max, uint64_t waited_ns)
{
	for (unsigned i = 1; i <= max; i++) {
		ck_assert_uint_eq(spin_ns(HERE), 0);
		wake_slept(&wake, waited_ns);
		if (wake_should_nudge(&wake))
			return i;
	}
	return 0;
}

TEST(nudges_after_many_quick_waits_on_one_cpu)
{
	ck_assert_uint_eq(nudge_after(100000, 4 * US), 256);
}

/* Some machines interrupt one wait in a few hundred. */
TEST(a_slow_wait_does_not_put_the_nudge_off)
{
	ck_assert_uint_eq(nudge_after(250, 4 * US), 0);
	slept(1, 100 * US);
	ck_assert_uint_eq(nudge_after(1000, 4 * US), 6);
}

TEST(another_cpu_begins_the_count_again)
{
	ck_assert_uint_eq(nudge_after(250, 4 * US), 0);
	ck_assert_uint_gt(spin_ns(THERE), 0);
	wake_hit(&wake, 4 * US);
	ck_assert_uint_eq(nudge_after(1000, 4 * US), 256);
}

TEST(nudges_in_vain_become_rare)
{
	for (unsigned expected = 256; expected <= 1024 * 1024; expected *= 4)
		ck_assert_uint_eq(nudge_after(10000000, 4 * US), expected);
	ck_assert_uint_eq(nudge_after(10000000, 4 * US), 1024 * 1024);
}

TEST(a_nudge_that_helped_may_come_again_soon)
{
	ck_assert_uint_eq(nudge_after(100000, 4 * US), 256);
	wait_for(255, THERE, 1 * US, 14 * US);
	slept(1, 1000 * US); /* one long wait does not spoil the verdict */
	ck_assert_uint_eq(nudge_after(100000, 4 * US), 256);
}

TEST(knows_its_cpu)
{
	uint32_t cpu = wake_own_cpu();

	ck_assert_uint_lt(cpu, CPU_SETSIZE);
}

TEST(a_nudge_leaves_the_mask_as_it_was)
{
	cpu_set_t before, after;

	ck_assert_int_eq(sched_getaffinity(0, sizeof before, &before), 0);
	wake_nudge();
	ck_assert_int_eq(sched_getaffinity(0, sizeof after, &after), 0);
	ck_assert(CPU_EQUAL(&before, &after));
	ck_assert_int_eq(setenv("CELL_NUDGE", "0", 1), 0);
	wake_nudge();
	ck_assert_int_eq(sched_getaffinity(0, sizeof after, &after), 0);
	ck_assert(CPU_EQUAL(&before, &after));
}
