#include "vivaldi/trips.h"

#include "test.h"

#define NEAR 1e-6

TEST(keeps_the_last_ones)
{
	static const double trips_ms[] = { .201, .200, .207, 1.9, .203, .199, .211 };
	static const double medians_ms[] = { .201, .201, .201, .207, .207, .203, .203 };
	struct trips trips = { .size = 3 };

	ck_assert_double_eq(trips_last_ms(&trips), 0);
	ck_assert_double_eq(trips_quantile_ms(&trips, 0.5), 0);
	for (int i = 0; i < 7; i++) {
		trips_add(&trips, trips_ms[i]);
		ck_assert_double_eq_tol(trips_last_ms(&trips), trips_ms[i], NEAR);
		ck_assert_double_eq_tol(trips_quantile_ms(&trips, 0.5), medians_ms[i], NEAR);
	}
}

TEST(the_floor_is_not_moved_by_queues)
{
	struct trips trips = { 0 };

	for (int i = 0; i < TRIPS_MAX; i++)
		trips_add(&trips, i % 2 ? 10 + 2 * i : 10);
	ck_assert_double_eq_tol(trips_floor_ms(&trips, 0), 10, NEAR);
	/* Nor by one clock that jumped. */
	trips_add(&trips, 0.5);
	ck_assert_double_eq_tol(trips_floor_ms(&trips, 0), 10, NEAR);
}

/* Of trips that took FROM ms, then N of TO ms. */
static double floor_after(double from, double to, int n)
{
	struct trips trips = { 0 };

	for (int i = 0; i < TRIPS_MAX; i++)
		trips_add(&trips, from);
	for (int i = 0; i < n; i++)
		trips_add(&trips, to);
	return trips_floor_ms(&trips, 0);
}

TEST(the_floor_follows_when_the_way_is_longer)
{
	/* Sooner if it is much longer. */
	ck_assert_double_eq_tol(floor_after(10, 11, TRIPS_MAX - 2), 10, NEAR);
	ck_assert_double_eq_tol(floor_after(10, 11, TRIPS_MAX - 1), 11, NEAR);
	ck_assert_double_eq_tol(floor_after(10, 30, 1), 10, NEAR);
	ck_assert_double_eq_tol(floor_after(10, 30, 2), 30, NEAR);
	ck_assert_double_eq_tol(floor_after(10, 2000, 1), 10, NEAR);
	/* Within one machine that says nothing. */
	ck_assert_double_eq_tol(floor_after(0.1, 0.9, 3), 0.1, NEAR);
}

TEST(long_trips_are_forgotten_with_the_next_short_one)
{
	struct trips trips = { 0 };

	for (int i = 0; i < 5; i++)
		trips_add(&trips, 10);
	trips_add(&trips, 2000);
	trips_add(&trips, 2000);
	ck_assert_double_eq_tol(trips_floor_ms(&trips, 0), 2000, NEAR);
	trips_add(&trips, 10);
	ck_assert_double_eq_tol(trips_floor_ms(&trips, 0), 10, NEAR);
}

TEST(of_few_trips_the_queues_are_taken_off)
{
	struct trips trips = { 0 };
	double one, all;

	ck_assert_double_eq(trips_floor_ms(&trips, 0.2), 0);
	trips_add(&trips, 12);
	one = trips_floor_ms(&trips, 0.2);
	ck_assert_double_eq_tol(one, 10, 1e-5);
	for (int i = 1; i < TRIPS_MAX; i++)
		trips_add(&trips, 12);
	all = trips_floor_ms(&trips, 0.2);
	ck_assert(all > one && all < 12);
}
