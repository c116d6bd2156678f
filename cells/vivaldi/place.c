#include "place.h"

#include <cell/internal/random.h>
#include <errno.h>
#include <math.h>

/* How much of a new sample's error the own error takes on. */
#define ERROR_SHARE 0.25
/* Nobody is believed to be more exact than this, whatever he says. */
#define ERROR_MIN 0.05
/* From so many samples on an error counts for at most so many times the usual one: before,
 * bad samples are what unfolds a network. */
#define SHAPED_AFTER 300
#define SURPRISE_MAX 3.0
#define SURPRISE_MIN 0.2

/* Of what is missing to a usual round trip, and to any, at most so much is made up at once.
 */
#define STEP     0.35
#define STEP_MAX 0.45
/* Nothing pulls by more than so many times the usual error. */
#define PULL_MAX 1.5
/* Below this error steps become smaller with it, as what is left is noise ... */
#define ERROR_SETTLED 0.5
/* ... unless there is next to none: whole steps then lead to the exact answer. */
#define ERROR_EXACT 0.05
/* Steps of ways much longer than usual are smaller, but not less than by this. */
#define LONG_WAY_MIN 0.3
/* The part of a step that goes into the height. Were it less, a node at the edge of a network
 * would move out of it instead, and its neighbours not notice. */
#define LIFT 0.78

/* Nodes gone by again for each that is met. */
#define AGAIN 3
/* Samples over which queues and the usual round trip are averaged, and from then on the
 * coordinate, too. */
#define AVERAGED     50.0
#define STEADY_AFTER 100
#define STEADY_OVER  30.0
/* Of a round trip without queues: clocks, and the ends' own work. */
#define MEASURED_ERROR 0.01
/* Draws all to the origin, or the whole network would drift: a node 1 s away by 0.06 ms a
 * sample, one at 100 ms by next to nothing. */
#define GRAVITY_MS 1.6e7

void place_init(struct place *place, uint32_t dimensions, uint64_t seed)
{
	*place = (struct place){ .random = seed };
	coordinate_init(&place->coord, dimensions);
	place->steady = place->coord;
}

bool place_resume(struct place *place, const struct coordinate *coord)
{
	if (!coordinate_is_valid(coord) || coord->dimensions != place->coord.dimensions)
		return false;
	place->coord = place->steady = *coord;
	place->is_resumed = true;
	return true;
}

static double clamp(double value, double min, double max)
{
	return value < min ? min : value > max ? max : value;
}

static int reject(struct place *place)
{
	place->rejected++;
	return -EINVAL;
}

/* Two trips to the same node differ by what queues add to one, on average. */
static void learn_jitter(struct place *place, double before_ms, double rtt_ms)
{
	double more = fabs(rtt_ms - before_ms) / fmin(rtt_ms, before_ms);

	place->jitter += (clamp(more, 0, 1) - place->jitter) / AVERAGED;
}

int place_measure(struct place *place, struct trips *trips, double rtt_ms)
{
	/* Written so that NaN is refused. */
	if (!(rtt_ms >= 0 && rtt_ms <= PLACE_RTT_MAX_MS))
		return reject(place);
	rtt_ms = fmax(rtt_ms, PLACE_RTT_MIN_MS);
	if (trips->n)
		learn_jitter(place, trips_last_ms(trips), rtt_ms);
	trips_add(trips, rtt_ms);
	return 0;
}

/* ---- steps ------------------------------------------------------------------------------
 */

/* How much of a usual way's error is made up at once. */
static double rate_of(const struct coordinate *own)
{
	if (own->error < ERROR_EXACT)
		return STEP;
	return STEP * fmin(own->error / ERROR_SETTLED, 1);
}

/* A short way counts for more than a long one: an error of 1 ms is much there, nothing here.
 */
static void step(struct place *place, const struct coordinate *theirs, double rtt_ms)
{
	struct coordinate *own = &place->coord;
	double direction[COORDINATE_DIMENSIONS];
	double expected = coordinate_direction(own, theirs, &place->random, direction) +
			  own->height + theirs->height;
	double error = fmax(own->error, ERROR_MIN);
	double trust = fmin(2 * error / (error + theirs->error), 1);
	double near = fmax(place->usual_ms / rtt_ms, LONG_WAY_MIN);
	double pull = PULL_MAX * error * rtt_ms;
	double force = fmin(rate_of(own) * near, STEP_MAX) * trust *
		       clamp(rtt_ms - expected, -pull, pull);

	coordinate_push(own, direction, (1 - LIFT) * force, LIFT * force);
}

static void remember(struct place *place, const struct place_met *met)
{
	uint32_t at = 0;

	while (at < place->n_met && place->met[at].node != met->node)
		at++;
	if (at == PLACE_MEMORY) {
		at = place->next_met;
		place->next_met = (place->next_met + 1) % PLACE_MEMORY;
	} else if (at == place->n_met) {
		place->n_met++;
	}
	place->met[at] = *met;
}

static void step_again(struct place *place)
{
	for (int i = 0; i < AGAIN; i++) {
		const struct place_met *met =
			&place->met[random_below(&place->random, place->n_met)];

		step(place, &met->coord, met->rtt_ms);
	}
}

static void fall(struct coordinate *coord)
{
	double squares = 0, part;

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		squares += coord->position[i] * coord->position[i];
	part = sqrt(squares) / GRAVITY_MS;
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		coord->position[i] -= coord->position[i] * part;
}

/* ---- learning -----------------------------------------------------------------------------
 */

/* A median that takes no memory: up or down by the same part, whatever the sample is. */
static void learn_usual(struct place *place, double rtt_ms)
{
	double part = 0.5 / clamp((double)place->samples, 1, AVERAGED);

	if (place->usual_ms == 0)
		place->usual_ms = rtt_ms;
	else
		place->usual_ms *= rtt_ms > place->usual_ms ? 1 + part : 1 / (1 + part);
}

static void learn_error(struct place *place, const struct coordinate *theirs, double rtt_ms)
{
	struct coordinate *own = &place->coord;
	double error = fabs(coordinate_distance_ms(own, theirs) - rtt_ms) / rtt_ms;
	double share =
		ERROR_SHARE * own->error / (own->error + fmax(theirs->error, ERROR_MIN));

	if (place->samples >= SHAPED_AFTER)
		error = fmin(error, fmax(SURPRISE_MAX * own->error, SURPRISE_MIN));
	own->error = fmin(own->error + share * (error - own->error), COORDINATE_ERROR_MAX);
}

static void learn_steady(struct place *place)
{
	bool is_steady = place->is_resumed || place->samples >= STEADY_AFTER;
	double part = is_steady ? 1 / STEADY_OVER : 1;
	const struct coordinate *from = &place->coord;
	struct coordinate *to = &place->steady;

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		to->position[i] += part * (from->position[i] - to->position[i]);
	to->height += part * (from->height - to->height);
	to->error = from->error;
}

/* Sums of good numbers; should they ever end elsewhere, one begins anew. */
static void check(struct place *place)
{
	if (coordinate_is_valid(&place->coord) && coordinate_is_valid(&place->steady))
		return;
	place->resets++;
	place->n_met = place->next_met = 0;
	place->usual_ms = 0;
	place->is_resumed = false;
	coordinate_init(&place->coord, place->coord.dimensions);
	place->steady = place->coord;
}

int place_learn(struct place *place, uint64_t node, const struct coordinate *theirs,
		const struct trips *trips)
{
	struct place_met met = { node, trips_floor_ms(trips, place->jitter), *theirs };

	check(place);
	if (!coordinate_is_valid(theirs) || theirs->dimensions != place->coord.dimensions ||
	    met.rtt_ms <= 0)
		return reject(place);
	/* Who knows nothing yet takes all of the way for its own line; the rest follows. */
	if (place->usual_ms == 0 && place->coord.error >= COORDINATE_ERROR_MAX)
		place->coord.height = met.rtt_ms / 2;
	learn_usual(place, met.rtt_ms);
	learn_error(place, theirs, met.rtt_ms);
	place->samples++;
	remember(place, &met);
	step(place, theirs, met.rtt_ms);
	step_again(place);
	fall(&place->coord);
	learn_steady(place);
	return 0;
}

/* ---- estimates ----------------------------------------------------------------------------
 */

struct place_way place_way_to(const struct place *place, const struct coordinate *theirs,
			      const struct trips *trips)
{
	struct place_way way = { .is_measured = trips->n > 0 };
	double measured_ms = trips_floor_ms(trips, place->jitter), guess, doubt, part;

	if (way.is_measured) {
		way.rtt_ms = measured_ms;
		way.error =
			fmin(MEASURED_ERROR + place->jitter / trips->n, COORDINATE_ERROR_MAX);
	}
	if (!theirs || theirs->dimensions != place->steady.dimensions)
		return way;
	guess = coordinate_distance_ms(&place->steady, theirs);
	doubt = clamp(hypot(place->steady.error, theirs->error), ERROR_MIN,
		      COORDINATE_ERROR_MAX);
	if (!way.is_measured)
		return (struct place_way){ .rtt_ms = guess, .error = doubt };
	/* Each counts by the inverse of its variance. */
	part = doubt * doubt / (doubt * doubt + way.error * way.error);
	way.rtt_ms = part * measured_ms + (1 - part) * guess;
	way.error *= sqrt(part);
	return way;
}
