/*
 * Where a node is, as far as round trips tell: a point in a few dimensions, and a height for
 * the way from the node to the rest of the network, which all its round trips share (Dabek et
 * al. 2004). The distance of two coordinates is the expected round trip between their nodes.
 * Lengths are milliseconds.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define COORDINATE_DIMENSIONS 8
/* No node is nearer to the network than this. */
#define COORDINATE_HEIGHT_MIN_MS 0.01
/* Of a node that knows nothing yet. */
#define COORDINATE_ERROR_MAX 1.5
/* Beyond this nothing is on Earth: three times the longest round trip that counts. */
#define COORDINATE_FAR_MS 30000.0

struct coordinate {
	uint32_t dimensions; /* in use; positions behind them are 0 */
	double position[COORDINATE_DIMENSIONS];
	double height;
	double error; /* of distances measured with it: relative, 0.1 = 10 % */
};

/* At the origin, knowing nothing. DIMENSIONS: 1 to COORDINATE_DIMENSIONS. */
void coordinate_init(struct coordinate *coord, uint32_t dimensions);

/* All its numbers are numbers, and within the limits above. */
bool coordinate_is_valid(const struct coordinate *coord);

/* The expected round trip. Of two with equal dimensions. */
double coordinate_distance_ms(const struct coordinate *a, const struct coordinate *b);

/*
 * The direction from B to A, of length 1 in RET, and how far apart their positions are. For
 * equal ones it is any direction, drawn from *RANDOM, and 0.
 */
double coordinate_direction(const struct coordinate *a, const struct coordinate *b,
			    uint64_t *random, double ret[static COORDINATE_DIMENSIONS]);

/*
 * Move COORD by FORCE_MS in DIRECTION, against it if that is negative, and lift it by
 * LIFT_MS, or lower it, to COORDINATE_HEIGHT_MIN_MS at most.
 */
void coordinate_push(struct coordinate *coord,
		     const double direction[static COORDINATE_DIMENSIONS], double force_ms,
		     double lift_ms);
