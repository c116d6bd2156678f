/*
 * Nodes of the vivaldi cell in networks whose round trips are known: how well do coordinates
 * tell them? Without arguments it checks small networks; with --all it prints a table, of
 * larger ones too, and of those in files given (milliseconds with commas, a square).
 */
#include "latency.h"
#include "sim.h"
#include "test.h"

#include "vivaldi/place.h"

#include <cell/internal/clock.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CYCLES     1000
#define NEIGHBOURS 16
#define CANDIDATES 20
/* A settled node learns from another one four times a minute. */
#define MINUTE 4

struct node {
	struct place place;
	struct trips *trips; /* to each node */
	size_t neighbours[NEIGHBOURS];
};

struct network {
	const struct latency *truth;
	struct node *nodes;
	uint64_t random;
	double jitter;       /* what queues add on average, as a part */
	bool has_neighbours; /* each node speaks to its own only */
	size_t lies;         /* every so manyth node lies; 0: none */
};

/* ---- running ------------------------------------------------------------------------------
 */

/* Checks are for tests; this also runs without them. */
static void *must(void *memory)
{
	if (memory)
		return memory;
	perror("vivaldi");
	exit(1);
}

static struct network network_new(const struct latency *truth, uint64_t seed)
{
	struct network it = { .truth = truth, .random = seed };

	it.nodes = must(calloc(truth->n, sizeof *it.nodes));
	for (size_t i = 0; i < truth->n; i++) {
		place_init(&it.nodes[i].place, COORDINATE_DIMENSIONS, seed * 1000 + i);
		it.nodes[i].trips = must(calloc(truth->n, sizeof *it.nodes[i].trips));
	}
	return it;
}

static void network_free(struct network *it)
{
	for (size_t i = 0; i < it->truth->n; i++)
		free(it->nodes[i].trips);
	free(it->nodes);
}

static size_t another(struct network *it, size_t i)
{
	size_t other = (size_t)(chance(&it->random) * (double)(it->truth->n - 1));

	return other + (other >= i);
}

static bool lies(const struct network *it, size_t i)
{
	return it->lies && i % it->lies == 0;
}

/* Anywhere, another time elsewhere, and quite sure of it. */
static struct coordinate lie(struct network *it)
{
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS, .error = 0.001 };

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		coord.position[i] = 400 * chance(&it->random) - 200;
	return coord;
}

static void meet(struct network *it, size_t i, size_t other)
{
	struct node *node = &it->nodes[i];
	double ms = latency_ms(it->truth, i, other);
	struct coordinate theirs = lies(it, other) ? lie(it) : it->nodes[other].place.coord;

	if (ms <= 0)
		return;
	ms *= 1 + it->jitter * chance_wait(&it->random);
	(void)place_measure(&node->place, &node->trips[other], ms);
	(void)place_learn(&node->place, other, &theirs, &node->trips[other]);
}

static void run(struct network *it, int cycles)
{
	for (int cycle = 0; cycle < cycles; cycle++)
		for (size_t i = 0; i < it->truth->n; i++) {
			size_t pick = (size_t)(chance(&it->random) * NEIGHBOURS);

			meet(it, i,
			     it->has_neighbours ? it->nodes[i].neighbours[pick]
						: another(it, i));
		}
}

static bool is_chosen(const size_t *chosen, size_t n, size_t i)
{
	while (n > 0 && chosen[n - 1] != i)
		n--;
	return n > 0;
}

/* The nearest half, and as many of all others. */
static void choose_neighbours(struct network *it)
{
	it->has_neighbours = true;
	for (size_t i = 0; i < it->truth->n; i++) {
		size_t *chosen = it->nodes[i].neighbours;

		for (size_t n = 0; n < NEIGHBOURS; n++) {
			do {
				chosen[n] = another(it, i);
			} while (is_chosen(chosen, n, chosen[n]));
			for (size_t j = 0; n < NEIGHBOURS / 2 && j < it->truth->n; j++)
				if (j != i && !is_chosen(chosen, n, j) &&
				    latency_ms(it->truth, i, j) <
					    latency_ms(it->truth, i, chosen[n]))
					chosen[n] = j;
		}
	}
}

/* ---- measuring ----------------------------------------------------------------------------
 */

struct figures {
	double median, p90, mean;  /* of relative errors, by coordinates alone */
	double pick_p50, pick_p90; /* the best by coordinates, over the best */
	double chosen; /* the same of sums, for nodes that use what they measured, too */
	double moved;  /* in a minute, over the median round trip */
};

/* What A thinks of the way to B. */
static double expected_ms(const struct network *it, size_t a, size_t b, bool has_trips)
{
	static const struct trips none;
	const struct node *node = &it->nodes[a];

	return place_way_to(&node->place, &it->nodes[b].place.coord,
			    has_trips ? &node->trips[b] : &none)
		.rtt_ms;
}

static void measure_errors(struct network *it, struct figures *ret)
{
	size_t n = 0;
	double *errors = must(calloc(it->truth->n * it->truth->n, sizeof *errors)), sum = 0;

	for (size_t a = 0; a < it->truth->n; a++)
		for (size_t b = 0; b < it->truth->n; b++) {
			double ms = latency_ms(it->truth, a, b);

			if (ms <= 0 || lies(it, a) || lies(it, b))
				continue;
			errors[n] = fabs(expected_ms(it, a, b, false) - ms) / ms;
			sum += errors[n++];
		}
	sim_sort(errors, n);
	ret->median = errors[n / 2];
	ret->p90 = errors[n * 9 / 10];
	ret->mean = sum / (double)n;
	free(errors);
}

struct pick {
	double best, by_coordinates, by_all;
};

/* Of some nodes that offer the same, which one does I take? */
static struct pick pick(struct network *it, size_t i)
{
	struct pick pick = { .best = INFINITY };
	double nearest[2] = { INFINITY, INFINITY };

	for (int k = 0; k < CANDIDATES; k++) {
		size_t other = another(it, i);
		double ms = latency_ms(it->truth, i, other);

		if (ms <= 0)
			continue;
		pick.best = fmin(pick.best, ms);
		for (int way = 0; way < 2; way++) {
			double expected = expected_ms(it, i, other, way);

			if (expected >= nearest[way])
				continue;
			nearest[way] = expected;
			*(way ? &pick.by_all : &pick.by_coordinates) = ms;
		}
	}
	return pick;
}

static void measure_picks(struct network *it, struct figures *ret)
{
	double *ratios = must(calloc(it->truth->n, sizeof *ratios)), best = 0, chosen = 0;

	for (size_t i = 0; i < it->truth->n; i++) {
		struct pick one = pick(it, i);

		ratios[i] = one.by_coordinates / one.best;
		best += one.best;
		chosen += one.by_all;
	}
	sim_sort(ratios, it->truth->n);
	ret->pick_p50 = ratios[it->truth->n / 2];
	ret->pick_p90 = ratios[it->truth->n * 9 / 10];
	ret->chosen = chosen / best;
	free(ratios);
}

static double median_ms(const struct latency *truth)
{
	size_t n = truth->n * truth->n;
	double *all = must(calloc(n, sizeof *all)), median;

	memcpy(all, truth->ms, n * sizeof *all);
	sim_sort(all, n);
	median = all[n / 2];
	free(all);
	return median;
}

/* Runs on for a minute. */
static void measure_motion(struct network *it, struct figures *ret)
{
	struct coordinate *before = must(calloc(it->truth->n, sizeof *before));
	double sum = 0;

	for (size_t i = 0; i < it->truth->n; i++)
		before[i] = it->nodes[i].place.steady;
	run(it, MINUTE);
	for (size_t i = 0; i < it->truth->n; i++) {
		struct coordinate *now = &it->nodes[i].place.steady;

		sum += coordinate_distance_ms(now, &before[i]) - now->height -
		       before[i].height + fabs(now->height - before[i].height);
	}
	ret->moved = sum / (double)it->truth->n / median_ms(it->truth);
	free(before);
}

static struct figures measure(struct network *it)
{
	struct figures figures;

	measure_errors(it, &figures);
	measure_picks(it, &figures);
	measure_motion(it, &figures);
	return figures;
}

/* ---- the table
 * ------------------------------------------------------------------------------ */

struct situation {
	const char *name;
	int cycles;
	double jitter;
	bool has_neighbours;
	size_t lies;
};

static const struct situation situations[] = {
	{ "100 cycles", 100, 0, false, 0 },       { "200 cycles", 200, 0, false, 0 },
	{ "1,000 cycles", CYCLES, 0, false, 0 },  { "16 neighbours", CYCLES, 0, true, 0 },
	{ "20 % jitter", CYCLES, 0.2, false, 0 }, { "one in 20 lies", CYCLES, 0, false, 20 },
};

static struct figures live(const struct latency *truth, const struct situation *situation)
{
	struct network it = network_new(truth, 1);
	struct figures figures;

	it.jitter = situation->jitter;
	it.lies = situation->lies;
	if (situation->has_neighbours)
		choose_neighbours(&it);
	run(&it, situation->cycles);
	figures = measure(&it);
	network_free(&it);
	return figures;
}

static void print_table(const char *name, struct latency *truth)
{
	printf("\n%s: %zu nodes\n%-16s %7s %7s %7s %7s %7s %7s %7s\n", name, truth->n, "",
	       "median", "p90", "mean", "pick50", "pick90", "chosen", "moved");
	for (size_t i = 0; i < sizeof situations / sizeof *situations; i++) {
		struct figures f = live(truth, &situations[i]);

		printf("%-16s %7.4f %7.3f %7.3f %7.2f %7.2f %7.2f %6.2f%%\n",
		       situations[i].name, f.median, f.p90, f.mean, f.pick_p50, f.pick_p90,
		       f.chosen, 100 * f.moved);
	}
	latency_free(truth);
}

static double now_us(void)
{
	return (double)clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e3;
}

static void print_speed(void)
{
	struct latency *truth = must(latency_internet(100, 1));
	struct network it = network_new(truth, 1);
	struct coordinate *others = must(calloc(10000, sizeof *others));
	double began_us = now_us(), learnt_us, sum = 0;

	run(&it, CYCLES);
	learnt_us = now_us() - began_us;
	for (size_t i = 0; i < 10000; i++)
		others[i] = it.nodes[i % truth->n].place.coord;
	began_us = now_us();
	for (size_t i = 0; i < 10000; i++)
		sum += coordinate_distance_ms(&it.nodes[0].place.steady, &others[i]);
	printf("\na sample %.2f us, 10,000 distances %.0f us (on average %.0f ms)\n",
	       learnt_us / (double)(CYCLES * truth->n), now_us() - began_us, sum / 10000);
	free(others);
	network_free(&it);
	latency_free(truth);
}

/* ---- networks without an exact answer
 * -------------------------------------------------------- */

static struct latency *truth;

static void setup(void)
{
	truth = must(latency_internet(150, 7));
}

static void teardown(void)
{
	latency_free(truth);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 30);

TEST(tells_round_trips_in_a_network_like_the_internet)
{
	struct figures early = live(truth, &situations[0]),
		       late = live(truth, &situations[2]);

	ck_assert_double_le(early.median, 0.13);
	ck_assert_double_le(late.median, 0.09);
	ck_assert_double_le(late.p90, 0.28);
	ck_assert_double_le(late.pick_p50, 1.0);
	ck_assert_double_le(late.chosen, 1.05);
}

TEST(is_content_with_few_neighbours)
{
	struct figures f = live(truth, &situations[3]);

	ck_assert_double_le(f.median, 0.11);
	ck_assert_double_le(f.p90, 0.40);
	ck_assert_double_le(f.pick_p50, 1.1);
}

TEST(sees_through_queues)
{
	struct figures f = live(truth, &situations[4]);

	ck_assert_double_le(f.median, 0.10);
	ck_assert_double_le(f.p90, 0.35);
}

TEST(outvotes_nodes_that_lie)
{
	struct figures honest = live(truth, &situations[2]), f = live(truth, &situations[5]);

	ck_assert_double_le(f.median, 1.2 * honest.median);
}

TEST(stands_still_once_it_has_settled)
{
	ck_assert_double_le(live(truth, &situations[1]).moved, 0.01);
	ck_assert_double_le(live(truth, &situations[2]).moved, 0.005);
}

int main(int argc, char **argv)
{
	if (argc == 1)
		return test_run();
	if (strcmp(argv[1], "--all") != 0) {
		fputs("usage: vivaldi [--all [MATRIX.csv]...]\n", stderr);
		return 2;
	}
	print_table("like the internet", must(latency_internet(400, 1)));
	print_table("with detours", must(latency_detours(400, 1)));
	for (int i = 2; i < argc; i++)
		print_table(argv[i], must(latency_load(argv[i])));
	print_speed();
	return 0;
}
