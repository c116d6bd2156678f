/*
 * A simulated mesh for the autoscaler's pure files: nodes that start and retire instances, a
 * load that follows the weights, and the turns of one deployment. Time is in ms.
 */
#pragma once

#include "autoscaler/order.h"
#include "autoscaler/tally.h"
#include "chance.h"
#include "test.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define NODES_MAX     1000
#define INSTANCES_MAX 40 /* of a node */
#define TURN_MS       200
#define DRAIN_MS      300

/* How the instances of a bundle behave. Its hash is its index in `programs`. */
struct program {
	double fault_share, handler_us;
	bool crashes, hangs, is_unhealthy, is_singleton;
	bool gets_no_calls; /* all clients stick to other instances */
	uint64_t drain_ms; /* 0: DRAIN_MS */
	uint32_t node_max;
	const struct deploy_goals *goals;
};

struct instance {
	uint64_t revision, ready_ms;
	uint64_t gone_ms; /* 0: it does not drain */
	const struct program *program;
};

struct machine {
	char name[8];
	enum node_state state;
	bool is_drained;
	const char *refusal; /* of every revision from 2 on */
	const char *zone;
	char price[16];
	uint64_t generation;
	struct instance instances[INSTANCES_MAX];
	size_t n;
};

static struct world {
	uint64_t now, start_ms, serial;
	struct machine machines[NODES_MAX];
	size_t n;
	struct program programs[8];
	struct cell_arena kept, scratch;
	struct deploy_deployment wanted;
	struct tracker tracker;
	struct mesh mesh;
	double calls_per_s, cpus; /* the load on all instances together */
	uint32_t least_ready, most_running;
} world;

static inline void *scratch(size_t n, size_t size)
{
	void *memory = cell_arena_calloc(&world.scratch, n + 1, size);

	if (!memory)
		abort();
	return memory;
}

static inline void world_begin(size_t n_nodes)
{
	cell_arena_deinit(&world.kept);
	cell_arena_deinit(&world.scratch);
	memset(&world, 0, sizeof world);
	world.now = 1000000;
	world.start_ms = 400;
	world.n = n_nodes;
	world.wanted =
		(struct deploy_deployment){ .cell = "shop", .ended = true, .trouble = "" };
	for (size_t i = 0; i < n_nodes; i++)
		(void)snprintf(world.machines[i].name, 8, "n%04u", (unsigned)i % NODES_MAX);
	for (size_t i = 0; i < 8; i++)
		world.programs[i] = (struct program){ .handler_us = 1000, .node_max = 16 };
}

static inline void world_end(void)
{
	world_begin(0);
}

/* ---- instances ---- */

static inline bool is_serving(const struct instance *instance)
{
	return !instance->gone_ms && instance->ready_ms <= world.now &&
	       !instance->program->crashes;
}

/* Of REVISION (0: any) on the node I (-1: on all that are not dead). */
static inline uint32_t count_serving(uint64_t revision, int i)
{
	uint32_t n = 0;

	for (size_t m = i < 0 ? 0 : (size_t)i; m < (i < 0 ? world.n : (size_t)i + 1); m++)
		for (size_t k = 0; k < world.machines[m].n; k++)
			n += (i >= 0 || world.machines[m].state != NODE_GONE) &&
			     is_serving(&world.machines[m].instances[k]) &&
			     (!revision ||
			      world.machines[m].instances[k].revision == revision);
	return n;
}

static inline uint32_t count_running(void)
{
	uint32_t n = 0;

	for (size_t m = 0; m < world.n; m++)
		n += (uint32_t)world.machines[m].n;
	return n;
}

/* As nucleus does. */
static inline void machine_match(struct machine *machine)
{
	uint32_t kept[DEPLOYMENT_REVISIONS_MAX] = { 0 };
	size_t n = 0;

	machine->generation = world.wanted.generation;
	for (size_t k = 0; k < machine->n; k++) {
		struct instance *it = &machine->instances[k];
		const struct deploy_revision *revision =
			deployment_revision(&world.wanted, it->revision);

		if (!it->gone_ms &&
		    (!revision || kept[revision - world.wanted.revisions]++ >=
					  deployment_share(revision, machine->name)))
			it->gone_ms = world.now + (it->program->drain_ms ?: DRAIN_MS);
		if (!it->gone_ms || it->gone_ms > world.now)
			machine->instances[n++] = *it;
	}
	machine->n = n;
	for (size_t r = 0; r < world.wanted.n_revisions; r++) {
		const struct deploy_revision *revision = &world.wanted.revisions[r];
		const struct program *program = &world.programs[revision->bundle[0] - '0'];

		while (kept[r]++ < deployment_share(revision, machine->name) &&
		       machine->n < program->node_max &&
		       !(machine->refusal && revision->number > 1))
			machine->instances[machine->n++] =
				(struct instance){ revision->number,
						   world.now + world.start_ms,
						   .program = program };
	}
}

/* ---- reports ---- */

/* The part of all calls that one instance of REVISION gets. */
static inline double part_of_calls(const struct deploy_revision *revision)
{
	double weights = 0;

	for (size_t r = 0; r < world.wanted.n_revisions; r++)
		if (count_serving(world.wanted.revisions[r].number, -1))
			weights += world.wanted.revisions[r].weight;
	return weights ? revision->weight / weights / count_serving(revision->number, -1) : 0;
}

static inline void load_make(struct deploy_load *load, const struct instance *it, double part,
			     uint64_t span_ms)
{
	uint64_t *counts = load->handler ? (uint64_t *)(uintptr_t)load->handler
					 : scratch(LATENCY_BUCKETS, sizeof *counts);
	uint64_t calls = (uint64_t)(world.calls_per_s * part * (double)span_ms / 1000 +
				    chance(&draw_state));

	load->n_handler = LATENCY_BUCKETS;
	load->handler = counts;
	load->measured_ms += span_ms;
	load->cpu_us += (uint64_t)(fmin(1, world.cpus * part) * 1000 * (double)span_ms);
	if (it->program->hangs && part > 0) {
		load->stuck_ms = world.now - it->ready_ms;
		return;
	}
	if (it->program->gets_no_calls)
		return;
	load->calls += calls;
	while (calls-- > 0) {
		load->faults += draw_percent(100 * it->program->fault_share);
		counts[latency_bucket((uint64_t)(1000 * it->program->handler_us *
						 exp(0.3 * chance_normal(&draw_state))))]++;
	}
}

static inline const struct deploy_report *report_make(const struct machine *machine,
						      const double *parts, uint64_t span_ms)
{
	struct deploy_revision_report *reports =
		scratch(DEPLOYMENT_REVISIONS_MAX, sizeof *reports);
	struct deploy_cell_report *cell = scratch(1, sizeof *cell);
	struct deploy_report *report = scratch(1, sizeof *report);
	static const char *const deployers[] = { "n0000" };

	*cell = (struct deploy_cell_report){
		"shop",  machine->generation,  world.wanted.n_revisions,
		reports, (uint32_t)machine->n, .former_node = ""
	};
	for (size_t r = 0; r < world.wanted.n_revisions; r++) {
		struct deploy_load *load = scratch(1, sizeof *load);
		uint64_t number = world.wanted.revisions[r].number;

		reports[r] = (struct deploy_revision_report){
			.number = number,
			.reason = "it says so",
			.refusal = machine->refusal && number > 1 ? machine->refusal : "",
			.load = load
		};
		for (const struct instance *it = machine->instances;
		     it < machine->instances + machine->n; it++) {
			if (it->revision != number)
				continue;
			cell->others--;
			reports[r].instances++;
			reports[r].ready += is_serving(it) && !it->program->is_unhealthy;
			reports[r].starting += it->ready_ms > world.now;
			reports[r].failures +=
				it->ready_ms <= world.now && it->program->crashes;
			if (is_serving(it) && span_ms)
				load_make(load, it, parts[r], span_ms);
		}
	}
	*report = (struct deploy_report){ .n_cells = 1,
					  .cells = cell,
					  .n_deployers = 1,
					  .deployers = deployers,
					  .memory_free_bytes = UINT64_C(8) << 30,
					  .drained = machine->is_drained };
	return report;
}

/* Without a SPAN_MS the reports have no loads. */
static inline void world_survey(uint64_t span_ms)
{
	double parts[DEPLOYMENT_REVISIONS_MAX] = { 0 };

	cell_arena_reset(&world.scratch);
	world.mesh = (struct mesh){ scratch(world.n, sizeof(struct node)), world.n };
	for (size_t r = 0; span_ms && r < world.wanted.n_revisions; r++)
		parts[r] = part_of_calls(&world.wanted.revisions[r]);
	for (size_t i = 0; i < world.n; i++) {
		struct machine *machine = &world.machines[i];
		struct nucleus_label *label = scratch(2, sizeof *label);

		label[0] = (struct nucleus_label){ "zone", machine->zone ?: "none" };
		label[1] = (struct nucleus_label){ "price", machine->price };
		world.mesh.nodes[i] =
			(struct node){ machine->name, machine->state, label, .n_labels = 2 };
		if (machine->state == NODE_ANSWERS)
			world.mesh.nodes[i].report = report_make(machine, parts, span_ms);
	}
}

/* ---- turns and orders ---- */

/* Only what has been encoded outlives a turn, as in the store. */
static inline void world_store(const struct record *record)
{
	struct cell_bytes old =
		message_encode(&world.scratch, &deploy_deployment_type, &world.wanted);
	struct cell_bytes new =
		message_encode(&world.scratch, &deploy_deployment_type, &record->wanted);
	struct cell_error err;

	if (old.len == new.len && memcmp(old.at, new.at, new.len) == 0)
		return;
	cell_arena_reset(&world.kept);
	ck_assert_int_eq(message_decode(&world.kept, &deploy_deployment_type, new,
					&world.wanted, &err),
			 0);
	world.wanted.generation++;
}

static inline void world_turn(uint64_t span_ms)
{
	struct record record;

	for (size_t i = 0; i < world.n; i++)
		if (world.machines[i].state == NODE_ANSWERS)
			machine_match(&world.machines[i]);
	if (count_serving(0, -1) < world.least_ready)
		world.least_ready = count_serving(0, -1);
	if (count_running() > world.most_running)
		world.most_running = count_running();
	world.now += span_ms;
	world_survey(decide_measure_ms(&world.wanted) ? span_ms : 0);
	record_open(&record, &world.wanted);
	if (decide(&record, &world.tracker, &world.mesh, world.now, &world.scratch))
		ck_abort_msg("no memory");
	world_store(&record);
}

static inline bool world_is_settled(void)
{
	struct record record;

	record_open(&record, &world.wanted);
	return !record.wanted.rollout && tally_is_settled(&record, &world.mesh);
}

/* Returns how long it took. */
static inline uint64_t world_settle(void)
{
	uint64_t began = world.now;

	do {
		world_turn(TURN_MS);
		ck_assert_uint_lt(world.now - began, 600000);
	} while (!world_is_settled());
	return world.now - began;
}

static inline void world_run(uint64_t ms)
{
	for (uint64_t end = world.now + ms; world.now < end;)
		world_turn(TURN_MS);
}

static struct cell_error order_error;

static inline int order_from(const char *sender, struct deploy_order order)
{
	struct order_scene scene = { .sender = sender,
				     .mesh = &world.mesh,
				     .tracker = &world.tracker,
				     .wall_ms = world.now,
				     .arena = &world.scratch };
	struct record record;
	int err;

	order.cell = "shop";
	if (!world.mesh.nodes)
		world_survey(0);
	record_open(&record, &world.wanted);
	err = order_apply(&record, &order, &scene, &order_error);
	if (!err)
		world_store(&record);
	return err;
}

static inline void order(struct deploy_order it)
{
	ck_assert_msg(order_from("n0000", it) == 0, "%s", order_error.text);
}

/* An order for the program with the index I; valid until the next turn. */
static inline struct deploy_order release_of(unsigned i)
{
	const char *hash = cell_arena_printf(&world.scratch, "%u", i);
	const struct deploy_grant grant = { .cell = "shop",
					    .serial = ++world.serial,
					    .n_bundles = 1,
					    .bundles = &(struct deploy_allowed){ .bundle = hash } };
	struct cell_bytes bytes = message_encode(&world.scratch, &deploy_grant_type, &grant);
	struct deploy_release *release = scratch(1, sizeof *release);
	struct deploy_revision *revision = scratch(1, sizeof *revision);
	struct deploy_policy *policy = scratch(1, sizeof *policy);

	policy->node_max = world.programs[i].node_max;
	policy->singleton = world.programs[i].is_singleton;
	policy->goals = world.programs[i].goals;
	*release = (struct deploy_release){ .n_grant = bytes.len, .grant = bytes.at };
	*revision = (struct deploy_revision){ .bundle = hash,
					      .deployer = "n0000",
					      .policy = policy };
	return (struct deploy_order){ .release = release,
				      .revision = revision,
				      .stable = world.wanted.stable };
}

/* N_NODES nodes, on which COUNT instances of program 0 have settled. */
static inline void world_deploy(size_t n_nodes, uint32_t count, uint32_t node_max)
{
	struct deploy_order first;

	world_begin(n_nodes);
	for (size_t i = 0; i < 8; i++)
		world.programs[i].node_max = node_max;
	world_survey(0);
	first = release_of(0);
	first.has_count = true;
	first.count = count;
	order(first);
	(void)world_settle();
	world.least_ready = world.most_running = count_serving(0, -1);
}

static inline void roll_out(unsigned program, enum deploy_strategy strategy)
{
	struct deploy_order it = release_of(program);

	it.pace = &(struct deploy_pace){ .strategy = strategy, .wait_ms = 2000 };
	order(it);
}
