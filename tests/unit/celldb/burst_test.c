/* A large transaction takes few round trips, and holds no heartbeat up for long. */
#include "celldb/raft/burst.h"

#include "test.h"

/* As for a DELETE of 150,000 rows. */
#define PARTS       2200
#define ELECTION_MS 300

struct trips {
	unsigned n;
	uint64_t longest_ms;
};

/* Over a link with a round trip of RTT_MS, in which it carries so many parts. */
static struct trips link_send(uint64_t rtt_ms, unsigned parts_per_trip)
{
	struct trips trips = { 0 };

	for (unsigned sent = 0, burst = BURST_PARTS_MIN; sent < PARTS; trips.n++) {
		const uint64_t took_ms =
			rtt_ms * ((burst + parts_per_trip - 1) / parts_per_trip);

		ck_assert_uint_le(burst, BURST_PARTS_MAX);
		if (took_ms > trips.longest_ms)
			trips.longest_ms = took_ms;
		sent += burst;
		burst = burst_next(burst, took_ms);
	}
	return trips;
}

TEST(a_near_majority_gets_many_parts_at_once)
{
	ck_assert_uint_le(link_send(1, 8).n, PARTS / 50);
	ck_assert_uint_le(link_send(20, 32).n, PARTS / 50);
}

TEST(a_burst_ends_before_an_election_would_begin)
{
	for (uint64_t rtt_ms = 1; rtt_ms < ELECTION_MS; rtt_ms++)
		ck_assert_uint_lt(link_send(rtt_ms, BURST_PARTS_MIN).longest_ms, ELECTION_MS);
}

TEST(a_link_that_slows_down_gets_small_bursts_again)
{
	unsigned burst = BURST_PARTS_MAX;

	for (int i = 0; i < 10; i++)
		burst = burst_next(burst, ELECTION_MS);
	ck_assert_uint_eq(burst, BURST_PARTS_MIN);
}
