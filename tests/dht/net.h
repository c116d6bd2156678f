/*
 * Nodes of the DHT in one process, with a virtual clock. They run the cell's own code on real
 * packets. Only the key agreement is replaced, by an XOR: X25519 would take most of the time.
 * sim.now counts microseconds, and a node is known to sim_set_side() by its number.
 */
#pragma once

#include "dht/kad/node.h"
#include "dht/kad/put.h"
#include "latency.h"
#include "sim.h"

#define MINUTE_US (60 * KAD_SECOND_US)
#define HOUR_US   (60 * MINUTE_US)
#define HOUR_MS   (HOUR_US / 1000)

/* How a node answers requests. See liar.c. */
enum role { HONEST, MISLEADS, REPLAYS, FORGES, NAMES_ITSELF, NAMES_GHOSTS, DENIES, ROLES };

struct net_node {
	struct kad_node kad;
	struct kad_io io;
	struct kad_memtable table;
	struct net *net;
	struct endpoint at;
	unsigned number, place; /* among all that ever were, and in `live` */
	unsigned site;          /* its row of the latencies */
	enum role role;
	int64_t ahead_ms; /* its clock, of the true time */
	uint64_t due_us;
	unsigned n_busy; /* gets and puts that run on it */
};

/* Kept side by side, as liars search them all for each answer. */
struct net_id {
	uint64_t prefix;
	struct net_node *node;
};

struct net {
	struct kad_config config; /* of new nodes */
	const struct latency *latency;
	struct net_node **all, **live; /* a dead node is NULL in `all` */
	unsigned n_all, n_live;
	struct net_id *misleaders;
	unsigned n_misleaders;
	unsigned n_busy;
	const struct kad_record *old; /* the version that liars replay */
	/* Sees each packet that arrives, or NULL. */
	void (*on_packet)(struct net_node *to, const struct endpoint *from,
			  const uint8_t *bytes, size_t len);
};

/* All of these abort without memory. LATENCY must outlive the net. */
struct net *net_new(uint64_t seed, const struct latency *latency);
void net_free(struct net *net);

uint64_t net_wall_ms(void);

/* A node in a /24 of its own. It joins through the first node. KEY may be NULL. */
struct net_node *net_add(struct net *net, const uint8_t *key);
/* N more nodes, 20 a second; then a minute passes. */
void net_grow(struct net *net, unsigned n);
/* It vanishes without a word. */
void net_kill(struct net_node *node);
/* From now on NODE lies. It must not be killed. */
void net_corrupt(struct net_node *node, enum role role);
/* A live node that is honest. */
struct net_node *net_pick(struct net *net);

void net_send(struct net *net, const struct endpoint *from, const struct endpoint *to,
	      const uint8_t *bytes, size_t len);
void net_run(struct net *net, uint64_t for_us);
/* Until all gets and puts have ended. */
void net_finish(struct net *net);

/* The live nodes closest to KEY, in order; returns how many. Or those that mislead. */
unsigned net_closest(const struct net *net, const struct kad_id *key,
		     struct net_node *out[KAD_K]);
unsigned net_closest_misleaders(const struct net *net, const struct kad_id *key,
				struct net_node *out[KAD_K]);
/* The sequence number that NODE holds under KEY; 0: none. */
uint64_t net_holds(struct net_node *node, const struct kad_id *key);

/* ---- gets and puts; the struct must stay in place until it has ended ---- */

struct net_get {
	struct net_node *node;
	uint64_t began_us, took_us;
	uint64_t sequence; /* of the best record */
	unsigned n_visible, hops, n_requests;
	unsigned n_closest; /* of the true KAD_K closest nodes, after KAD_SEARCH_NODES */
};

struct net_put {
	struct net_node *node;
	enum kad_put_result result;
	unsigned copies;
	struct kad_record record;
	uint8_t bytes[KAD_RECORD_MAX];
};

void net_get(struct net_get *get, struct net_node *node, const struct kad_id *key,
	     enum kad_search_mode mode);
void net_put(struct net_put *put, struct net_node *node,
	     const struct kad_put_options *options);

/* A mutable value with the shared name "value-NUMBER". */
struct net_value {
	struct kad_id key, salt;
	uint8_t owner[KAD_KEY_SIZE], secret[KAD_SECRET_SIZE];
	struct kad_record fields;
};

void net_value_init(struct net_value *value, unsigned number);
/* Options that write its next version. A TTL_MS of 0 deletes it. */
struct kad_put_options net_value_next(struct net_value *value, uint64_t ttl_ms);

/* In liar.c: NODE, which is not honest, answers a request. */
void liar_answer(struct net_node *node, const struct endpoint *from,
		 const struct kad_packet *request);
