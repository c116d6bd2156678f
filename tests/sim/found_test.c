/*
 * Meshes of 1 to 7 nodes found a consensus cluster, under crashes, partitions and a network
 * that loses, repeats and delays calls. There must never be two clusters. Once the faults
 * end, there must be one, with every node that wants to be in it.
 *
 * SIM_SEEDS=100000 runs so many seeds; SIM_SEED=7 replays one.
 */
#include "consensus/member/found.h"
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#define NODES_MAX   7
#define TICK_MS     10
#define ANSWER_MS   1000
#define FAULTS_MS   10000
#define PROGRESS_MS 30000

struct node {
	struct found found;
	struct found_record disk;
	bool is_up;
	bool is_wanted;
	uint64_t wake_ms;
	uint64_t round; /* whose answers it waits for; 0 = none */
	size_t n_awaited;
};

struct call {
	uint64_t round;
	struct node *caller, *callee;
	struct found_step step; /* FOUND_JOINED stands for an invitation */
	bool is_answer;
	struct found_record answer;
};

static const char *const names[NODES_MAX] = { "a", "b", "c", "d", "e", "f", "g" };
static struct node nodes[NODES_MAX];
static size_t n_nodes;
static uint64_t n_rounds, crash_percent;

static void start(struct node *node)
{
	found_deinit(&node->found);
	found_init(&node->found, &node->disk, names[node - nodes], node->is_wanted,
		   draw(UINT32_MAX));
	node->is_up = true;
	node->wake_ms = node->round = 0;
}

static void check_one_cluster(const struct found_record *record)
{
	for (size_t i = 0; i < n_nodes; i++)
		if (record->state == FOUND_MEMBER && nodes[i].disk.state == FOUND_MEMBER)
			claim(!memcmp(record->cluster, nodes[i].disk.cluster, 16),
			      "one cluster, never two");
}

/* False if the node crashed, before or after the write. */
static bool save(struct node *node)
{
	if (!node->found.must_write)
		return true;
	node->is_up = draw(100) >= crash_percent;
	if (node->is_up || draw(2)) {
		check_one_cluster(&node->found.record);
		node->disk = node->found.record;
	}
	node->found.must_write = false;
	return node->is_up;
}

static void post(const struct call *call)
{
	sim_send((unsigned)(call->caller - nodes), (unsigned)(call->callee - nodes), call,
		 sizeof *call);
}

/* As members.c does, it learns the mesh only right before a round, and that can fail. */
static void act(struct node *node)
{
	struct found_step step = found_next(&node->found);

	node->round = 0;
	node->wake_ms = UINT64_MAX;
	if (!save(node) || step.order == FOUND_JOINED || step.wait_ms == UINT64_MAX)
		return;
	node->wake_ms = sim.now + (step.order == FOUND_WAIT ? step.wait_ms : ANSWER_MS);
	if (step.order == FOUND_WAIT || draw_percent(sim.weather.loss_percent))
		return;
	claim(found_set_nodes(&node->found, names, n_nodes) == 0, "the test has memory");
	node->round = ++n_rounds;
	node->n_awaited = n_nodes - 1;
	for (struct node *other = nodes; other < nodes + n_nodes; other++)
		if (other != node)
			post(&(struct call){ .round = node->round,
					     .caller = node,
					     .callee = other,
					     .step = step });
}

static void invite(struct node *member, struct node *seeker)
{
	struct call call = { .caller = member, .callee = seeker, .step.order = FOUND_JOINED };

	memcpy(call.step.cluster, member->disk.cluster, 16);
	post(&call);
}

static void serve(struct call *call)
{
	const struct consensus_founding founding = { 16, call->step.cluster, "" };
	struct node *node = call->callee;

	if (draw_percent(sim.weather.loss_percent))
		post(call);
	if (call->step.order == FOUND_PROMISE)
		found_serve_promise(&node->found, call->caller->found.name, &founding);
	else if (call->step.order == FOUND_RELEASE)
		found_serve_release(&node->found, &founding);
	else if (call->step.order == FOUND_JOINED)
		claim(!found_serve_invite(&node->found, call->step.cluster, NULL),
		      "invitations are taken");
	else if (node->disk.state == FOUND_MEMBER && call->caller->is_wanted)
		invite(node, call->caller);
	if (!save(node))
		return;
	if (call->step.order != FOUND_ASK && !node->round)
		node->wake_ms = sim.now;
	call->is_answer = true;
	call->answer = node->found.record;
	post(call);
}

static void hear(const struct call *call)
{
	const struct found callee = { .record = call->answer };
	struct node *node = call->caller;
	struct consensus_standing standing;

	if (!node->is_up || !node->round || node->round != call->round)
		return;
	found_standing(&callee, &standing);
	found_hear(&node->found, call->callee->found.name, &standing);
	if (--node->n_awaited == 0)
		node->wake_ms = sim.now;
}

static void tick(void)
{
	sim.now += TICK_MS;
	for (struct sim_event event; sim_next(sim.now, &event); free(event.data)) {
		struct call *call = event.data;

		if (call->is_answer)
			hear(call);
		else if (call->callee->is_up)
			serve(call);
	}
	for (struct node *node = nodes; node < nodes + n_nodes; node++)
		if (node->is_up && node->wake_ms <= sim.now)
			act(node);
}

static bool have_all_joined(void)
{
	for (size_t i = 0; i < n_nodes; i++)
		if (nodes[i].is_wanted && nodes[i].disk.state != FOUND_MEMBER)
			return false;
	return true;
}

static void make_mesh(void)
{
	n_nodes = 1 + sim.seed % NODES_MAX;
	for (size_t i = 0; i < n_nodes; i++) {
		found_deinit(&nodes[i].found);
		nodes[i] = (struct node){ .disk = { .member = i + 1,
						    .tried = { (uint8_t)(i + 1) } },
					  .is_wanted = draw(3) };
	}
	nodes[draw(n_nodes)].is_wanted = true;
	for (size_t i = 0; i < n_nodes; i++)
		if (draw(4))
			start(&nodes[i]);
}

static void run_seed(uint64_t seed)
{
	sim_begin(seed);
	make_mesh();
	sim.weather = (struct sim_weather){ .latency = 1, .straggle = 5000 };
	sim.weather.loss_percent = sim.weather.straggle_percent = (double)draw(50);
	crash_percent = draw(40);
	sim.weather.delay = draw(300);
	for (uint64_t until_ms = draw(FAULTS_MS); sim.now < until_ms; tick()) {
		struct node *node = &nodes[draw(n_nodes)];

		if (!draw(node->is_up ? 200 : 10))
			start(node);
		if (!draw(100))
			sim_set_side((size_t)(node - nodes),
				     !sim_side((size_t)(node - nodes)));
	}
	sim.weather.loss_percent = sim.weather.straggle_percent = 0;
	crash_percent = 0;
	for (struct node *node = nodes; node < nodes + n_nodes; node++) {
		sim_set_side((size_t)(node - nodes), 0);
		if (!node->is_up)
			start(node);
	}
	for (uint64_t until_ms = sim.now + PROGRESS_MS; !have_all_joined(); tick())
		claim(sim.now < until_ms, "all join once the faults end");
}

int main(void)
{
	sim_each_seed(seed, 5000) run_seed(seed);
	return 0;
}
