#include "vivaldi/coordinate.h"

#include <math.h>

#include "test.h"

#define NEAR 1e-12

static uint64_t seed = 1;

static struct coordinate at(double x, double y, double z)
{
	return (struct coordinate){ .dimensions = 3, .position = { x, y, z } };
}

TEST(distance_is_that_of_positions_and_both_heights)
{
	struct coordinate a = at(-0.5, 1.3, 2.4), b = at(1.2, -2.3, 3.4);

	ck_assert_double_eq_tol(coordinate_distance_ms(&a, &b), 4.104875150354758, NEAR);
	ck_assert_double_eq(coordinate_distance_ms(&a, &a), 0);
	a.height = 0.7;
	b.height = 0.1;
	ck_assert_double_eq_tol(coordinate_distance_ms(&a, &b), 4.104875150354758 + 0.8,
				NEAR);
	ck_assert_double_eq(coordinate_distance_ms(&a, &b), coordinate_distance_ms(&b, &a));
}

TEST(direction_is_one_long)
{
	struct coordinate a = at(1, 2, 3), b = at(0.5, 0.6, 0.7);
	double direction[COORDINATE_DIMENSIONS];
	double apart = coordinate_direction(&a, &b, &seed, direction);

	ck_assert_double_eq_tol(direction[0], 0.18257418583505536, NEAR);
	ck_assert_double_eq_tol(direction[1], 0.511207720338155, NEAR);
	ck_assert_double_eq_tol(direction[2], 0.8398412548412546, NEAR);
	ck_assert_double_eq_tol(apart, coordinate_distance_ms(&a, &b), NEAR);
}

TEST(equal_positions_part_in_any_direction)
{
	struct coordinate a = at(1, 2, 3);
	double first[COORDINATE_DIMENSIONS], second[COORDINATE_DIMENSIONS], length = 0;

	ck_assert_double_eq(coordinate_direction(&a, &a, &seed, first), 0);
	ck_assert_double_eq(coordinate_direction(&a, &a, &seed, second), 0);
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		length += first[i] * first[i];
	ck_assert_double_eq_tol(length, 1, NEAR);
	ck_assert_double_ne(first[0], second[0]);
	/* Only in the dimensions that are in use. */
	ck_assert_double_eq(first[3], 0);
}

TEST(a_push_goes_away_and_a_pull_comes_nearer)
{
	struct coordinate origin = at(0, 0, 0), above = at(0, 0, 2.9);
	double away[COORDINATE_DIMENSIONS];

	(void)coordinate_direction(&origin, &above, &seed, away);
	coordinate_push(&origin, away, 5.3, 1.5);
	ck_assert_double_eq_tol(origin.position[2], -5.3, NEAR);
	ck_assert_double_eq(origin.position[0], 0);
	ck_assert_double_eq(origin.height, 1.5);
	coordinate_push(&origin, away, -5.3, -9);
	ck_assert_double_eq_tol(origin.position[2], 0, NEAR);
	ck_assert_double_eq(origin.height, COORDINATE_HEIGHT_MIN_MS);
}

TEST(what_is_no_place_is_seen)
{
	struct coordinate good, bad;

	coordinate_init(&good, 3);
	ck_assert(coordinate_is_valid(&good));
	bad = good;
	bad.position[1] = NAN;
	ck_assert(!coordinate_is_valid(&bad));
	bad.position[1] = -INFINITY;
	ck_assert(!coordinate_is_valid(&bad));
	bad.position[1] = 2 * COORDINATE_FAR_MS;
	ck_assert(!coordinate_is_valid(&bad));
	bad = good;
	bad.position[3] = 1; /* a dimension it does not have */
	ck_assert(!coordinate_is_valid(&bad));
	bad = good;
	bad.height = -1;
	ck_assert(!coordinate_is_valid(&bad));
	bad = good;
	bad.error = NAN;
	ck_assert(!coordinate_is_valid(&bad));
	bad = good;
	bad.dimensions = 0;
	ck_assert(!coordinate_is_valid(&bad));
	bad.dimensions = COORDINATE_DIMENSIONS + 1;
	ck_assert(!coordinate_is_valid(&bad));
}
