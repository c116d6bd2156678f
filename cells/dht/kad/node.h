/*
 * One node of the DHT, without I/O. Packets and the time go in; packets come out through
 * struct kad_io. The cell runs one of these, the simulator thousands.
 *
 * Its user calls kad_node_set_time(), then anything of this folder, then kad_node_run().
 * Callbacks run only within kad_node_receive() and kad_node_run().
 */
#pragma once

#include "cache.h"
#include "limiter.h"
#include "map.h"
#include "refresh.h"
#include "request.h"
#include "routing.h"
#include "session.h"
#include "skew.h"
#include "sweep.h"

#define KAD_SECOND_US UINT64_C(1000000)
#define KAD_NEVER     UINT64_MAX

struct kad_config {
	uint8_t key[KAD_KEY_SIZE];
	uint8_t seed[16];  /* secret and random: for nonces and tokens */
	unsigned families; /* that it can send to */
	bool is_client;    /* it answers no requests, and keeps nothing for others */
	uint64_t refresh_us, republish_us;
	uint32_t rate;        /* requests a second from one address */
	uint64_t quota_bytes; /* that a network may add in a day, once the map is half full */
	unsigned paths;       /* with which a lookup begins */
	bool prefers_near;
	bool tells_time; /* in its replies; the first release does not */
	size_t limiter_buckets;
};

struct kad_io {
	/* Must not call back. A packet that cannot be sent is lost. */
	void (*send)(struct kad_io *io, const struct endpoint *to, const uint8_t *bytes,
		     size_t len);
	/* As kad_sessions_get(). */
	enum kad_agreement (*agree)(struct kad_io *io, const uint8_t peer[KAD_KEY_SIZE],
				    uint8_t ret_secret[KAD_SESSION_SIZE]);
};

/* See DhtStats in proto/dht.proto. */
struct kad_counters {
	uint64_t lookups, requests_sent, requests_served, timeouts, limited, rejected;
	uint64_t cache_hits, bytes_in, bytes_out;
};

struct kad_node {
	struct kad_config config;
	struct kad_io *io;
	struct kad_map *map;
	uint64_t now_us;  /* monotonic */
	uint64_t wall_ms; /* since 1970 */
	uint64_t draws;   /* of random numbers */
	struct kad_routing routing;
	struct kad_requests requests;
	struct list ready; /* of searches that have something to do */
	struct kad_limiter rates, quotas;
	struct kad_counters counters;
	struct kad_refresh refresh;
	struct kad_sweep sweep;
	struct kad_cache cache;
	struct kad_skew skew;
};

/* The settings of a node that nobody has configured; the key and the seed are zeros. */
struct kad_config kad_config_default(void);

/* IO and MAP must outlive NODE, which must not move. 0 or -ENOMEM. */
int kad_node_init(struct kad_node *node, const struct kad_config *config, struct kad_io *io,
		  struct kad_map *map);
/* The user's searches and puts have been freed. Accepts a node whose init has failed. */
void kad_node_deinit(struct kad_node *node);

static inline void kad_node_set_time(struct kad_node *node, uint64_t now_us, uint64_t wall_ms)
{
	node->now_us = now_us;
	node->wall_ms = wall_ms;
}

/* A datagram has come. Its bytes may be anything. */
void kad_node_receive(struct kad_node *node, const struct endpoint *from,
		      const uint8_t *bytes, size_t len);

/* Do what is due. Returns when to call it again, at the latest. */
uint64_t kad_node_run(struct kad_node *node);

/* Forget all seeds and peers. */
void kad_node_leave(struct kad_node *node);

/* ---- for the other files of this folder ---- */

static inline uint64_t kad_sooner(uint64_t a_us, uint64_t b_us)
{
	return a_us < b_us ? a_us : b_us;
}

void kad_node_send(struct kad_node *node, const struct endpoint *to, const uint8_t *bytes,
		   size_t len);
/* A keyed hash, and a number, that nobody else can predict. */
uint64_t kad_node_hash(const struct kad_node *node, const void *bytes, size_t len);
uint64_t kad_node_random(struct kad_node *node);

/* CONTACT has answered, or has not. */
void kad_node_heard(struct kad_node *node, const struct kad_contact *contact, bool may_add);
void kad_node_missed(struct kad_node *node, const struct kad_contact *contact);

/* kad_routing_closest() among the peers that this node can send to. */
unsigned kad_node_closest(const struct kad_node *node, const struct kad_id *target,
			  struct kad_contact *out, unsigned max);
