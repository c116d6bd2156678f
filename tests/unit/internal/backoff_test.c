#include <cell/internal/backoff.h>

#include "test.h"

TEST(doubles_up_to_the_limit)
{
	static const uint64_t pauses[] = { 100, 200, 400, 800, 801, 801 };
	uint64_t pause = 0;

	for (size_t i = 0; i < sizeof pauses / sizeof *pauses; i++) {
		pause = backoff_next(pause, 100, 801);
		ck_assert_uint_eq(pause, pauses[i]);
		ck_assert_uint_eq(backoff_nth(i, 100, 801), pauses[i]);
	}
	ck_assert_uint_eq(backoff_next(0, 100, 30), 30);
}

TEST(never_overflows)
{
	ck_assert_uint_eq(backoff_next(UINT64_MAX - 1, 1, UINT64_MAX), UINT64_MAX);
	ck_assert_uint_eq(backoff_nth(62, 100, 5000), 5000);
	ck_assert_uint_eq(backoff_nth(64, 100, 5000), 5000);
}

TEST(jitter_is_from_half_to_all)
{
	ck_assert_uint_eq(backoff_jitter(100, 50), 100);
	ck_assert_uint_eq(backoff_jitter(100, 51), 50);
	ck_assert_uint_eq(backoff_jitter(0, 7), 0);
}
