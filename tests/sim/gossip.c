/*
 * What gossip promises, with nodes that are killed, stopped, cut off and lied about.
 *
 *	SIM_SEEDS=N    how many runs of the random story (default 3)
 *	SIM_SEED=N     only this one, and the others with this seed
 *	SIM_NODES=N    nodes of the larger meshes (default 100)
 *
 * A claim that does not hold is printed with the time and the seed that replays it. Figures
 *of load and speed are in gossip_load.c.
 */
#include "gossip_net.h"
#include "nucleus/gossip/gossip.h"

static size_t n_large = 100;

/* Changes that somebody believes: by kind, and for one node that a story is about. */
static unsigned n_changes[4];
static const struct net_node *watched;
static unsigned n_watched[4];

static void count(struct net_node *node, const struct gossip_member *member, bool is_new)
{
	(void)node;
	(void)is_new;
	n_changes[member->state]++;
	if (watched && net_index(member->name) == watched->index)
		n_watched[member->state]++;
}

static void forget_changes(void)
{
	memset(n_changes, 0, sizeof n_changes);
	memset(n_watched, 0, sizeof n_watched);
}

static void open_settled(uint64_t seed, size_t n)
{
	net_open(seed, n);
	net.on_member = count;
	net_settle(10 * SECOND);
	claim(net_agrees(), "%zu nodes do not find each other", n);
	net_run(10 * SECOND);
	forget_changes();
}

/* ---- stories ------------------------------------------------------------------------ */

/* Nobody suspects anybody as long as nothing happens. */
static void quiet_mesh_is_quiet(uint64_t seed, size_t n)
{
	open_settled(seed, n);
	net_run(60 * SECOND);
	claim(!n_changes[GOSSIP_SUSPECTED] && !n_changes[GOSSIP_DEAD], "%u suspicions",
	      n_changes[GOSSIP_SUSPECTED]);
	net_close();
}

static void cut(size_t first, unsigned side)
{
	for (size_t i = 0; i < first; i++)
		sim_set_side(i, side);
}

/* What the gateways find out some time after a cut: links between the sides are silent. */
static void lose_links(void)
{
	for (size_t i = 0; i < net.n_nodes; i++) {
		for (size_t k = 0; k < net.n_nodes; k++)
			if (sim_side(i) != sim_side(k))
				gossip_reachable(net.nodes[i].gossip, net.nodes[k].name,
						 false, sim.now);
		net_arm(&net.nodes[i]);
	}
}

/*
 * The first FIRST nodes are cut off for 30 s. Each side keeps what it has all the while, and
 * 5 s after it is whole again all agree, and nobody changes his mind again.
 */
static void partition_heals(uint64_t seed, size_t n, size_t first)
{
	unsigned n_across = (unsigned)(2 * first * (n - first));
	uint64_t ms;

	open_settled(seed, n);
	cut(first, 1);
	net_run(3 * SECOND);
	lose_links();
	net_run(27 * SECOND);
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < n; k++)
			claim(i == k || (net_view(&net.nodes[i], &net.nodes[k]) ==
					 GOSSIP_ALIVE) == (sim_side(i) == sim_side(k)),
			      "node%zu has a wrong view of node%zu", i, k);
	claim(n_changes[GOSSIP_SUSPECTED] == n_across && !n_changes[GOSSIP_ALIVE],
	      "%u suspicions, %u returns", n_changes[GOSSIP_SUSPECTED],
	      n_changes[GOSSIP_ALIVE]);

	forget_changes();
	cut(first, 0);
	ms = net_settle(5 * SECOND);
	claim(net_agrees(), "%zu and %zu nodes do not agree after 5 s", first, n - first);
	net_run(30 * SECOND);
	claim(!n_changes[GOSSIP_SUSPECTED] && !n_changes[GOSSIP_DEAD] &&
		      n_changes[GOSSIP_ALIVE] == n_across,
	      "flapping after %" PRIu64 " ms: %u alive, %u suspected, %u dead", ms,
	      n_changes[GOSSIP_ALIVE], n_changes[GOSSIP_SUSPECTED], n_changes[GOSSIP_DEAD]);
	net_close();
}

/* A node stopped for 2 s is evicted by nobody, and itself blames nobody. */
static void stopped_node_stays(uint64_t seed, size_t n)
{
	open_settled(seed, n);
	watched = &net.nodes[n / 2];
	for (int i = 0; i < 5; i++) {
		net_stop(&net.nodes[n / 2], 2 * SECOND);
		net_run(2 * SECOND + 3 * SECOND);
		claim(net_agrees(), "not all is well 3 s later");
	}
	claim(!n_changes[GOSSIP_DEAD], "%u times dead", n_changes[GOSSIP_DEAD]);
	claim(n_changes[GOSSIP_SUSPECTED] == n_watched[GOSSIP_SUSPECTED],
	      "others than it were suspected");
	watched = NULL;
	net_close();
}

/* The gateways tell that its links have ended: 2 s later nobody counts on it. */
static void killed_node_is_seen(uint64_t seed, size_t n)
{
	uint64_t ms;

	open_settled(seed, n);
	net.has_links = true;
	net_kill(&net.nodes[0]);
	ms = net_settle(2 * SECOND);
	claim(net_agrees(), "somebody counts on it after %" PRIu64 " ms", ms);
	net_run(60 * SECOND);
	for (size_t i = 1; i < n; i++)
		claim(net_view(&net.nodes[i], &net.nodes[0]) == GOSSIP_DEAD,
		      "node%zu does not take it for dead", i);
	claim(n_changes[GOSSIP_SUSPECTED] == n - 1, "others than it were suspected");

	/* Its new self replaces the old one. */
	forget_changes();
	net_start(&net.nodes[0]);
	net_settle(2 * SECOND);
	claim(net_agrees(), "it is not back after 2 s");
	net_close();
}

/* Started again before anybody noticed: not suspected, and known to be new. */
static unsigned n_new;

static void count_new(struct net_node *node, const struct gossip_member *member, bool is_new)
{
	count(node, member, is_new);
	n_new += is_new;
}

static void restart_is_seen(uint64_t seed, size_t n)
{
	open_settled(seed, n);
	net.on_member = count_new;
	n_new = 0;
	net_kill(&net.nodes[0]);
	net_run(50);
	net_start(&net.nodes[0]);
	net_run(3 * SECOND);
	claim(n_new == n - 1 && net_agrees(), "%u nodes know that it is a new one", n_new);
	net_close();
}

static void goodbye_is_believed(uint64_t seed, size_t n)
{
	open_settled(seed, n);
	gossip_leave(net.nodes[0].gossip, sim.now);
	net_arm(&net.nodes[0]);
	net_run(SECOND);
	for (size_t i = 1; i < n; i++)
		claim(net_view(&net.nodes[i], &net.nodes[0]) == GOSSIP_LEFT,
		      "node%zu does not know that it left", i);
	claim(!n_changes[GOSSIP_SUSPECTED], "it was suspected");
	net_kill(&net.nodes[0]);
	net_run(10 * SECOND);
	net_start(&net.nodes[0]);
	net_settle(2 * SECOND);
	claim(net_agrees(), "it is not back after 2 s");
	net_close();
}

/* Who loses most of the others keeps them, and gives them up an hour later. */
static void vanished_mesh_is_kept(uint64_t seed, size_t n, size_t n_left)
{
	open_settled(seed, n);
	for (size_t i = n_left; i < n; i++)
		net_kill(&net.nodes[i]);
	net_run(10 * 60 * SECOND);
	claim(!n_changes[GOSSIP_DEAD], "%u were given up", n_changes[GOSSIP_DEAD]);
	for (size_t i = 0; i < n_left; i++)
		claim(gossip_is_preserving(net.nodes[i].gossip), "node%zu does not say so",
		      i);
	net_run(55 * 60 * SECOND);
	claim(n_changes[GOSSIP_DEAD] == n_left * (n - n_left), "%u are kept forever",
	      (unsigned)(n_left * (n - n_left)) - n_changes[GOSSIP_DEAD]);
	net_close();
}

/* ---- rumours ------------------------------------------------------------------------ */

/* A bit for each rumour that a node has heard. */
#define RUMOURS 64
static uint64_t heard[1000];

static uint64_t hear(struct net_node *node, const uint8_t *bytes, size_t size)
{
	claim(size >= 2 && bytes[size - 1] == 0xee, "a rumour of %zu bytes is damaged", size);
	if (heard[node->index] & UINT64_C(1) << bytes[0])
		return 0;
	heard[node->index] |= UINT64_C(1) << bytes[0];
	return 1 + bytes[0];
}

/* Of all sizes, from anybody, with 5 % loss: within 3 s everybody has heard them. */
static void rumours_reach_all(uint64_t seed, size_t n)
{
	static uint8_t bytes[GOSSIP_RUMOUR_MAX];

	open_settled(seed, n);
	memset(heard, 0, sizeof heard);
	net.on_rumour = hear;
	sim.weather.loss_percent = 5;
	for (unsigned i = 0; i < RUMOURS; i++) {
		struct net_node *node = &net.nodes[draw(n)];
		size_t size = i % 16 ? 2 + draw(200) : GOSSIP_RUMOUR_MAX;

		bytes[0] = (uint8_t)i;
		bytes[size - 1] = 0xee;
		hear(node, bytes, size);
		claim(gossip_rumour(node->gossip, 1 + i, bytes, size) == 0, "it is refused");
		bytes[size - 1] = 0;
		net_arm(node);
	}
	net_run(3 * SECOND);
	for (size_t i = 0; i < n; i++)
		claim(heard[i] == UINT64_MAX, "of %zu nodes, node%zu has not heard %" PRIx64,
		      n, i, ~heard[i]);
	net_close();
}

/* ---- anything ----------------------------------------------------------------------- */

static void do_something(void)
{
	struct net_node *node = &net.nodes[draw(net.n_nodes)];

	switch (draw(8)) {
	case 0:
	case 1:
		if (node->gossip)
			net_kill(node);
		break;
	case 2:
	case 3:
	case 4:
		if (!node->gossip)
			net_start(node);
		break;
	case 5: net_stop(node, draw(20 * SECOND)); break;
	case 6: cut(draw(net.n_nodes), 1 + (unsigned)draw(3)); break;
	case 7: cut(net.n_nodes, 0); break;
	}
}

/*
 * Nodes come and go, the network breaks and heals, a twentieth of all parcels is lost. When
 * it is over all know who is there, soon.
 */
static void anything_ends_well(uint64_t seed, size_t n)
{
	uint64_t ms;

	net_open(seed, n);
	net.on_member = count;
	sim.weather.loss_percent = 5;
	sim.weather.delay = 100;
	net.has_links = seed % 2;
	for (int i = 0; i < 60; i++) {
		do_something();
		net_run(draw(5 * SECOND));
	}
	cut(n, 0);
	sim.weather.loss_percent = 0;
	net_run(20 * SECOND); /* those stopped go on */
	ms = net_settle(60 * SECOND);
	claim(net_agrees(), "they do not agree after %" PRIu64 " ms", ms);
	net_run(10 * SECOND);
	forget_changes();
	net_run(60 * SECOND);
	claim(!n_changes[GOSSIP_ALIVE] && !n_changes[GOSSIP_SUSPECTED],
	      "they change their minds without a reason");
	net_close();
}

/* ---- all ---------------------------------------------------------------------------- */

static void small_stories(uint64_t seed, size_t n)
{
	quiet_mesh_is_quiet(seed, n);
	stopped_node_stays(seed, n);
	killed_node_is_seen(seed, n);
	restart_is_seen(seed, n);
	goodbye_is_believed(seed, n);
	rumours_reach_all(seed, n);
}

int main(void)
{
	uint64_t seed = sim_setting("SIM_SEED", 0), n_seeds = sim_setting("SIM_SEEDS", 3);

	n_large = sim_setting("SIM_NODES", n_large);
	small_stories(seed, 2);
	small_stories(seed, 3);
	small_stories(seed, 10);
	small_stories(seed, n_large);
	partition_heals(seed, 3, 1);
	partition_heals(seed, 10, 5);
	partition_heals(seed, n_large, n_large / 3);
	vanished_mesh_is_kept(seed, 3, 1);
	vanished_mesh_is_kept(seed, 10, 4);
	for (uint64_t i = 0; i < n_seeds; i++) {
		anything_ends_well(getenv("SIM_SEED") ? seed : i, 4 + i % 3 * 10);
		if (getenv("SIM_SEED"))
			break;
	}
	return 0;
}
