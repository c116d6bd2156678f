/*
 * Gossip and the directory together, as the daemon ties them (cells/nucleus/peers.c): what
 *runs where goes round as rumours, and is repaired by comparing. Instances come and go on all
 *nodes, also while the mesh is in two halves; 5 s after it is whole again all directories are
 *equal.
 *
 *	SIM_SEEDS=N    how many runs (default 4)
 *	SIM_SEED=N     only this one
 *	SIM_NODES=N    (default: 3 to 18)
 */
#include "gossip_net.h"
#include "nucleus/directory/exchange.h"
#include "nucleus/gossip/gossip.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>

#define NODES_MAX 256
#define INSTANCES 40 /* of each node, at most */
#define STEP      10

/* What a daemon has beside its gossip. */
static struct world {
	struct directory *directory;
	uint64_t repair_due, compare_due, unrest_until, seen_version;
} worlds[NODES_MAX];

static struct cell_arena arena;

/* ---- the daemon --------------------------------------------------------------------- */

static struct exchange_out out_of(struct net_node *node)
{
	return (struct exchange_out){ net_send, node };
}

static void on_member(struct net_node *node, const struct gossip_member *member, bool is_new)
{
	const struct exchange_out out = out_of(node);
	struct world *world = &worlds[node->index];

	(void)is_new;
	cell_assert(directory_node_state(world->directory, member->name,
					 (enum nucleus_node_state)member->state,
					 sim.now) == 0);
	if (member->state != GOSSIP_ALIVE)
		return;
	if (draw(net.n_nodes) < EXCHANGE_TELL_MAX)
		exchange_compare(world->directory, member->name, &out);
	if (world->repair_due > sim.now + SECOND)
		world->repair_due = sim.now + SECOND;
	if (world->compare_due > sim.now + SECOND)
		world->compare_due = sim.now + SECOND;
	world->unrest_until = sim.now + EXCHANGE_INTERVAL_MS;
}

static uint64_t on_rumour(struct net_node *node, const uint8_t *bytes, size_t size)
{
	struct world *world = &worlds[node->index];
	bool is_behind;
	uint64_t key = exchange_hear(world->directory, bytes, size, &is_behind);

	if (is_behind && world->repair_due == UINT64_MAX)
		world->repair_due = sim.now + draw(20 * net.n_nodes);
	return key;
}

static void on_parcel(struct net_node *node, const struct net_node *from,
		      const uint8_t *bytes, size_t size)
{
	const struct exchange_out out = out_of(node);
	struct cell_error err = { 0 };

	claim(exchange_take(worlds[node->index].directory, from->name, bytes, size, &out,
			    &err) == 0,
	      "%s refuses a parcel of %s: %s", node->name, from->name, err.text);
}

static void tell_rumour(struct net_node *node)
{
	const struct exchange_out out = out_of(node);
	struct directory *directory = worlds[node->index].directory;
	uint8_t rumour[GOSSIP_RUMOUR_MAX];
	size_t size = exchange_rumour(directory, sim.now, rumour, sizeof rumour);

	if (!size)
		return;
	exchange_tell(directory, rumour, size, &out);
	cell_assert(gossip_rumour(node->gossip, exchange_key(directory), rumour, size) == 0);
	net_arm(node);
}

static void do_due(struct net_node *node)
{
	const struct exchange_out out = out_of(node);
	struct world *world = &worlds[node->index];
	const struct gossip_member *member;
	uint64_t interval = EXCHANGE_INTERVAL_MS;

	if (directory_version(world->directory) != world->seen_version) {
		world->seen_version = directory_version(world->directory);
		tell_rumour(node);
	}
	if (world->repair_due <= sim.now) {
		world->repair_due = exchange_repair(world->directory, &out) ? sim.now + SECOND
									    : UINT64_MAX;
	}
	if (world->compare_due <= sim.now) {
		interval /= sim.now < world->unrest_until ? 5 : 1;
		world->compare_due = sim.now + interval * 3 / 4 + draw(interval / 2);
		member = gossip_pick(node->gossip);
		if (member)
			exchange_compare(world->directory, member->name, &out);
	}
	(void)directory_tick(world->directory, sim.now, gossip_is_preserving(node->gossip));
}

/* ---- what happens ------------------------------------------------------------------- */

static void change_something(struct net_node *node)
{
	static const char *const cells[] = { "greeter", "bank", "shop", "log" };
	struct world *world = &worlds[node->index];
	uint64_t id = 1 + draw(INSTANCES);

	if (draw(3) == 0)
		directory_remove(world->directory, id);
	else
		cell_assert(directory_put(world->directory,
					  &(struct directory_instance){
						  .cell = cells[draw(4)],
						  .instance = id,
						  .health = NUCLEUS_HEALTH_PASSING,
						  .connections = (uint32_t)draw(100),
						  .reason = "" }) == 0);
}

static void begin(struct net_node *node)
{
	struct world *world = &worlds[node->index];

	directory_free(world->directory);
	*world = (struct world){
		.directory = directory_new(node->name, 1000 + sim.now, 1, sim.now),
		.repair_due = UINT64_MAX,
		.compare_due = sim.now + draw(EXCHANGE_INTERVAL_MS),
	};
	cell_assert(world->directory);
	for (size_t i = 0; i < net.n_nodes; i++)
		if (i != node->index)
			cell_assert(directory_node_state(world->directory, net.nodes[i].name,
							 NUCLEUS_NODE_STATE_SUSPECTED,
							 sim.now) == 0);
	directory_refill_begin(world->directory);
	for (int i = 0; i < INSTANCES / 2; i++)
		change_something(node);
	directory_refill_end(world->directory);
}

/* For MS; each second so many things change somewhere. */
static void live(uint64_t ms, unsigned changes)
{
	for (uint64_t until = sim.now + ms; sim.now < until;) {
		if (draw(SECOND) < changes * STEP)
			change_something(&net.nodes[draw(net.n_nodes)]);
		for (size_t i = 0; i < net.n_nodes; i++)
			do_due(&net.nodes[i]);
		net_run(STEP);
	}
}

/* ---- what must hold ----------------------------------------------------------------- */

/* Everything that NODE lists, in whatever order; with OF: only what runs there. */
static uint64_t sum_of(const struct net_node *node, const char *of)
{
	const struct nucleus_query query = { .cell = "", .node = of };
	struct cell_arena_mark mark = cell_arena_mark(&arena);
	struct nucleus_entry *entries;
	uint64_t sum = 0;
	size_t n;

	cell_assert(directory_find(worlds[node->index].directory, &query, &arena, &entries,
				   &n) == 0);
	for (size_t i = 0; i < n; i++) {
		const uint64_t entry[] = { hash_text(1, entries[i].cell),
					   hash_text(2, entries[i].node), entries[i].instance,
					   entries[i].health, entries[i].connections };

		sum += hash_bytes(3, entry, sizeof entry);
	}
	cell_arena_rewind(&arena, mark);
	return sum;
}

/* Who does not list exactly what runs on each node; NULL: nobody. */
static const struct net_node *who_is_wrong(void)
{
	uint64_t truth = 0;

	for (size_t i = 0; i < net.n_nodes; i++)
		truth += sum_of(&net.nodes[i], net.nodes[i].name);
	for (size_t i = 0; i < net.n_nodes; i++)
		if (sum_of(&net.nodes[i], "") != truth)
			return &net.nodes[i];
	return NULL;
}

static uint64_t become_equal(uint64_t ms)
{
	uint64_t start = sim.now;

	while (who_is_wrong() && sim.now < start + ms)
		live(5 * STEP, 0);
	claim(!who_is_wrong(), "%s of %zu is wrong after %" PRIu64 " ms",
	      who_is_wrong()->name, net.n_nodes, sim.now - start);
	return sim.now - start;
}

/* What all have sent about it, in KiB for each node. */
static uint64_t sent_kib(void)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < net.n_nodes; i++)
		bytes += net.nodes[i].other_bytes;
	return net.n_nodes ? bytes / net.n_nodes / 1024 : 0;
}

static void halves_become_whole(uint64_t seed, size_t n)
{
	size_t first = 1 + seed % (n - 1);
	uint64_t ms[3], kib[3]; /* of the start, changes, and the cut */

	net_open(seed, n);
	sim.weather.loss_percent = seed % 2 ? 2 : 0;
	net.on_member = on_member;
	net.on_rumour = on_rumour;
	net.on_parcel = on_parcel;
	for (size_t i = 0; i < n; i++)
		begin(&net.nodes[i]);
	live(3 * SECOND, 0);
	(void)become_equal(5 * SECOND);
	kib[0] = sent_kib();

	live(5 * SECOND, 50);
	/* Who missed the last word finds out when he compares. */
	ms[1] = become_equal(sim.weather.loss_percent > 0 ? 10 * SECOND : 2 * SECOND);

	for (size_t i = 0; i < first; i++)
		sim_set_side(i, 1);
	live(30 * SECOND, 10);
	for (size_t i = 0; i < first; i++)
		sim_set_side(i, 0);
	kib[1] = sent_kib();
	ms[2] = become_equal(5 * SECOND);
	kib[2] = sent_kib() - kib[1];
	if (getenv("SIM_NODES"))
		printf("%zu nodes, seed %" PRIu64 ": equal %" PRIu64
		       " ms after changes; %" PRIu64
		       " ms after %zu were cut off for 30 s; each sent %" PRIu64
		       " KiB at the start, %" PRIu64 " then\n",
		       n, seed, ms[1], ms[2], first, kib[0], kib[2]);
	net_close();
	for (size_t i = 0; i < n; i++) {
		directory_free(worlds[i].directory);
		worlds[i].directory = NULL;
	}
}

int main(void)
{
	uint64_t first = sim_setting("SIM_SEED", 0);
	uint64_t n_seeds = sim_setting("SIM_SEEDS", getenv("SIM_SEED") ? 1 : 4);

	cell_arena_init(&arena, 0);
	for (uint64_t seed = first; seed < first + n_seeds; seed++)
		halves_become_whole(seed, sim_setting("SIM_NODES", 3 + seed % 4 * 5));
	cell_arena_deinit(&arena);
	return 0;
}
