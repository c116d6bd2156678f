#include "lookup.h"

#define NO_PATH KAD_PATHS_MAX
/* A near node may be so many times as far from the target as the closest. */
#define NEAR_SLACK 4

void kad_lookup_init(struct kad_lookup *lookup, const struct kad_id *target,
		     const struct kad_lookup_options *options)
{
	lookup->target = *target;
	lookup->options = *options;
	lookup->n = 0;
	lookup->n_paths = options->paths;
	lookup->is_closing = false;
	lookup->width = KAD_CANDIDATES;
	for (unsigned i = 0; i < KAD_PATHS_MAX; i++)
		lookup->paths[i] = (struct kad_path){ .closest = UINT64_MAX };
}

/* ---- candidates ---- */

static struct kad_candidate *at_rank(struct kad_lookup *lookup, unsigned rank)
{
	return &lookup->candidates[lookup->order[rank]];
}

static enum kad_state state_at(const struct kad_lookup *lookup, unsigned rank)
{
	return lookup->candidates[lookup->order[rank]].state;
}

/* The first rank at DISTANCE or beyond. */
static unsigned rank_of(const struct kad_lookup *lookup, uint64_t distance)
{
	unsigned low = 0;

	for (unsigned step = KAD_CANDIDATES; step > 0; step /= 2)
		if (low + step <= lookup->n && lookup->distances[low + step - 1] < distance)
			low += step;
	return low;
}

/* The rank of the farthest candidate from FIRST on that can be dropped, or KAD_CANDIDATES. */
static unsigned rank_to_drop(struct kad_lookup *lookup, unsigned first)
{
	for (unsigned rank = lookup->n; rank-- > first;)
		if (state_at(lookup, rank) == KAD_FRESH && !at_rank(lookup, rank)->is_start)
			return rank;
	return KAD_CANDIDATES;
}

/*
 * The candidate for CONTACT, new or not; NULL if there is no room. An id may be listed with
 * several addresses: else a liar could hide a node by naming it first, with a wrong one.
 */
static struct kad_candidate *candidate_of(struct kad_lookup *lookup,
					  const struct kad_contact *contact, unsigned hops)
{
	uint64_t distance = kad_distance(&contact->id, &lookup->target);
	unsigned rank = rank_of(lookup, distance), last = lookup->n, index = lookup->n;

	for (unsigned r = rank; r < lookup->n && lookup->distances[r] == distance; r++) {
		struct kad_candidate *known = at_rank(lookup, r);

		if (kad_id_equals(&known->contact.id, &contact->id) &&
		    endpoint_is_equal(&known->contact.at, &contact->at))
			return known;
	}
	if (lookup->n < KAD_CANDIDATES) {
		lookup->n++;
	} else {
		last = rank_to_drop(lookup, rank);
		if (last == KAD_CANDIDATES)
			return NULL;
		index = lookup->order[last];
	}
	memmove(&lookup->distances[rank + 1], &lookup->distances[rank],
		(last - rank) * sizeof *lookup->distances);
	memmove(&lookup->order[rank + 1], &lookup->order[rank], last - rank);
	lookup->distances[rank] = distance;
	lookup->order[rank] = (uint8_t)index;
	lookup->candidates[index] = (struct kad_candidate){
		.contact = *contact,
		.path = NO_PATH,
		.hops = hops < UINT8_MAX ? (uint8_t)hops : UINT8_MAX,
	};
	return &lookup->candidates[index];
}

struct kad_candidate *kad_lookup_start_at(struct kad_lookup *lookup,
					  const struct kad_contact *contact)
{
	struct kad_candidate *candidate = candidate_of(lookup, contact, 1);

	if (!candidate || candidate->is_start)
		return NULL;
	candidate->is_start = true;
	candidate->known_to = UINT32_MAX;
	return candidate;
}

void kad_lookup_learn(struct kad_lookup *lookup, const struct kad_candidate *from,
		      const struct kad_contact *contact)
{
	struct kad_contact guess = *contact;
	struct kad_candidate *candidate;

	/* Of our way to FROM and its way to CONTACT, the longer is a fair guess at ours. */
	if (guess.rtt_us < from->contact.rtt_us)
		guess.rtt_us = from->contact.rtt_us;
	candidate = candidate_of(lookup, &guess, from->hops + 1u);
	if (candidate && from->path != NO_PATH)
		candidate->known_to |= 1u << from->path;
}

/* ---- answers ---- */

static void settle(struct kad_lookup *lookup, struct kad_candidate *candidate,
		   enum kad_state state)
{
	if (candidate->path != NO_PATH) {
		struct kad_path *path = &lookup->paths[candidate->path];
		uint64_t distance = kad_distance(&candidate->contact.id, &lookup->target);

		path->in_flight -= candidate->state == KAD_ASKED;
		path->has_stumbled |= state != KAD_ANSWERED;
		if (state == KAD_ANSWERED && distance < path->closest)
			path->closest = distance;
	}
	candidate->state = (uint8_t)state;
}

void kad_lookup_slow(struct kad_lookup *lookup, struct kad_candidate *candidate)
{
	settle(lookup, candidate, KAD_SLOW);
}

void kad_lookup_failed(struct kad_lookup *lookup, struct kad_candidate *candidate)
{
	settle(lookup, candidate, KAD_FAILED);
}

void kad_lookup_answered(struct kad_lookup *lookup, struct kad_candidate *candidate)
{
	settle(lookup, candidate, KAD_ANSWERED);
}

bool kad_lookup_has_record_of(const struct kad_lookup *lookup, const struct kad_id *id)
{
	uint64_t distance = kad_distance(id, &lookup->target);

	for (unsigned r = rank_of(lookup, distance);
	     r < lookup->n && lookup->distances[r] == distance; r++)
		if (lookup->candidates[lookup->order[r]].has_record)
			return true;
	return false;
}

bool kad_lookup_end_path(struct kad_lookup *lookup, const struct kad_candidate *candidate)
{
	if (candidate->path == NO_PATH)
		return true;
	if (lookup->paths[candidate->path].has_ended)
		return false;
	lookup->paths[candidate->path].has_ended = true;
	return true;
}

/* ---- whom to ask ---- */

/*
 * The best node that would bring the path NUMBER closer, or NULL. With nearness, that is the
 * quickest of those that are about as close as the closest: all that should hold the key, or
 * else those within two bits of it.
 */
static struct kad_candidate *path_pick(struct kad_lookup *lookup, unsigned number)
{
	const struct kad_lookup_options *options = &lookup->options;
	const struct kad_path *path = &lookup->paths[number];
	uint64_t limit = path->closest, inner = options->radius / 4 * 3;
	struct kad_candidate *best = NULL;

	if (path->has_ended || (!options->goes_deep && path->closest <= options->radius))
		return NULL;
	for (unsigned r = 0; r < lookup->n && lookup->distances[r] < limit; r++) {
		struct kad_candidate *candidate = at_rank(lookup, r);
		uint64_t distance = lookup->distances[r];

		if (candidate->state != KAD_FRESH || !(candidate->known_to >> number & 1))
			continue;
		if (!options->prefers_near)
			return candidate;
		if (!best && distance < inner && inner < limit)
			limit = inner;
		else if (!best && distance < limit / NEAR_SLACK)
			limit = distance * NEAR_SLACK;
		if (!best || candidate->contact.rtt_us < best->contact.rtt_us)
			best = candidate;
	}
	return best;
}

static struct kad_candidate *paths_next(struct kad_lookup *lookup)
{
	for (unsigned i = 0; i < lookup->n_paths; i++) {
		struct kad_path *path = &lookup->paths[i];
		struct kad_candidate *candidate;

		if (path->in_flight >= (path->has_stumbled ? KAD_ALPHA : 1u))
			continue;
		candidate = path_pick(lookup, i);
		if (!candidate)
			continue;
		candidate->path = (uint8_t)i;
		path->in_flight++;
		return candidate;
	}
	return NULL;
}

static bool paths_are_busy(const struct kad_lookup *lookup)
{
	for (unsigned i = 0; i < lookup->n_paths; i++)
		if (lookup->paths[i].in_flight)
			return true;
	return false;
}

/* The first rank in STATE among the KAD_K closest ids that may answer, or KAD_CANDIDATES. */
static unsigned closest_in(const struct kad_lookup *lookup, enum kad_state state)
{
	uint64_t last = 0;

	for (unsigned r = 0, n = 0;
	     r < lookup->n && (n < KAD_K || lookup->distances[r] == last); r++) {
		if (state_at(lookup, r) == state)
			return r;
		if (state_at(lookup, r) == KAD_SLOW || state_at(lookup, r) == KAD_FAILED)
			continue;
		n += n == 0 || lookup->distances[r] != last;
		last = lookup->distances[r];
	}
	return KAD_CANDIDATES;
}

static unsigned count_asked(const struct kad_lookup *lookup)
{
	unsigned n = 0;

	for (unsigned i = 0; i < lookup->n; i++)
		n += lookup->candidates[i].state == KAD_ASKED;
	return n;
}

/* The distance of the KAD_K-th id that has answered; UINT64_MAX if there are fewer. */
static uint64_t reach(struct kad_lookup *lookup)
{
	struct kad_candidate *closest[KAD_K];

	return kad_lookup_closest(lookup, closest) == KAD_K
		       ? kad_distance(&closest[KAD_K - 1]->contact.id, &lookup->target)
		       : UINT64_MAX;
}

/* By chance alone, about one result in a hundred is so sparse. */
static bool is_sparse(struct kad_lookup *lookup)
{
	return reach(lookup) / 2 > lookup->options.radius;
}

bool kad_lookup_may_be_crowded(const struct kad_lookup *lookup)
{
	return lookup->n >= KAD_K &&
	       lookup->distances[KAD_K - 1] < lookup->options.radius / 3 &&
	       lookup->options.radius != UINT64_MAX;
}

bool kad_lookup_is_crowded(struct kad_lookup *lookup)
{
	return reach(lookup) < lookup->options.radius / 3 &&
	       lookup->options.radius != UINT64_MAX;
}

static struct kad_candidate *choose(struct kad_lookup *lookup)
{
	struct kad_candidate *candidate = paths_next(lookup);
	unsigned rank;

	if (candidate || lookup->options.only_paths)
		return candidate;
	if (!lookup->is_closing && paths_are_busy(lookup))
		return NULL;
	lookup->is_closing = true;
	rank = closest_in(lookup, KAD_FRESH);
	if (rank != KAD_CANDIDATES)
		return count_asked(lookup) < lookup->width ? at_rank(lookup, rank) : NULL;
	if (!kad_lookup_is_done(lookup, false) || !is_sparse(lookup))
		return NULL;
	lookup->n_paths = KAD_PATHS_MAX;
	return paths_next(lookup);
}

struct kad_candidate *kad_lookup_next(struct kad_lookup *lookup)
{
	struct kad_candidate *candidate = choose(lookup);

	if (candidate)
		candidate->state = KAD_ASKED;
	return candidate;
}

bool kad_lookup_is_done(const struct kad_lookup *lookup, bool waits_for_slow)
{
	if (paths_are_busy(lookup))
		return false;
	if (lookup->options.only_paths)
		return true;
	return closest_in(lookup, KAD_ASKED) == KAD_CANDIDATES &&
	       closest_in(lookup, KAD_FRESH) == KAD_CANDIDATES &&
	       (!waits_for_slow || closest_in(lookup, KAD_SLOW) == KAD_CANDIDATES);
}

/*
 * Of two addresses of one id, the quicker counts: the other may be somebody who passes it
 * on.
 */
unsigned kad_lookup_closest(struct kad_lookup *lookup, struct kad_candidate *out[KAD_K])
{
	unsigned n = 0;

	for (unsigned r = 0; r < lookup->n; r++) {
		struct kad_candidate *candidate = at_rank(lookup, r);

		if (candidate->state != KAD_ANSWERED)
			continue;
		if (n == 0 ||
		    !kad_id_equals(&out[n - 1]->contact.id, &candidate->contact.id)) {
			if (n == KAD_K)
				break;
			out[n++] = candidate;
		} else if (candidate->contact.rtt_us < out[n - 1]->contact.rtt_us) {
			out[n - 1] = candidate;
		}
	}
	return n;
}
