#include "coordinate.h"

#include <cell/internal/random.h>
#include <math.h>
#include <string.h>

/* Positions that are nearer than this have no direction worth the name. */
#define SAME_MS 1e-6

void coordinate_init(struct coordinate *coord, uint32_t dimensions)
{
	*coord = (struct coordinate){ .dimensions = dimensions,
				      .height = COORDINATE_HEIGHT_MIN_MS,
				      .error = COORDINATE_ERROR_MAX };
}

/* Written so that NaN is outside. */
static bool is_within(double value, double min, double max)
{
	return value >= min && value <= max;
}

bool coordinate_is_valid(const struct coordinate *coord)
{
	bool is_valid = coord->dimensions >= 1 &&
			coord->dimensions <= COORDINATE_DIMENSIONS &&
			is_within(coord->height, 0, COORDINATE_FAR_MS) &&
			is_within(coord->error, 0, COORDINATE_ERROR_MAX);

	for (uint32_t i = 0; i < COORDINATE_DIMENSIONS; i++) {
		double far = i < coord->dimensions ? COORDINATE_FAR_MS : 0;

		is_valid = is_valid && is_within(coord->position[i], -far, far);
	}
	return is_valid;
}

/* Over all dimensions, used or not: a loop of fixed length needs no branches. */
static double length(const double vector[static COORDINATE_DIMENSIONS])
{
	double sum = 0;

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		sum += vector[i] * vector[i];
	return sqrt(sum);
}

static void difference(const struct coordinate *a, const struct coordinate *b,
		       double ret[static COORDINATE_DIMENSIONS])
{
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		ret[i] = a->position[i] - b->position[i];
}

double coordinate_distance_ms(const struct coordinate *a, const struct coordinate *b)
{
	double way[COORDINATE_DIMENSIONS];

	difference(a, b, way);
	return length(way) + a->height + b->height;
}

/* Within a ball rather than a cube, so that no direction is likelier. */
static void any_direction(uint32_t dimensions, uint64_t *random,
			  double ret[static COORDINATE_DIMENSIONS])
{
	double size;

	memset(ret, 0, COORDINATE_DIMENSIONS * sizeof *ret);
	do {
		for (uint32_t i = 0; i < dimensions; i++)
			ret[i] = (double)(int64_t)random_next(random) * 0x1p-63;
		size = length(ret);
	} while (size > 1 || size < 1e-3);
	for (uint32_t i = 0; i < dimensions; i++)
		ret[i] /= size;
}

double coordinate_direction(const struct coordinate *a, const struct coordinate *b,
			    uint64_t *random, double ret[static COORDINATE_DIMENSIONS])
{
	double apart;

	difference(a, b, ret);
	apart = length(ret);
	if (!(apart > SAME_MS)) {
		any_direction(a->dimensions, random, ret);
		return 0;
	}
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		ret[i] /= apart;
	return apart;
}

void coordinate_push(struct coordinate *coord,
		     const double direction[static COORDINATE_DIMENSIONS], double force_ms,
		     double lift_ms)
{
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		coord->position[i] += direction[i] * force_ms;
	coord->height += lift_ms;
	if (coord->height < COORDINATE_HEIGHT_MIN_MS)
		coord->height = COORDINATE_HEIGHT_MIN_MS;
}
