/*
 * Joins the DHT, and keeps the routing table fresh.
 *
 * A refresh pings the silent peers, searches for our own id to meet our neighbours, samples
 * how dense the DHT is elsewhere, and sends scouts to random points of far buckets that have
 * room.
 */
#pragma once

#include "routing.h"

/* Addresses to join through: configured ones, and peers of an earlier run. */
#define KAD_SEEDS_MAX 128

struct kad_node;
struct kad_search;

struct kad_scout {
	struct kad_search *search; /* or NULL */
	unsigned trips;            /* that it may still make in this refresh */
};

struct kad_refresh {
	struct endpoint seeds[KAD_SEEDS_MAX];
	unsigned n_seeds;
	unsigned n_lasting; /* the first seeds; the others go once we have joined */
	bool has_joined;    /* it has met its neighbours, and still has a peer */
	uint64_t due_us;
	uint64_t silence_us;           /* when to check that anybody still answers */
	bool is_worried;               /* the first check has had no answer */
	uint64_t retry_us, backoff_us; /* of pings to seeds and lost peers */
	struct kad_search *search;     /* for our own id, then for each sample */
	unsigned n_sampled;
	uint64_t radius; /* our own, at the last refresh */
	struct kad_scout scouts[KAD_BUCKETS];
};

void kad_refresh_init(struct kad_node *node);
/* Back to how it was after init. */
void kad_refresh_stop(struct kad_node *node);

/* Join through these N addresses. The first N_LASTING are also pinged at each refresh. */
void kad_refresh_seed(struct kad_node *node, const struct endpoint *seeds, unsigned n,
		      unsigned n_lasting);

/* The routing table has gained a good peer, or has lost one. */
void kad_refresh_gained(struct kad_node *node, enum kad_change change);
void kad_refresh_lost(struct kad_node *node);

/* Any node has answered. */
void kad_refresh_heard(struct kad_node *node);

void kad_refresh_run(struct kad_node *node);
uint64_t kad_refresh_due_us(const struct kad_refresh *refresh);
