#include "routing.h"

#include <stdlib.h>

#define TIMEOUT_FIRST_US 500000
#define TIMEOUT_MIN_US   50000
#define TIMEOUT_MAX_US   600000

void kad_rtt_add(struct kad_rtt *rtt, uint32_t sample_us)
{
	uint32_t off_us;

	sample_us += sample_us == 0;
	if (rtt->mean_us == 0) {
		*rtt = (struct kad_rtt){ sample_us, sample_us / 2 };
		return;
	}
	off_us = sample_us > rtt->mean_us ? sample_us - rtt->mean_us
					  : rtt->mean_us - sample_us;
	rtt->deviation_us = (3 * rtt->deviation_us + off_us) / 4;
	rtt->mean_us = (7 * rtt->mean_us + sample_us) / 8;
}

uint32_t kad_rtt_timeout_us(const struct kad_rtt *rtt)
{
	uint32_t margin_us = 4 * rtt->deviation_us, timeout_us;

	if (rtt->mean_us == 0)
		return TIMEOUT_FIRST_US;
	timeout_us =
		rtt->mean_us + (margin_us > rtt->mean_us / 4 ? margin_us : rtt->mean_us / 4);
	if (timeout_us < TIMEOUT_MIN_US)
		return TIMEOUT_MIN_US;
	return timeout_us < TIMEOUT_MAX_US ? timeout_us : TIMEOUT_MAX_US;
}

void kad_routing_init(struct kad_routing *routing, const struct kad_id *self)
{
	*routing = (struct kad_routing){ .self = *self };
}

void kad_routing_deinit(struct kad_routing *routing)
{
	for (unsigned i = 0; i < routing->depth; i++)
		free(routing->buckets[i]);
	*routing = (struct kad_routing){ .self = routing->self };
}

/* KAD_BUCKETS for our own id. */
static unsigned bucket_number(const struct kad_routing *routing, const struct kad_id *id)
{
	uint64_t distance = kad_distance(&routing->self, id);

	return distance ? (unsigned)__builtin_clzll(distance) : KAD_BUCKETS;
}

static struct kad_bucket *bucket_of(const struct kad_routing *routing,
				    const struct kad_id *id)
{
	unsigned number = bucket_number(routing, id);

	return number < routing->depth ? routing->buckets[number] : NULL;
}

struct kad_peer *kad_routing_find(const struct kad_routing *routing, const struct kad_id *id)
{
	struct kad_bucket *bucket = bucket_of(routing, id);

	for (unsigned i = 0; bucket && i < bucket->n; i++)
		if (kad_id_equals(&bucket->peers[i].id, id))
			return &bucket->peers[i];
	return NULL;
}

/* Whether BUCKET can take one more good peer at AT. */
static bool has_room(const struct kad_bucket *bucket, const struct endpoint *at)
{
	uint64_t network = endpoint_network(at);
	unsigned n_alike = 0;

	if (bucket->n_good == KAD_K)
		return false;
	for (unsigned i = 0; i < bucket->n; i++) {
		const struct kad_peer *peer = &bucket->peers[i];

		if (peer->is_lost)
			continue;
		if (endpoint_is_equal(&peer->at, at))
			return false;
		n_alike += network && endpoint_network(&peer->at) == network;
	}
	return n_alike < KAD_PER_NETWORK;
}

bool kad_routing_wants(const struct kad_routing *routing, const struct kad_contact *contact)
{
	const struct kad_bucket *bucket = bucket_of(routing, &contact->id);
	const struct kad_peer *known;

	if (!bucket)
		return bucket_number(routing, &contact->id) < KAD_BUCKETS;
	if (bucket->n_good == KAD_K)
		return false;
	known = kad_routing_find(routing, &contact->id);
	return (!known || known->is_lost) && has_room(bucket, &contact->at);
}

/* A free place, or else that of the lost peer that has been silent longest. */
static struct kad_peer *place_take(struct kad_routing *routing, struct kad_bucket *bucket)
{
	struct kad_peer *oldest = NULL;

	if (bucket->n < KAD_K)
		return &bucket->peers[bucket->n++];
	for (unsigned i = 0; i < KAD_K; i++) {
		struct kad_peer *peer = &bucket->peers[i];

		if (peer->is_lost && (!oldest || peer->heard_us < oldest->heard_us))
			oldest = peer;
	}
	routing->n_lost--;
	return oldest;
}

static struct kad_bucket *bucket_make(struct kad_routing *routing, const struct kad_id *id)
{
	unsigned number = bucket_number(routing, id);

	if (!routing->buckets[number])
		routing->buckets[number] = calloc(1, sizeof(struct kad_bucket));
	if (number >= routing->depth)
		routing->depth = number + 1;
	return routing->buckets[number];
}

enum kad_change kad_routing_heard(struct kad_routing *routing,
				  const struct kad_contact *contact, bool may_add,
				  uint64_t now_us)
{
	struct kad_peer *peer = kad_routing_find(routing, &contact->id);
	enum kad_change change = peer ? KAD_REVIVED : KAD_ADDED;
	struct kad_bucket *bucket;

	if (peer && !peer->is_lost) {
		if (endpoint_is_equal(&peer->at, &contact->at)) {
			kad_rtt_add(&peer->rtt, contact->rtt_us);
			peer->heard_us = now_us;
		}
		return KAD_UNCHANGED;
	}
	if ((!peer && !may_add) || !kad_routing_wants(routing, contact))
		return KAD_UNCHANGED;
	bucket = bucket_make(routing, &contact->id);
	if (!bucket)
		return KAD_UNCHANGED;
	if (peer)
		routing->n_lost--;
	else
		peer = place_take(routing, bucket);
	*peer = (struct kad_peer){ .id = contact->id, .at = contact->at, .heard_us = now_us };
	kad_rtt_add(&peer->rtt, contact->rtt_us);
	bucket->n_good++;
	routing->n_good++;
	routing->radius = 0;
	return change;
}

bool kad_routing_missed(struct kad_routing *routing, const struct kad_contact *contact)
{
	struct kad_peer *peer = kad_routing_find(routing, &contact->id);

	/*
	 * Anybody can name a wrong address for an id. That must not cost the peer its
	 * place.
	 */
	if (!peer || peer->is_lost || !endpoint_is_equal(&peer->at, &contact->at))
		return false;
	peer->is_lost = true;
	bucket_of(routing, &contact->id)->n_good--;
	routing->n_good--;
	routing->n_lost++;
	routing->radius = 0;
	return true;
}

void kad_routing_forget(struct kad_routing *routing, uint64_t before_us)
{
	for (unsigned b = 0; b < routing->depth; b++) {
		struct kad_bucket *bucket = routing->buckets[b];

		for (unsigned i = bucket ? bucket->n : 0; i-- > 0;) {
			if (!bucket->peers[i].is_lost ||
			    bucket->peers[i].heard_us >= before_us)
				continue;
			bucket->peers[i] = bucket->peers[--bucket->n];
			routing->n_lost--;
		}
	}
}

static bool passes(const struct kad_peer *peer, const struct kad_filter *filter)
{
	return !peer->is_lost && (endpoint_family(&peer->at) & filter->families) &&
	       (filter->scope == ENDPOINT_LOOPBACK ||
		endpoint_scope(&peer->at) <= filter->scope) &&
	       !(filter->except && kad_id_equals(&peer->id, filter->except));
}

/* Append the closest peers of BUCKET to the N that OUT has; returns the new count. */
static unsigned bucket_gather(const struct kad_bucket *bucket, const struct kad_id *target,
			      const struct kad_filter *filter, struct kad_contact *out,
			      unsigned n, unsigned max)
{
	const struct kad_peer *peers[KAD_K];
	uint64_t distances[KAD_K];
	unsigned count = 0;

	for (unsigned i = 0; bucket && i < bucket->n; i++) {
		if (!passes(&bucket->peers[i], filter))
			continue;
		peers[count] = &bucket->peers[i];
		distances[count++] = kad_distance(&bucket->peers[i].id, target);
	}
	/* Counting ranks has no branch to mispredict, and beats sorting at this size. */
	for (unsigned i = 0; i < count; i++) {
		unsigned at = n;

		for (unsigned j = 0; j < i; j++)
			at += distances[j] <= distances[i];
		for (unsigned j = i + 1; j < count; j++)
			at += distances[j] < distances[i];
		if (at < max)
			out[at] = (struct kad_contact){ peers[i]->id, peers[i]->at,
							peers[i]->rtt.mean_us };
	}
	return n + count < max ? n + count : max;
}

/*
 * Buckets do not interleave in distance. Those at the bits in which TARGET differs from us
 * are closer to it than we are, the first one most. The others follow, from the deepest up.
 */
unsigned kad_routing_closest(const struct kad_routing *routing, const struct kad_id *target,
			     const struct kad_filter *filter, struct kad_contact *out,
			     unsigned max)
{
	uint64_t distance = kad_distance(&routing->self, target);
	unsigned n = 0;

	for (unsigned i = 0; i < routing->depth && n < max; i++)
		if (distance >> (63 - i) & 1)
			n = bucket_gather(routing->buckets[i], target, filter, out, n, max);
	for (unsigned i = routing->depth; i-- > 0 && n < max;)
		if (!(distance >> (63 - i) & 1))
			n = bucket_gather(routing->buckets[i], target, filter, out, n, max);
	return n;
}

uint64_t kad_routing_own_radius(struct kad_routing *routing)
{
	static const struct kad_filter all = { KAD_FAMILIES, ENDPOINT_LOOPBACK, NULL };
	struct kad_contact near[KAD_K];

	if (!routing->radius)
		routing->radius = kad_routing_closest(routing, &routing->self, &all, near,
						      KAD_K) == KAD_K
					  ? kad_distance(&routing->self, &near[KAD_K - 1].id)
					  : UINT64_MAX;
	return routing->radius;
}

uint64_t kad_routing_radius(struct kad_routing *routing)
{
	uint64_t own = kad_routing_own_radius(routing), a = routing->samples[0],
		 b = routing->samples[1];
	uint64_t low = a < b ? a : b, high = a < b ? b : a;

	if (own == UINT64_MAX || low == 0)
		return own;
	return own < low ? low : own < high ? own : high;
}

struct kad_peer *kad_routing_each(const struct kad_routing *routing, struct kad_peer *peer)
{
	unsigned number = peer ? bucket_number(routing, &peer->id) : routing->depth;

	if (peer && peer + 1 < routing->buckets[number]->peers + routing->buckets[number]->n)
		return peer + 1;
	while (number-- > 0)
		if (routing->buckets[number] && routing->buckets[number]->n)
			return routing->buckets[number]->peers;
	return NULL;
}
