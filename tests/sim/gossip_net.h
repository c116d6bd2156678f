/*
 * A mesh in one process: nodes that gossip, a clock that jumps from event to event, and a
 * network that loses, delays and reorders. Nodes are killed, stopped and cut off here; what
 * must hold meanwhile is up to the program that includes this.
 */
#pragma once

#include "nucleus/gossip/gossip.h"
#include "sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND 1000

struct net_node {
	size_t index;
	char name[32];
	struct gossip *gossip; /* NULL = down */
	unsigned life;
	uint64_t stopped_until; /* SIGSTOP */
	uint64_t tick_at;
	uint64_t n_sent, bytes_sent;
	uint64_t other_bytes; /* of those, what is not gossip's */
};

struct net {
	bool has_links;    /* the gateway tells of links that end */
	struct net_node *nodes;
	size_t n_nodes;

	/* Of the program. */
	void (*on_member)(struct net_node *node, const struct gossip_member *member,
			  bool is_new);
	uint64_t (*on_rumour)(struct net_node *node, const uint8_t *bytes, size_t size);
	void (*on_preserving)(struct net_node *node, bool is_preserving);
	/* What is not gossip's. */
	void (*on_parcel)(struct net_node *node, const struct net_node *from,
			  const uint8_t *bytes, size_t size);
};

static struct net net;

/* ---- nodes -------------------------------------------------------------------------- */

/* To call after anything that a node was told: its timer. */
static inline void net_arm(struct net_node *node)
{
	uint64_t due = gossip_due(node->gossip);

	if (due == UINT64_MAX)
		return;
	due = due < sim.now ? sim.now : due;
	if (node->tick_at > sim.now && node->tick_at <= due)
		return;
	node->tick_at = due;
	/* A tick has no data, and comes from a life of its node. */
	sim_post((struct sim_event){ due, .from = node->life, .to = (unsigned)node->index });
}

static inline size_t net_index(const char *name)
{
	return strtoul(name + 4, NULL, 10);
}

static inline void net_send(void *userdata, const char *to, const uint8_t *bytes, size_t size)
{
	struct net_node *node = userdata;

	claim(size <= GOSSIP_RUMOUR_MAX + 64 || bytes[0] != GOSSIP_MARK,
	      "a parcel of %zu bytes", size);
	node->n_sent++;
	node->bytes_sent += size;
	node->other_bytes += bytes[0] == GOSSIP_MARK ? 0 : size;
	sim_send((unsigned)node->index, (unsigned)net_index(to), bytes, size);
}

static inline void net_on_member(void *userdata, const struct gossip_member *member,
				 bool is_new)
{
	if (net.on_member)
		net.on_member(userdata, member, is_new);
}

static inline uint64_t net_on_rumour(void *userdata, const char *from, const uint8_t *bytes,
				     size_t size)
{
	(void)from;
	return net.on_rumour ? net.on_rumour(userdata, bytes, size) : 0;
}

static inline void net_on_preserving(void *userdata, bool is_preserving)
{
	if (net.on_preserving)
		net.on_preserving(userdata, is_preserving);
}

static const struct gossip_ops net_ops = {
	.send = net_send,
	.on_member = net_on_member,
	.on_rumour = net_on_rumour,
	.on_preserving = net_on_preserving,
};

static inline void net_start(struct net_node *node)
{
	struct gossip_config config = {
		.name = node->name,
		.started_ms = UINT64_C(1750000000000) + sim.now,
		.seed = draw_bits(),
		.ops = &net_ops,
		.userdata = node,
	};

	if (gossip_new(&node->gossip, &config, sim.now, NULL) < 0)
		abort();
	node->life++;
	node->tick_at = 0;
	for (size_t i = 0; i < net.n_nodes; i++)
		if (i != node->index &&
		    gossip_add(node->gossip, net.nodes[i].name, sim.now, NULL) < 0)
			abort();
	net_arm(node);
}

/* All other nodes hear that their links to NODE have ended, or are there (again). */
static inline void net_tell_links(const struct net_node *node, bool is_up)
{
	for (size_t i = 0; i < net.n_nodes && net.has_links; i++) {
		struct net_node *other = &net.nodes[i];

		if (other == node || !other->gossip || other->stopped_until > sim.now)
			continue;
		gossip_reachable(other->gossip, node->name,
				 is_up && sim_side(i) == sim_side(node->index), sim.now);
		net_arm(other);
	}
}

static inline void net_kill(struct net_node *node)
{
	gossip_free(node->gossip);
	node->gossip = NULL;
	net_tell_links(node, false);
}

static inline void net_stop(struct net_node *node, uint64_t ms)
{
	node->stopped_until = sim.now + ms;
}

/* N nodes that know each other's names, all started now. */
static inline void net_open(uint64_t seed, size_t n)
{
	sim_begin(seed);
	sim.weather = (struct sim_weather){ .latency = 1, .delay = 20 };
	net = (struct net){ .n_nodes = n };
	sim.now = 1 + draw(100000);
	net.nodes = calloc(n, sizeof *net.nodes);
	if (!net.nodes)
		abort();
	for (size_t i = 0; i < n; i++) {
		net.nodes[i].index = i;
		snprintf(net.nodes[i].name, sizeof net.nodes[i].name, "node%zu", i);
	}
	for (size_t i = 0; i < n; i++)
		net_start(&net.nodes[i]);
}

static inline void net_close(void)
{
	for (size_t i = 0; i < net.n_nodes; i++)
		gossip_free(net.nodes[i].gossip);
	free(net.nodes);
}

/* ---- time --------------------------------------------------------------------------- */

static inline void net_deliver(struct net_node *node, const struct sim_event *event)
{
	const uint8_t *bytes = event->data;
	const struct net_node *from = bytes ? &net.nodes[event->from] : NULL;

	if (!from) {
		if (event->at == node->tick_at)
			gossip_tick(node->gossip, sim.now);
	} else if (sim_side(event->from) != sim_side(event->to)) {
		return;
	} else if (bytes[0] != GOSSIP_MARK) {
		net.on_parcel(node, from, bytes, event->len);
	} else {
		claim(gossip_receive(node->gossip, from->name, bytes, event->len, sim.now) ==
			      0,
		      "%s refuses a parcel of %s", node->name, from->name);
	}
	net_arm(node);
}

/* Let time go on until UNTIL. */
static inline void net_run_until(uint64_t until)
{
	for (struct sim_event event; sim_next(until, &event);) {
		struct net_node *node = &net.nodes[event.to];

		if (!node->gossip || (!event.data && event.from != node->life)) {
			free(event.data);
		} else if (node->stopped_until > sim.now) {
			/* It waits, and so does the timer. */
			event.at = node->stopped_until;
			if (!event.data)
				node->tick_at = event.at;
			sim_post(event);
		} else {
			net_deliver(node, &event);
			free(event.data);
		}
	}
}

static inline void net_run(uint64_t ms)
{
	net_run_until(sim.now + ms);
}

/* ---- what they believe -------------------------------------------------------------- */

static inline enum gossip_state net_view(const struct net_node *node,
					 const struct net_node *of)
{
	return gossip_find(node->gossip, of->name)->state;
}

/* Whether all that are up believe that exactly those are alive. */
static inline bool net_agrees(void)
{
	for (size_t i = 0; i < net.n_nodes; i++)
		for (size_t k = 0; k < net.n_nodes; k++)
			if (net.nodes[i].gossip && i != k &&
			    (net_view(&net.nodes[i], &net.nodes[k]) == GOSSIP_ALIVE) !=
				    (net.nodes[k].gossip != NULL))
				return false;
	return true;
}

/* How long until they do; at most MS. */
static inline uint64_t net_settle(uint64_t ms)
{
	uint64_t start = sim.now;

	while (!net_agrees() && sim.now < start + ms)
		net_run(10);
	return sim.now - start;
}
