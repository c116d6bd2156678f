#include "vivaldi/place.h"

#include <errno.h>
#include <math.h>

#include "test.h"

static struct place place;
static struct trips trips;
static struct coordinate other;

static void setup(void)
{
	place_init(&place, COORDINATE_DIMENSIONS, 1);
	trips = (struct trips){ 0 };
	coordinate_init(&other, COORDINATE_DIMENSIONS);
	other.position[0] = 30;
	other.error = 0.1;
}

/* One sample of RTT_MS to OTHER. */
static void learn(double rtt_ms)
{
	ck_assert_int_eq(place_measure(&place, &trips, rtt_ms), 0);
	ck_assert_int_eq(place_learn(&place, 1, &other, &trips), 0);
}

TEST_DEFAULTS(.before = setup);

TEST(comes_to_be_as_far_away_as_the_round_trip_says)
{
	for (int i = 0; i < 200; i++)
		learn(80);
	ck_assert_double_eq_tol(coordinate_distance_ms(&place.coord, &other), 80, 0.5);
	ck_assert_double_lt(place.coord.error, 0.05);
	ck_assert_double_eq_tol(coordinate_distance_ms(&place.steady, &other), 80, 2);
	ck_assert_uint_eq(place.samples, 200);
}

TEST(absurd_round_trips_change_nothing)
{
	static const double absurd_ms[] = { -1, 10001, NAN, INFINITY, -INFINITY };
	struct place before;
	struct trips trips_before;

	learn(10);
	before = place;
	trips_before = trips;
	for (size_t i = 0; i < sizeof absurd_ms / sizeof *absurd_ms; i++) {
		ck_assert_int_eq(place_measure(&place, &trips, absurd_ms[i]), -EINVAL);
		ck_assert_uint_eq(place.rejected, i + 1);
	}
	before.rejected = place.rejected;
	ck_assert_mem_eq(&before, &place, sizeof place);
	ck_assert_mem_eq(&trips_before, &trips, sizeof trips);
}

TEST(coordinates_that_make_no_sense_change_nothing)
{
	struct coordinate good = other;
	struct place before;

	learn(10);
	before = place;
	other.position[2] = NAN;
	ck_assert_int_eq(place_learn(&place, 1, &other, &trips), -EINVAL);
	other = good;
	other.dimensions = 3; /* another kind of space */
	ck_assert_int_eq(place_learn(&place, 1, &other, &trips), -EINVAL);
	trips = (struct trips){ 0 };
	ck_assert_int_eq(place_learn(&place, 1, &good, &trips), -EINVAL);
	ck_assert_uint_eq(place.rejected, 3);
	before.rejected = 3;
	ck_assert_mem_eq(&before, &place, sizeof place);
}

TEST(a_round_trip_of_nothing_was_rounded)
{
	learn(0);
	ck_assert(coordinate_is_valid(&place.coord));
	ck_assert_double_gt(trips_last_ms(&trips), 0);
}

TEST(begins_anew_when_it_is_nowhere)
{
	learn(10);
	place.coord.position[0] = NAN;
	learn(10);
	ck_assert_uint_eq(place.resets, 1);
	ck_assert(coordinate_is_valid(&place.coord) && coordinate_is_valid(&place.steady));
}

TEST(goes_on_from_where_it_was)
{
	struct coordinate nowhere = other;

	nowhere.height = INFINITY;
	ck_assert(!place_resume(&place, &nowhere));
	nowhere = other;
	nowhere.dimensions = 2;
	ck_assert(!place_resume(&place, &nowhere));
	ck_assert_double_eq(place.coord.position[0], 0);
	ck_assert(place_resume(&place, &other));
	ck_assert_double_eq(coordinate_distance_ms(&place.coord, &other), 2 * other.height);
	/* And one sample does not carry it away. */
	learn(5);
	ck_assert_double_le(coordinate_distance_ms(&place.coord, &other), 2);
}

TEST(a_newcomer_does_not_move_who_has_settled)
{
	struct coordinate before;

	for (int i = 0; i < 100; i++)
		learn(80);
	before = place.coord;
	coordinate_init(&other, COORDINATE_DIMENSIONS);
	other.position[1] = 400;
	trips = (struct trips){ 0 };
	ck_assert_int_eq(place_measure(&place, &trips, 80), 0);
	ck_assert_int_eq(place_learn(&place, 2, &other, &trips), 0);
	ck_assert_double_le(coordinate_distance_ms(&before, &place.coord) - before.height -
				    place.coord.height,
			    1);
}

TEST(mixes_what_was_measured_with_what_coordinates_say)
{
	const struct trips none = { 0 };
	struct place_way way = place_way_to(&place, NULL, &none);

	ck_assert_double_eq(way.rtt_ms, 0);
	(void)place_resume(&place,
			   &(struct coordinate){ COORDINATE_DIMENSIONS, .error = 0.1 });
	way = place_way_to(&place, &other, &none);
	ck_assert(!way.is_measured);
	ck_assert_double_eq_tol(way.rtt_ms, 30, 0.1);
	ck_assert_double_eq_tol(way.error, 0.1414, 0.001);
	/* Measured often, and steady: that is what counts. */
	for (int i = 0; i < TRIPS_MAX; i++)
		trips_add(&trips, 40);
	way = place_way_to(&place, &other, &trips);
	ck_assert(way.is_measured);
	ck_assert_double_eq_tol(way.rtt_ms, 40, 0.2);
	ck_assert_double_le(way.error, 0.02);
	/* Once, among queues: that is a hint, and so is the coordinate. */
	trips = (struct trips){ 0 };
	trips_add(&trips, 60);
	place.jitter = 0.5;
	way = place_way_to(&place, &other, &trips);
	ck_assert(way.rtt_ms > 30 && way.rtt_ms < 40);
	way = place_way_to(&place, NULL, &trips);
	ck_assert_double_eq_tol(way.rtt_ms, 40, 0.001);
}
