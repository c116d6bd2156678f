/*
 * NAT traversal between two nodes, for every pair of the NAT types of RFC 3489, with the real
 * logic on a virtual network that delays and loses datagrams. Routers forget idle mappings,
 * and routers and the rendezvous restart.
 *
 *	SIM_SEEDS=N    how many runs of each scene (default 4)
 *	SIM_SEED=N     only this one
 */
#include "gateway/nat/punch.h"
#include "gateway/nat/registration.h"
#include "gateway/nat/rendezvous.h"

#include "sim.h"
#include "test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PORT       7411
#define FLIGHTS    256
#define MAPPINGS   64
#define MAPPING_NS (20 * NAT_S)
#define STEP_NS    (5 * NAT_MS)
#define CALLS_MAX  5 /* with loss, a caller may have to try again */

enum nat_type { NO_NAT, FULL_CONE, RESTRICTED, PORT_RESTRICTED, SYMMETRIC, NAT_TYPES };
#define NAT_PAIRS (NAT_TYPES * NAT_TYPES)
enum { HUB, CALLER, NODE, HOSTS };

/* An inner endpoint has sent to REMOTE. */
struct mapping {
	struct endpoint inner, remote;
	uint16_t port;
	uint64_t until_ns;
};

struct router {
	enum nat_type type;
	struct endpoint outer;
	struct mapping mappings[MAPPINGS];
};

struct host {
	struct identity identity;
	struct endpoint at;
	struct router *router; /* NULL: it is on the internet */
	size_t n_relayed;      /* packets that came on a circuit */
};

struct flight {
	struct endpoint from, to;
	uint8_t bytes[DATAGRAM_SIZE_MAX];
	size_t len;
};

static struct {
	struct host hosts[HOSTS];
	struct router routers[2];
	struct nat_options options;
	struct rendezvous *rendezvous;
	struct registration registration;
	struct punch punch;
} world;

static struct endpoint v4(uint8_t a, uint8_t c, uint8_t d)
{
	return (struct endpoint){ { [10] = 0xff, 0xff, a, 0, c, d }, PORT };
}

/* ---- routers ----------------------------------------------------------------------- */

static bool is_live(const struct mapping *mapping)
{
	return sim.now < mapping->until_ns;
}

/* The source that a datagram from INNER to REMOTE has outside. */
static struct endpoint router_out(struct router *router, const struct endpoint *inner,
				  const struct endpoint *remote)
{
	struct mapping *place = NULL;
	struct endpoint outer = router->outer;

	outer.port = (uint16_t)(1024 + draw(60000));
	for (struct mapping *at = router->mappings; at < router->mappings + MAPPINGS; at++) {
		bool is_ours = is_live(at) && endpoint_is_equal(&at->inner, inner);
		bool is_same = is_ours && endpoint_is_equal(&at->remote, remote);

		if (is_same || (is_ours && router->type != SYMMETRIC))
			outer.port = at->port;
		if (is_same || (!place && !is_live(at)))
			place = at;
	}
	if (!place)
		abort();
	*place = (struct mapping){ *inner, *remote, outer.port, sim.now + MAPPING_NS };
	return outer;
}

static bool router_admits(const struct router *router, const struct mapping *mapping,
			  const struct endpoint *from)
{
	if (router->type == RESTRICTED)
		return endpoint_is_same_ip(&mapping->remote, from);
	return router->type == FULL_CONE || endpoint_is_equal(&mapping->remote, from);
}

/* Whether FLIGHT gets through to HOST. No router has a hairpin. */
static bool reaches(const struct flight *flight, const struct host *host)
{
	const struct router *router = host->router;

	if (endpoint_is_equal(&flight->to, &host->at))
		return !router || flight->from.ip[12] == host->at.ip[12];
	if (!router || !endpoint_is_same_ip(&flight->to, &router->outer) ||
	    endpoint_is_same_ip(&flight->from, &router->outer))
		return false;
	for (const struct mapping *at = router->mappings; at < router->mappings + MAPPINGS;
	     at++)
		if (is_live(at) && at->port == flight->to.port &&
		    endpoint_is_equal(&at->inner, &host->at) &&
		    router_admits(router, at, &flight->from))
			return true;
	return false;
}

/* ---- the network ------------------------------------------------------------------- */

static void on_send(void *userdata, const struct endpoint_pair *pair, const uint8_t *bytes,
		    size_t len)
{
	struct host *host = userdata;
	bool is_lan = memcmp(pair->remote.ip, host->at.ip, 15) == 0;
	struct flight flight = {
		.from = host->router && !is_lan
				? router_out(host->router, &host->at, &pair->remote)
				: host->at,
		.to = pair->remote,
		.len = len,
	};

	memcpy(flight.bytes, bytes, len);
	claim(sim.n_events < FLIGHTS);
	sim.weather.delay = is_lan ? 0 : 80 * NAT_MS;
	sim_send(0, 0, &flight, sizeof flight); /* the routers decide whom it reaches */
}

static struct datagram_sender sender_of(int host)
{
	return (struct datagram_sender){ on_send, &world.hosts[host] };
}

static void deliver(const struct flight *flight, int to)
{
	const struct endpoint_pair pair = { world.hosts[to].at, flight->from };
	struct datagram datagram;

	claim(datagram_decode(&datagram, flight->bytes, flight->len));
	if (to == HUB)
		(void)rendezvous_take(world.rendezvous, &pair, &datagram, sim.now);
	else if (datagram.type == DATAGRAM_RELAYED)
		world.hosts[to].n_relayed++;
	else if (to == NODE)
		(void)registration_take(&world.registration, &pair, &datagram, sim.now);
	else
		(void)punch_take(&world.punch, &pair, &datagram);
}

static void step(void)
{
	sim.now += STEP_NS;
	registration_tick(&world.registration, sim.now);
	if (world.punch.id)
		punch_tick(&world.punch, sim.now);
	for (struct sim_event event; sim_next(sim.now, &event); free(event.data))
		for (int to = 0; to < HOSTS; to++)
			if (reaches(event.data, &world.hosts[to]))
				deliver(event.data, to);
}

static void pass(uint64_t time_ns)
{
	for (uint64_t i = 0; i < time_ns / STEP_NS; i++)
		step();
}

/* ---- the scene --------------------------------------------------------------------- */

static bool everybody(void *userdata, const uint8_t key[IDENTITY_KEY_SIZE])
{
	(void)userdata, (void)key;
	return true;
}

static void hub_start(void)
{
	const uint8_t secret[RENDEZVOUS_SECRET_SIZE] = { (uint8_t)draw(256),
							 (uint8_t)draw(256) };

	rendezvous_free(world.rendezvous);
	world.rendezvous =
		rendezvous_new(&world.hosts[HUB].identity, &world.options, secret,
			       (struct membership){ .has = everybody }, sender_of(HUB));
}

static void host_place(int i, uint8_t router)
{
	struct host *host = &world.hosts[i];

	host->router = world.routers[router].type ? &world.routers[router] : NULL;
	host->at = host->router ? v4(10, router, (uint8_t)i) : v4(198, (uint8_t)i, 1);
}

static void world_end(void)
{
	rendezvous_free(world.rendezvous);
	memset(&world, 0, sizeof world);
}

static void world_begin(uint64_t seed, int caller_nat, int node_nat)
{
	world_end();
	sim_begin(seed);
	draw_state =
		seed * (uint64_t)NAT_PAIRS + (uint64_t)(caller_nat * NAT_TYPES + node_nat);
	sim.weather.latency = NAT_MS;
	(void)snprintf(sim.scene, sizeof sim.scene, "NAT types %d and %d", caller_nat,
		       node_nat);
	world.options = nat_options_effective(&(struct nat_options){ .relay = NAT_MEMBERS });
	for (int i = 0; i < HOSTS; i++)
		identity_from_seed(&world.hosts[i].identity,
				   (const uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)i });
	world.routers[0] =
		(struct router){ (enum nat_type)caller_nat, .outer = v4(203, 0, 1) };
	world.routers[1] = (struct router){ (enum nat_type)node_nat, .outer = v4(203, 1, 1) };
	world.hosts[HUB].at = v4(198, 0, 1);
	host_place(CALLER, 0);
	host_place(NODE, 1);
	hub_start();
	world.registration = (struct registration){
		.identity = &world.hosts[NODE].identity,
		.sender = sender_of(NODE),
		.rendezvous = world.hosts[HUB].at,
		.id = 1,
		.keep_alive_ns = NAT_KEEP_ALIVE_MS * NAT_MS,
		.locals = { 1, { world.hosts[NODE].at } },
	};
	memcpy(world.registration.key, world.hosts[HUB].identity.key, IDENTITY_KEY_SIZE);
}

/* As traversal.c does it with one rendezvous. */
static enum punch_state call(void)
{
	world.punch = (struct punch){
		.identity = &world.hosts[CALLER].identity,
		.sender = sender_of(CALLER),
		.rendezvous = world.hosts[HUB].at,
		.id = 2 + draw(UINT32_MAX),
	};
	memcpy(world.punch.key, world.hosts[NODE].identity.key, IDENTITY_KEY_SIZE);
	while (punch_is_busy(&world.punch)) {
		step();
		if (world.punch.state == PUNCH_NO_HOLE)
			punch_relay(&world.punch, sim.now);
	}
	return world.punch.state;
}

/* Whether a packet passes the circuit of the last call, each way. */
static bool circuit_works(void)
{
	const struct endpoint_pair hub = { .remote = world.hosts[HUB].at };
	uint8_t packet[DATAGRAM_HEADER_SIZE + 1] = { 0 };

	world.hosts[CALLER].n_relayed = world.hosts[NODE].n_relayed = 0;
	datagram_wrap(packet, world.punch.id);
	on_send(&world.hosts[CALLER], &hub, packet, sizeof packet);
	on_send(&world.hosts[NODE], &hub, packet, sizeof packet);
	pass(NAT_S);
	return world.hosts[CALLER].n_relayed == 1 && world.hosts[NODE].n_relayed == 1;
}

/* A random port cannot pass a filter by port. */
static bool has_hole(int a, int b)
{
	return a < PORT_RESTRICTED || b < PORT_RESTRICTED ||
	       (a != SYMMETRIC && b != SYMMETRIC);
}

#define SCENE(claim, n) TEST(claim, .times = (n), .timeout_s = 100, .after = world_end)

/* ---- claims ------------------------------------------------------------------------ */

SCENE(a_hole_opens_wherever_it_can_and_else_a_circuit, NAT_PAIRS)
{
	int caller_nat = _i / NAT_TYPES, node_nat = _i % NAT_TYPES;

	sim_each_seed(seed, 4)
	{
		world_begin(seed, caller_nat, node_nat);
		/* Longer than a mapping or a registration lasts without keep-alives. */
		pass(70 * NAT_S + draw(15000) * NAT_MS);
		claim(world.registration.state == REGISTRATION_DONE);
		claim(endpoint_is_same_ip(&world.registration.observed,
					  node_nat ? &world.routers[1].outer
						   : &world.hosts[NODE].at));
		if (has_hole(caller_nat, node_nat)) {
			claim(call() == PUNCH_OPEN);
			claim(rendezvous_sweep(world.rendezvous, sim.now).circuits == 0);
		} else {
			claim(call() == PUNCH_RELAYED);
			claim(circuit_works());
		}
	}
}

SCENE(a_fifth_of_all_datagrams_may_be_lost, 2)
{
	int type = _i ? SYMMETRIC : PORT_RESTRICTED;
	enum punch_state wanted = _i ? PUNCH_RELAYED : PUNCH_OPEN;

	sim_each_seed(seed, 4)
	{
		unsigned n_calls = 1;

		world_begin(seed, type, type);
		sim.weather.loss_percent = 20;
		pass(70 * NAT_S);
		for (; n_calls <= CALLS_MAX && call() != wanted; n_calls++)
			pass(10 * NAT_S);
		claim(n_calls <= CALLS_MAX);
	}
}

SCENE(nodes_behind_one_router_meet_within_their_network, NAT_TYPES - 1)
{
	sim_each_seed(seed, 4)
	{
		world_begin(seed, _i + 1, _i + 1);
		host_place(CALLER, 1);
		pass(NAT_S);
		claim(call() == PUNCH_LOCAL);
		claim(endpoint_is_equal(&world.punch.pair.remote, &world.hosts[NODE].at));
		claim(!registration_is_punched(&world.registration, &world.hosts[CALLER].at,
					       sim.now));
	}
}

SCENE(a_restart_of_router_or_rendezvous_costs_one_keep_alive, 2)
{
	sim_each_seed(seed, 4)
	{
		world_begin(seed, PORT_RESTRICTED, PORT_RESTRICTED);
		pass(2 * NAT_S);
		if (_i)
			hub_start();
		else
			memset(world.routers[1].mappings, 0,
			       sizeof world.routers[1].mappings);
		claim(call() != PUNCH_OPEN);
		pass(NAT_KEEP_ALIVE_MS * NAT_MS);
		claim(call() == PUNCH_OPEN);
	}
}

SCENE(a_rendezvous_that_is_cut_off_is_called_silent, 1)
{
	world_begin(1, PORT_RESTRICTED, PORT_RESTRICTED);
	pass(NAT_S);
	sim.weather.loss_percent = 100;
	claim(call() == PUNCH_SILENT);
	pass(100 * NAT_S);
	claim(world.registration.state == REGISTRATION_SILENT);
	sim.weather.loss_percent = 0;
	pass(NAT_KEEP_ALIVE_MS * NAT_MS + NAT_S);
	claim(world.registration.state == REGISTRATION_DONE);
}
