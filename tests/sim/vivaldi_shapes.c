/*
 * Coordinates in small networks that have an exact answer, or none at all, within limits that
 * another implementation keeps: half of all seeds do, and 95 % are not far above.
 */
#include "latency.h"

#include "vivaldi/place.h"

#include <cell/cell.h>
#include <math.h>
#include <stdlib.h>

#include "sim.h"
#include "test.h"

#define NODES  25
#define CYCLES 1000
#define SEEDS  20

struct network {
	struct latency *truth;
	struct place places[NODES];
	struct trips trips[NODES][NODES];
	uint64_t random;
};

/* The only one, and what it keeps to is TRUTH, which it takes. */
static struct network *network_begin(struct latency *truth, uint32_t dimensions,
				     uint64_t seed)
{
	static struct network network;

	ck_assert_ptr_nonnull(truth);
	ck_assert_uint_le(truth->n, NODES);
	network = (struct network){ .truth = truth, .random = seed };
	for (size_t i = 0; i < truth->n; i++)
		place_init(&network.places[i], dimensions, seed * 1000 + i);
	return &network;
}

static void meet(struct network *it, size_t i, size_t other)
{
	struct trips *trips = &it->trips[i][other];
	double ms = latency_ms(it->truth, i, other);

	/* Not Check's: they take longer than what they check. */
	cell_assert(place_measure(&it->places[i], trips, ms) == 0);
	cell_assert(place_learn(&it->places[i], other, &it->places[other].coord, trips) == 0);
}

/* In each cycle each node meets another one. */
static void run(struct network *it, int cycles)
{
	for (int cycle = 0; cycle < cycles; cycle++)
		for (size_t i = 0; i < it->truth->n; i++) {
			size_t other =
				(size_t)(chance(&it->random) * (double)(it->truth->n - 1));

			meet(it, i, other + (other >= i));
		}
}

/* Relative errors over all pairs. */
static void measure(const struct network *it, double *ret_mean, double *ret_max)
{
	double sum = 0, pairs = 0;

	*ret_max = 0;
	for (size_t a = 0; a < it->truth->n; a++)
		for (size_t b = 0; b < a; b++, pairs++) {
			double ms = latency_ms(it->truth, a, b);
			double error = fabs(coordinate_distance_ms(&it->places[a].coord,
								   &it->places[b].coord) -
					    ms) /
				       ms;

			sum += error;
			*ret_max = fmax(*ret_max, error);
		}
	*ret_mean = sum / pairs;
}

/* ---- shapes -----------------------------------------------------------------------------
 */

struct shape {
	struct latency *(*make)(uint64_t seed);
	uint32_t dimensions;
	double mean_max, max_max;
};

static struct latency *line(uint64_t seed)
{
	(void)seed;
	return latency_line(10, 10);
}

static struct latency *grid(uint64_t seed)
{
	(void)seed;
	return latency_grid(5, 10);
}

static struct latency *split(uint64_t seed)
{
	(void)seed;
	return latency_split(25, 1, 10);
}

static struct latency *circle(uint64_t seed)
{
	(void)seed;
	return latency_circle(25, 100);
}

static struct latency *any(uint64_t seed)
{
	return latency_random(25, 100, 10, seed);
}

static const struct shape shapes[] = {
	{ line, COORDINATE_DIMENSIONS, .0031, .0130 },
	{ grid, COORDINATE_DIMENSIONS, .0016, .0230 },
	{ split, COORDINATE_DIMENSIONS, .00006, .00048 },
	{ circle, 2, .0028, .064 },
	{ any, COORDINATE_DIMENSIONS, .075, .33 },
};

static void check_seeds(double values[static SEEDS], double limit)
{
	sim_sort(values, SEEDS);
	ck_assert_double_le(values[SEEDS / 2], limit);
	ck_assert_double_le(values[SEEDS * 95 / 100 - 1], 1.6 * limit);
}

TEST_DEFAULTS(.timeout_s = 30);

TEST(keeps_the_limits_for_a_shape, .times = sizeof shapes / sizeof *shapes)
{
	const struct shape *shape = &shapes[_i];
	double means[SEEDS], maxima[SEEDS];

	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct network *it =
			network_begin(shape->make(seed + 1), shape->dimensions, seed + 1);

		run(it, CYCLES);
		measure(it, &means[seed], &maxima[seed]);
		latency_free(it->truth);
	}
	check_seeds(means, shape->mean_max);
	check_seeds(maxima, shape->max_max);
}

TEST(finds_the_node_that_all_are_equally_far_from_above_them)
{
	struct network *it = network_begin(circle(0), 2, 1);

	run(it, CYCLES);
	ck_assert_double_ge(it->places[0].coord.height, 97);
	for (size_t i = 1; i < it->truth->n; i++)
		ck_assert_double_le(it->places[i].coord.height, 3);
	latency_free(it->truth);
}

/* ---- gravity
 * -------------------------------------------------------------------------------- */

/* How far from the origin the middle of all nodes is. */
static double middle_ms(const struct network *it)
{
	double squares = 0;

	for (int axis = 0; axis < COORDINATE_DIMENSIONS; axis++) {
		double low = INFINITY, high = -INFINITY;

		for (size_t i = 0; i < it->truth->n; i++) {
			low = fmin(low, it->places[i].coord.position[axis]);
			high = fmax(high, it->places[i].coord.position[axis]);
		}
		squares += (low + high) / 2 * (low + high) / 2;
	}
	return sqrt(squares);
}

TEST(falls_back_to_the_origin)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct network *it = network_begin(latency_grid(2, 500), 2, seed);
		double before;

		for (size_t i = 0; i < it->truth->n; i++) {
			it->places[i].coord.position[0] = i / 2 ? 500 : 0;
			it->places[i].coord.position[1] = i % 2 ? 500 : 0;
		}
		run(it, CYCLES);
		before = middle_ms(it);
		run(it, 10 * CYCLES);
		ck_assert_double_le(middle_ms(it), 0.8 * before);
		latency_free(it->truth);
	}
}
