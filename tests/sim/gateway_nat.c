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

#include "test.h"

#include <inttypes.h>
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
	uint64_t arrives_ns; /* 0: a free place */
	struct endpoint from, to;
	uint8_t bytes[DATAGRAM_SIZE_MAX];
	size_t len;
};

static struct {
	uint64_t seed, random, now_ns;
	unsigned loss_percent;
	struct host hosts[HOSTS];
	struct router routers[2];
	struct flight flights[FLIGHTS];
	size_t n_flights;
	struct nat_options options;
	struct rendezvous *rendezvous;
	struct registration registration;
	struct punch punch;
} world;

#define CLAIM(condition)                                                                     \
	ck_assert_msg(condition, "SIM_SEED=%" PRIu64 ": NAT types %d and %d: %s",            \
		      world.seed, world.routers[0].type, world.routers[1].type, #condition)

static uint64_t dice(uint64_t n)
{
	world.random ^= world.random << 13;
	world.random ^= world.random >> 7;
	world.random ^= world.random << 17;
	return world.random % n;
}

static struct endpoint v4(uint8_t a, uint8_t c, uint8_t d)
{
	return (struct endpoint){ { [10] = 0xff, 0xff, a, 0, c, d }, PORT };
}

/* ---- routers ----------------------------------------------------------------------- */

static bool is_live(const struct mapping *mapping)
{
	return world.now_ns < mapping->until_ns;
}

/* The source that a datagram from INNER to REMOTE has outside. */
static struct endpoint router_out(struct router *router, const struct endpoint *inner,
				  const struct endpoint *remote)
{
	struct mapping *place = NULL;
	struct endpoint outer = router->outer;

	outer.port = (uint16_t)(1024 + dice(60000));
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
	*place = (struct mapping){ *inner, *remote, outer.port, world.now_ns + MAPPING_NS };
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
		.arrives_ns = world.now_ns + (is_lan ? 1 : 1 + dice(80)) * NAT_MS,
		.from = host->router && !is_lan
				? router_out(host->router, &host->at, &pair->remote)
				: host->at,
		.to = pair->remote,
		.len = len,
	};

	memcpy(flight.bytes, bytes, len);
	CLAIM(world.n_flights < FLIGHTS);
	if (dice(100) >= world.loss_percent)
		world.flights[world.n_flights++] = flight;
}

static struct datagram_sender sender_of(int host)
{
	return (struct datagram_sender){ on_send, &world.hosts[host] };
}

static void deliver(const struct flight *flight, int to)
{
	const struct endpoint_pair pair = { world.hosts[to].at, flight->from };
	struct datagram datagram;

	CLAIM(datagram_decode(&datagram, flight->bytes, flight->len));
	if (to == HUB)
		(void)rendezvous_take(world.rendezvous, &pair, &datagram, world.now_ns);
	else if (datagram.type == DATAGRAM_RELAYED)
		world.hosts[to].n_relayed++;
	else if (to == NODE)
		(void)registration_take(&world.registration, &pair, &datagram, world.now_ns);
	else
		(void)punch_take(&world.punch, &pair, &datagram);
}

static void step(void)
{
	world.now_ns += STEP_NS;
	registration_tick(&world.registration, world.now_ns);
	if (world.punch.id)
		punch_tick(&world.punch, world.now_ns);
	for (size_t i = world.n_flights; i > 0; i--) {
		struct flight flight;

		if (world.flights[i - 1].arrives_ns > world.now_ns)
			continue;
		flight = world.flights[i - 1];
		world.flights[i - 1] = world.flights[--world.n_flights];
		for (int to = 0; to < HOSTS; to++)
			if (reaches(&flight, &world.hosts[to]))
				deliver(&flight, to);
	}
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
	const uint8_t secret[RENDEZVOUS_SECRET_SIZE] = { (uint8_t)dice(256),
							 (uint8_t)dice(256) };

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
	world.seed = seed;
	world.random =
		(seed * 25 + (uint64_t)(caller_nat * 5 + node_nat)) * 0x9e3779b97f4a7c15u | 1;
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
		.id = 2 + dice(UINT32_MAX),
	};
	memcpy(world.punch.key, world.hosts[NODE].identity.key, IDENTITY_KEY_SIZE);
	while (punch_is_busy(&world.punch)) {
		step();
		if (world.punch.state == PUNCH_NO_HOLE)
			punch_relay(&world.punch, world.now_ns);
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

static uint64_t setting(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text ? strtoull(text, NULL, 10) : otherwise;
}

static uint64_t first_seed(void)
{
	return setting("SIM_SEED", 1);
}

static uint64_t last_seed(void)
{
	return setting("SIM_SEED", setting("SIM_SEEDS", 4));
}

#define SCENE(claim, n) TEST(claim, .times = (n), .timeout_s = 100, .after = world_end)

/* ---- claims ------------------------------------------------------------------------ */

SCENE(a_hole_opens_wherever_it_can_and_else_a_circuit, NAT_PAIRS)
{
	int caller_nat = _i / NAT_TYPES, node_nat = _i % NAT_TYPES;

	for (uint64_t seed = first_seed(); seed <= last_seed(); seed++) {
		world_begin(seed, caller_nat, node_nat);
		/* Longer than a mapping or a registration lasts without keep-alives. */
		pass(70 * NAT_S + dice(15000) * NAT_MS);
		CLAIM(world.registration.state == REGISTRATION_DONE);
		CLAIM(endpoint_is_same_ip(&world.registration.observed,
					  node_nat ? &world.routers[1].outer
						   : &world.hosts[NODE].at));
		if (has_hole(caller_nat, node_nat)) {
			CLAIM(call() == PUNCH_OPEN);
			CLAIM(rendezvous_sweep(world.rendezvous, world.now_ns).circuits == 0);
		} else {
			CLAIM(call() == PUNCH_RELAYED);
			CLAIM(circuit_works());
		}
	}
}

SCENE(a_fifth_of_all_datagrams_may_be_lost, 2)
{
	int type = _i ? SYMMETRIC : PORT_RESTRICTED;
	enum punch_state wanted = _i ? PUNCH_RELAYED : PUNCH_OPEN;

	for (uint64_t seed = first_seed(); seed <= last_seed(); seed++) {
		unsigned n_calls = 1;

		world_begin(seed, type, type);
		world.loss_percent = 20;
		pass(70 * NAT_S);
		for (; n_calls <= CALLS_MAX && call() != wanted; n_calls++)
			pass(10 * NAT_S);
		CLAIM(n_calls <= CALLS_MAX);
	}
}

SCENE(nodes_behind_one_router_meet_within_their_network, NAT_TYPES - 1)
{
	for (uint64_t seed = first_seed(); seed <= last_seed(); seed++) {
		world_begin(seed, _i + 1, _i + 1);
		host_place(CALLER, 1);
		pass(NAT_S);
		CLAIM(call() == PUNCH_LOCAL);
		CLAIM(endpoint_is_equal(&world.punch.pair.remote, &world.hosts[NODE].at));
		CLAIM(!registration_is_punched(&world.registration, &world.hosts[CALLER].at,
					       world.now_ns));
	}
}

SCENE(a_restart_of_router_or_rendezvous_costs_one_keep_alive, 2)
{
	for (uint64_t seed = first_seed(); seed <= last_seed(); seed++) {
		world_begin(seed, PORT_RESTRICTED, PORT_RESTRICTED);
		pass(2 * NAT_S);
		if (_i)
			hub_start();
		else
			memset(world.routers[1].mappings, 0,
			       sizeof world.routers[1].mappings);
		CLAIM(call() != PUNCH_OPEN);
		pass(NAT_KEEP_ALIVE_MS * NAT_MS);
		CLAIM(call() == PUNCH_OPEN);
	}
}

SCENE(a_rendezvous_that_is_cut_off_is_called_silent, 1)
{
	world_begin(1, PORT_RESTRICTED, PORT_RESTRICTED);
	pass(NAT_S);
	world.loss_percent = 100;
	CLAIM(call() == PUNCH_SILENT);
	pass(100 * NAT_S);
	CLAIM(world.registration.state == REGISTRATION_SILENT);
	world.loss_percent = 0;
	pass(NAT_KEEP_ALIVE_MS * NAT_MS + NAT_S);
	CLAIM(world.registration.state == REGISTRATION_DONE);
}
