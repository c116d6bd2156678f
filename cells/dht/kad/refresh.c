#include "refresh.h"

#include "node.h"
#include "search.h"

#include <cell/internal/backoff.h>

#define BACKOFF_FIRST_US KAD_SECOND_US
/* A node without peers is useless, so it keeps trying. */
#define BACKOFF_ALONE_US (30 * KAD_SECOND_US)
/* After so long without any answer, it pings a peer; a little later, all. */
#define SILENCE_US   (30 * KAD_SECOND_US)
#define WORRY_US     (2 * KAD_SECOND_US)
#define RESIZE_US    (2 * KAD_SECOND_US)
#define LOST_KEPT_US (24 * 3600 * KAD_SECOND_US)
/* Lost peers that a refresh pings. One that answers brings back all. */
#define LOST_PROBES 4
/* Scouts fill a bucket so far. Nodes that ask us take the other places. */
#define SCOUTED_PEERS (KAD_K / 2)

void kad_refresh_init(struct kad_node *node)
{
	node->refresh = (struct kad_refresh){ .due_us = KAD_NEVER,
					      .retry_us = KAD_NEVER,
					      .silence_us = KAD_NEVER };
}

void kad_refresh_stop(struct kad_node *node)
{
	kad_search_free(node->refresh.search);
	for (unsigned i = 0; i < KAD_BUCKETS; i++)
		kad_search_free(node->refresh.scouts[i].search);
	kad_refresh_init(node);
}

/* ---- finding peers again ---- */

static void retry_soon(struct kad_node *node, uint64_t after_us)
{
	struct kad_refresh *refresh = &node->refresh;

	refresh->backoff_us = BACKOFF_FIRST_US;
	if (node->now_us + after_us < refresh->retry_us)
		refresh->retry_us = node->now_us + after_us;
}

void kad_refresh_seed(struct kad_node *node, const struct endpoint *seeds, unsigned n,
		      unsigned n_lasting)
{
	struct kad_refresh *refresh = &node->refresh;

	refresh->n_seeds = n < KAD_SEEDS_MAX ? n : KAD_SEEDS_MAX;
	refresh->n_lasting = n_lasting < refresh->n_seeds ? n_lasting : refresh->n_seeds;
	memcpy(refresh->seeds, seeds, refresh->n_seeds * sizeof *seeds);
	/* They may lead to another DHT than ours: join anew. */
	refresh->has_joined = false;
	if (node->routing.n_good)
		refresh->due_us = node->now_us;
	retry_soon(node, 0);
}

/* Ping the seeds, and about MAX of the lost peers. */
static void probe_lost(struct kad_node *node, unsigned max)
{
	const struct kad_routing *routing = &node->routing;

	for (unsigned i = 0; i < node->refresh.n_seeds; i++)
		kad_request_probe(node, NULL, &node->refresh.seeds[i]);
	for (struct kad_peer *peer = NULL; (peer = kad_routing_each(routing, peer));)
		if (peer->is_lost && kad_node_random(node) % routing->n_lost < max)
			kad_request_probe(node, &peer->id, &peer->at);
}

/* A small DHT misses each of its nodes, and does not wait for the next refresh. */
static void retry(struct kad_node *node)
{
	const struct kad_routing *routing = &node->routing;
	struct kad_refresh *refresh = &node->refresh;
	uint64_t most_us = routing->n_good ? node->config.refresh_us : BACKOFF_ALONE_US;

	probe_lost(node, 4 * KAD_K);
	refresh->retry_us = KAD_NEVER;
	if (routing->n_good >= KAD_K ||
	    (!routing->n_lost && (routing->n_good || !refresh->n_seeds)))
		return;
	refresh->retry_us = node->now_us + refresh->backoff_us;
	refresh->backoff_us = backoff_next(refresh->backoff_us, BACKOFF_FIRST_US, most_us);
}

/* When the DHT has doubled or halved, the samples and the buckets are out of date. */
static void size_check(struct kad_node *node)
{
	uint64_t now = kad_routing_own_radius(&node->routing), then = node->refresh.radius;

	if (node->refresh.has_joined && (now < then / 2 || then < now / 2))
		node->refresh.due_us =
			kad_sooner(node->refresh.due_us, node->now_us + RESIZE_US);
}

void kad_refresh_gained(struct kad_node *node, enum kad_change change)
{
	struct kad_refresh *refresh = &node->refresh;

	if (!refresh->has_joined && (!refresh->search || node->routing.n_good == 1))
		refresh->due_us = node->now_us;
	size_check(node);
	/* A partition may have ended. */
	if (change == KAD_REVIVED && node->routing.n_lost)
		retry_soon(node, BACKOFF_FIRST_US);
}

void kad_refresh_lost(struct kad_node *node)
{
	if (node->routing.n_good < KAD_K)
		retry_soon(node, BACKOFF_FIRST_US);
	if (node->routing.n_good == 0)
		node->refresh.has_joined = false;
	size_check(node);
}

/* ---- noticing that nobody answers ---- */

void kad_refresh_heard(struct kad_node *node)
{
	node->refresh.silence_us = node->now_us + SILENCE_US;
	node->refresh.is_worried = false;
}

static void silence_check(struct kad_node *node)
{
	struct kad_refresh *refresh = &node->refresh;
	struct kad_contact closest[KAD_ALPHA];
	unsigned n = kad_node_closest(node, &node->routing.self, closest, KAD_ALPHA);

	if (refresh->is_worried) {
		refresh->silence_us = KAD_NEVER;
		for (struct kad_peer *peer = NULL;
		     (peer = kad_routing_each(&node->routing, peer));)
			if (!peer->is_lost)
				kad_request_probe(node, &peer->id, &peer->at);
		return;
	}
	refresh->is_worried = true;
	refresh->silence_us = node->now_us + WORRY_US;
	while (n-- > 0)
		kad_request_probe(node, &closest[n].id, &closest[n].at);
}

/* ---- scouts ---- */

static void on_scouted(struct kad_search *search, void *userdata);

static void scout_send(struct kad_node *node, struct kad_scout *scout)
{
	unsigned number = (unsigned)(scout - node->refresh.scouts);
	const struct kad_bucket *bucket = node->routing.buckets[number];
	uint64_t bit = UINT64_C(1) << (63 - number);
	struct kad_id point;

	if (scout->search || !scout->trips || (bucket && bucket->n_good >= SCOUTED_PEERS))
		return;
	scout->trips--;
	point = kad_id_at(&node->routing.self, bit | (kad_node_random(node) & (bit - 1)));
	scout->search = kad_search_start(node, &point, KAD_SEARCH_SCOUT, on_scouted, scout);
}

/*
 * Only the closest node joins the table. A liar is seldom that, but often on the way
 * there.
 */
static void on_scouted(struct kad_search *search, void *userdata)
{
	struct kad_node *node = search->node;
	struct kad_scout *scout = userdata;
	unsigned n_before = node->routing.n_good;

	if (search->n_holders && !search->holders[0].is_self)
		kad_node_heard(node, &search->holders[0].contact, true);
	/* A small bucket never fills, so a trip that brings nobody counts for more. */
	if (node->routing.n_good == n_before)
		scout->trips /= 2;
	kad_search_free(search);
	scout->search = NULL;
	scout_send(node, scout);
}

/* ---- the refresh ---- */

static void on_sampled(struct kad_search *search, void *userdata);

static void sample_take(struct kad_node *node)
{
	struct kad_id point = kad_id_at(&node->routing.self, kad_node_random(node));

	node->refresh.search =
		kad_search_start(node, &point, KAD_SEARCH_NODES, on_sampled, node);
}

/* The search for our own id has met all nodes of the buckets that lie within the radius. */
static void scouts_send(struct kad_node *node)
{
	uint64_t radius = kad_routing_radius(&node->routing);

	for (unsigned i = 0; radius != UINT64_MAX && i <= (unsigned)__builtin_clzll(radius);
	     i++) {
		node->refresh.scouts[i].trips = SCOUTED_PEERS + 2;
		scout_send(node, &node->refresh.scouts[i]);
	}
}

static void on_sampled(struct kad_search *search, void *userdata)
{
	struct kad_node *node = userdata;
	struct kad_refresh *refresh = &node->refresh;

	node->routing.samples[refresh->n_sampled++] =
		search->n_holders < KAD_K
			? UINT64_MAX
			: kad_distance(&search->holders[KAD_K - 1].contact.id, &search->key);
	kad_search_free(search);
	refresh->search = NULL;
	if (refresh->n_sampled < KAD_SAMPLES)
		sample_take(node);
	else
		scouts_send(node);
}

static void on_neighbours(struct kad_search *search, void *userdata)
{
	struct kad_node *node = userdata;
	struct kad_refresh *refresh = &node->refresh;

	kad_search_free(search);
	refresh->search = NULL;
	if (node->routing.n_good == 0)
		return;
	if (!refresh->has_joined) {
		refresh->has_joined = true;
		refresh->n_seeds = refresh->n_lasting;
		kad_sweep_begin(node);
	}
	refresh->radius = kad_routing_own_radius(&node->routing);
	refresh->n_sampled = 0;
	if (refresh->radius != UINT64_MAX)
		sample_take(node);
	else
		memset(node->routing.samples, 0, sizeof node->routing.samples);
}

static void refresh_begin(struct kad_node *node)
{
	struct kad_refresh *refresh = &node->refresh;
	uint64_t period_us = node->config.refresh_us;

	/* Nodes that started together drift apart. */
	refresh->due_us =
		node->now_us + period_us - kad_node_random(node) % (period_us / 8 + 1);
	if (node->now_us > LOST_KEPT_US)
		kad_routing_forget(&node->routing, node->now_us - LOST_KEPT_US);
	for (struct kad_peer *peer = NULL; (peer = kad_routing_each(&node->routing, peer));)
		if (!peer->is_lost && node->now_us - peer->heard_us >= period_us)
			kad_request_probe(node, &peer->id, &peer->at);
	if (refresh->has_joined)
		probe_lost(node, LOST_PROBES);
	refresh->search = kad_search_start(node, &node->routing.self, KAD_SEARCH_NODES,
					   on_neighbours, node);
}

void kad_refresh_run(struct kad_node *node)
{
	if (node->now_us >= node->refresh.retry_us)
		retry(node);
	/* The last one goes on to its end first. */
	if (node->now_us >= node->refresh.due_us && node->refresh.search)
		node->refresh.due_us = node->now_us + RESIZE_US;
	if (node->now_us >= node->refresh.due_us)
		refresh_begin(node);
	if (node->now_us >= node->refresh.silence_us)
		silence_check(node);
}

uint64_t kad_refresh_due_us(const struct kad_refresh *refresh)
{
	return kad_sooner(kad_sooner(refresh->due_us, refresh->retry_us),
			  refresh->silence_us);
}
