/*
 * How a node finds its coordinate: each round trip to a node whose coordinate is known is a
 * spring that pulls or pushes. Beyond the plain algorithm it counts errors relative to the
 * way, so that near nodes are told apart as well as far ones; it goes by the last nodes
 * again, and so settles sooner; and none pulls harder than the error that is usual, so that
 * one that lies is outvoted.
 */
#pragma once

#include "coordinate.h"
#include "trips.h"

/* Nodes gone by again. */
#define PLACE_MEMORY 16
/* A longer round trip is a mistake; a shorter one was rounded. */
#define PLACE_RTT_MAX_MS 10000.0
#define PLACE_RTT_MIN_MS 0.001

/* A node that was met, where it said it was then. */
struct place_met {
	uint64_t node;
	double rtt_ms;
	struct coordinate coord;
};

struct place {
	struct coordinate coord;  /* what other nodes are told */
	struct coordinate steady; /* its average: what estimates are made with */
	double usual_ms;     /* half of the round trips are shorter */
	double jitter;       /* what queues add to a trip on average, as a part of it */
	uint64_t random;
	bool is_resumed;
	uint64_t samples;  /* learnt from */
	uint64_t rejected; /* round trips and coordinates that make no sense */
	uint64_t resets;
	uint32_t n_met, next_met;
	struct place_met met[PLACE_MEMORY];
};

/* At the origin. SEED: any number, another one for every node. */
void place_init(struct place *place, uint32_t dimensions, uint64_t seed);

/* Go on from where it was; false, and nothing happens, if COORD makes no sense. */
bool place_resume(struct place *place, const struct coordinate *coord);

/*
 * One more of the round trips to a node. Returns 0, or -EINVAL: it makes no sense, was
 * counted and is not in TRIPS.
 */
int place_measure(struct place *place, struct trips *trips, double rtt_ms);

/*
 * NODE, to which TRIPS were, says that it is at THEIRS. Returns 0, or -EINVAL: that makes no
 * sense, or there was no trip yet; it was counted and changes nothing.
 */
int place_learn(struct place *place, uint64_t node, const struct coordinate *theirs,
		const struct trips *trips);

/* What is known of the way to another node. */
struct place_way {
	double rtt_ms; /* expected; 0: nothing is known */
	double error;  /* relative */
	bool is_measured;
};

/*
 * The way to a node at THEIRS (NULL: not known), to which TRIPS were (n = 0: none). What was
 * measured and what coordinates say are mixed, as far as either is to be trusted.
 */
struct place_way place_way_to(const struct place *place, const struct coordinate *theirs,
			      const struct trips *trips);
