#include "chaos/path.h"

#include <string.h>

#include "test.h"

#define MS      1000000ull
#define SECOND  (1000 * MS)
#define PACKETS 20000

static struct path path;

static void begin(struct path_settings settings)
{
	path_init(&path, 7);
	path.settings = settings;
}

TEST(passes_at_once_what_no_fault_holds)
{
	begin((struct path_settings){ 0 });
	for (uint64_t now_ns = SECOND; now_ns < SECOND + 1000; now_ns++) {
		struct path_fate fate = path_packet(&path, 1200, now_ns);

		ck_assert_uint_eq(fate.copies, 1);
		ck_assert_uint_eq(fate.leaves_ns, now_ns);
		ck_assert_int_eq(fate.flipped, -1);
	}
	ck_assert_uint_eq(path.counts.packets, 1000);
	ck_assert_uint_eq(path.counts.bytes, 1200000);
}

TEST(delays_within_the_jitter_and_in_order)
{
	uint64_t last_ns = 0, least = UINT64_MAX, most = 0;

	begin((struct path_settings){ .delay_ns = 20 * MS, .jitter_ns = 2 * MS });
	for (uint64_t i = 0; i < PACKETS; i++) {
		uint64_t now_ns = SECOND + i * MS / 10;
		uint64_t leaves_ns = path_packet(&path, 100, now_ns).leaves_ns;

		ck_assert_uint_ge(leaves_ns, last_ns);
		last_ns = leaves_ns;
		least = leaves_ns - now_ns < least ? leaves_ns - now_ns : least;
		most = leaves_ns - now_ns > most ? leaves_ns - now_ns : most;
	}
	ck_assert_uint_ge(least, 18 * MS);
	ck_assert_uint_le(most, 22 * MS);
	ck_assert_uint_gt(most - least, 2 * MS);
}

TEST(each_fault_happens_as_often_as_asked)
{
	uint64_t lost = 0, twice = 0, late = 0, flipped = 0;

	begin((struct path_settings){
		.loss = 10000, .duplicate = 20000, .reorder = 30000, .corrupt = 40000 });
	for (uint64_t i = 0; i < PACKETS; i++) {
		uint64_t now_ns = SECOND + i * 10 * MS;
		struct path_fate fate = path_packet(&path, 100, now_ns);

		lost += fate.copies == 0;
		twice += fate.copies == 2;
		late += fate.copies && fate.leaves_ns > now_ns;
		flipped += fate.flipped >= 0;
		ck_assert_int_lt(fate.flipped, 800);
	}
	/* Five deviations around 1, 2, 3 and 4 %: the seed is fixed, others would do. */
	ck_assert(lost > 130 && lost < 270);
	ck_assert(twice > 300 && twice < 500);
	ck_assert(late > 480 && late < 720);
	ck_assert(flipped > 660 && flipped < 940);
	ck_assert_uint_eq(path.counts.lost, lost);
	ck_assert_uint_eq(path.counts.corrupted, flipped);
}

TEST(the_same_seed_throws_the_same_dice)
{
	struct path_fate fates[2][200];

	memset(fates, 0, sizeof fates);
	for (int round = 0; round < 2; round++) {
		begin((struct path_settings){
			.loss = 300000, .jitter_ns = MS, .delay_ns = MS });
		for (uint64_t i = 0; i < 200; i++)
			fates[round][i] = path_packet(&path, 100, SECOND + i * MS);
	}
	for (int i = 0; i < 200; i++) {
		ck_assert_uint_eq(fates[0][i].copies, fates[1][i].copies);
		ck_assert_uint_eq(fates[0][i].leaves_ns, fates[1][i].leaves_ns);
	}
}

TEST(one_out_of_order_is_overtaken)
{
	struct path_fate late, next;

	begin((struct path_settings){ .reorder = PATH_ALWAYS, .delay_ns = 5 * MS });
	late = path_packet(&path, 100, SECOND);
	path.settings.reorder = 0;
	next = path_packet(&path, 100, SECOND + MS);
	ck_assert_uint_lt(next.leaves_ns, late.leaves_ns);
}

TEST(keeps_the_rate_and_loses_what_would_wait_too_long)
{
	uint64_t passed = 0, last_ns = 0;

	/* 1250 bytes are 1 ms of the rate, and come twice as fast. */
	begin((struct path_settings){ .rate = 10000000 });
	for (uint64_t i = 0; i < 4000; i++) {
		uint64_t now_ns = SECOND + i * MS / 2;
		struct path_fate fate = path_packet(&path, 1250, now_ns);

		passed += fate.copies;
		last_ns = fate.copies ? fate.leaves_ns : last_ns;
		ck_assert(!fate.copies || fate.leaves_ns <= now_ns + PATH_QUEUE_NS + MS);
	}
	ck_assert_uint_eq(last_ns, SECOND + passed * MS);
	ck_assert_uint_ge(passed, 2000);
	ck_assert_uint_le(passed, 2201);
}

TEST(nothing_passes_where_it_is_cut)
{
	begin((struct path_settings){ .is_cut = true });
	ck_assert_uint_eq(path_packet(&path, 100, SECOND).copies, 0);
	path.settings.is_cut = false;
	ck_assert_uint_eq(path_packet(&path, 100, SECOND).copies, 1);
}

TEST(a_stream_loses_nothing_and_waits_for_the_rate)
{
	uint64_t now_ns = SECOND;

	begin((struct path_settings){ .rate = 8000000, .loss = PATH_ALWAYS });
	ck_assert_uint_eq(path_chunk(&path, 65536), 5000);
	for (int i = 0; i < 10; i++) {
		ck_assert_uint_eq(path_full_until(&path, now_ns), 0);
		ck_assert_uint_eq(path_stream(&path, 10000, now_ns),
				  SECOND + (uint64_t)(i + 1) * 10 * MS);
		now_ns += i < 5 ? 0 : 10 * MS;
	}
	(void)path_stream(&path, 10000, now_ns);
	ck_assert_uint_gt(path_full_until(&path, now_ns), now_ns);
	ck_assert_uint_eq(path_full_until(&path, path_full_until(&path, now_ns)), 0);
}
