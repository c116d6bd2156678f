/*
 * Four processes on three nodes share a rate limit. Their loads leap, messages take time,
 * and no two clocks agree. Processes are killed and stopped, coord restarts, and nodes are
 * cut off.
 *
 * By the true time, windows begin at least a period apart, and none passes more calls than
 * the limit. Without faults, enough load passes 90 % of it, and a load below it is not
 * refused. Far below it, only the first calls wait for coord.
 *
 *	SIM_SEEDS=N    how many runs (default 300)
 *	SIM_SEED=N     only this one
 *
 * Time is in milliseconds.
 */
#include "coord/limit.h"
#include "sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES       3
#define PROCESSES   4
#define RUN_MS      20000
#define WINDOWS_MAX (RUN_MS / 100 + 1)
#define GATES_MAX   64
#define CARRY_MS    1000 /* the least that its lease has left */

enum kind {
	REQUEST,
	REPLY,
	FAILURE,
	READ,
	READ_DONE,
	WRITE,
	WRITE_DONE,
	WRITE_LOST,
	TIMEOUT
};

struct message {
	enum kind kind;
	unsigned gate, process, life; /* LIFE: of the process */
	struct coord_draw_request request;
	struct coord_drawn drawn;
	uint64_t arrived_ns;
};

/* One life of a node's coord. */
struct gate {
	unsigned node;
	bool is_dead, is_drawing;
	struct limit limit;
	struct limit_draw draw;
	uint64_t modified, planned_at, planned_step;
	struct message line[4 * PROCESSES];
	unsigned n_line;
};

struct process {
	unsigned life;
	struct stock stock;
	double per_ms, due; /* calls */
	bool is_drawing;
	uint64_t sent_at, sent_step, stopped_until;
};

/* A call that was admitted between these two steps. Steps order what happens at one time. */
struct span {
	uint64_t from, to;
};

static struct world {
	uint32_t count, period_ms;
	uint64_t latency;
	struct {
		unsigned gate;
		uint64_t clock_ahead, cut_until;
	} nodes[NODES];
	struct gate gates[GATES_MAX];
	unsigned n_gates;
	struct process processes[PROCESSES];

	struct coord_window window;
	uint64_t modified, lease_end;
	struct {
		uint32_t n;
		uint64_t lease_end;
	} carries[GATES_MAX];

	uint64_t opened_at[WINDOWS_MAX], opened_step[WINDOWS_MAX];
	unsigned n_windows;
	uint32_t hits_at[RUN_MS]; /* calls that a stock admitted */
	uint64_t step_at[RUN_MS];
	struct span spans[RUN_MS * PROCESSES];
	size_t n_spans;
	uint64_t admitted, refused, waits;
} world;

static uint64_t n_carried, n_races, n_failures, n_renewals;

static uint64_t clock_of(unsigned node)
{
	return (sim.now + world.nodes[node].clock_ahead) * MS_NS;
}

static uint64_t process_ns(uint64_t at)
{
	return (at + 1000) * MS_NS;
}

static void post(uint64_t delay, struct message message)
{
	sim_post_copy(sim.now + delay, 0, 0, &message, sizeof message);
}

static void post_slowly(enum kind kind, const struct gate *gate)
{
	post(draw(world.latency + 1),
	     (struct message){ .kind = kind, .gate = (unsigned)(gate - world.gates) });
}

/* --- the store ------------------------------------------------------------------------- */

static void store_expire(void)
{
	if (sim.now >= world.lease_end) {
		world.window = (struct coord_window){ 0 };
		world.modified = 0;
	}
	for (unsigned i = 0; i < world.n_gates; i++)
		if (sim.now >= world.carries[i].lease_end)
			world.carries[i].n = 0;
}

static void store_read(struct gate *gate, unsigned own)
{
	gate->modified = world.modified;
	gate->draw = (struct limit_draw){ .window = world.window,
					  .own_carry = world.carries[own].n };
	for (unsigned i = 0; i < world.n_gates; i++)
		gate->draw.other_carries += i == own ? 0 : world.carries[i].n;
	post_slowly(READ_DONE, gate);
}

static void store_write(struct gate *gate, unsigned own)
{
	struct limit_draw *it = &gate->draw;
	/* Leases last whole seconds, and an election makes them longer. */
	uint64_t lease_end = gate->planned_at + (world.period_ms + 999) / 1000 * 1000 +
			     (draw_percent(50) ? 0 : draw(2000));

	if (gate->modified != world.modified || (it->opens && sim.now >= lease_end)) {
		n_races++;
		post_slowly(WRITE_LOST, gate);
		return;
	}
	if (it->opens) {
		claim(!world.n_windows ||
		      gate->planned_at >=
			      world.opened_at[world.n_windows - 1] + world.period_ms);
		world.opened_step[world.n_windows] = gate->planned_step;
		world.opened_at[world.n_windows++] = gate->planned_at;
		it->window.id = world.n_windows;
		world.lease_end = lease_end;
		n_carried += it->window.taken - it->drawn;
	}
	claim(it->window.id && it->window.taken <= world.count);
	world.window = it->window;
	world.modified = sim.step;
	world.carries[own].n = it->carry;
	world.carries[own].lease_end = gate->planned_at + CARRY_MS;
	/* The answer may be lost. */
	post_slowly(sim.now < world.nodes[gate->node].cut_until ? TIMEOUT : WRITE_DONE, gate);
}

/* --- coord ----------------------------------------------------------------------------- */

static bool gate_answer(struct gate *gate, struct message call)
{
	if (!limit_take(&gate->limit, &call.request, call.arrived_ns, clock_of(gate->node),
			&call.drawn))
		return false;
	call.kind = REPLY;
	post(draw(2), call);
	return true;
}

static void gate_go_on(struct gate *gate)
{
	if (gate->is_drawing)
		return;
	while (gate->n_line && gate_answer(gate, gate->line[0]))
		memmove(gate->line, gate->line + 1, --gate->n_line * sizeof *gate->line);
	gate->is_drawing =
		gate->n_line || limit_wants_draw(&gate->limit, clock_of(gate->node));
	if (gate->is_drawing)
		post_slowly(sim.now < world.nodes[gate->node].cut_until ? TIMEOUT : READ,
			    gate);
}

static void gate_fail_line(struct gate *gate)
{
	for (unsigned i = 0; i < gate->n_line; i++) {
		gate->line[i].kind = FAILURE;
		post(1, gate->line[i]);
	}
	gate->n_line = 0;
}

static void gate_request(struct gate *gate, struct message call)
{
	call.arrived_ns = clock_of(gate->node);
	limit_end_loan(&gate->limit, &call.request);
	if (!call.request.wanted || gate_answer(gate, call))
		return;
	claim(gate->n_line < sizeof gate->line / sizeof *gate->line);
	gate->line[gate->n_line++] = call;
}

static void gate_drawn(struct gate *gate)
{
	limit_drawn(&gate->limit, &gate->draw, clock_of(gate->node));
	gate->is_drawing = false;
}

static void gate_plan(struct gate *gate)
{
	for (unsigned i = 0; i < gate->n_line; i++) {
		gate->draw.waiting += !gate->line[i].request.renews;
		gate->draw.wanted += gate->line[i].request.wanted;
	}
	gate->planned_at = sim.now;
	gate->planned_step = sim.step;
	limit_plan(&gate->limit, &gate->draw, clock_of(gate->node));
	if (gate->draw.writes)
		post_slowly(WRITE, gate);
	else
		gate_drawn(gate);
}

static void gate_receive(struct gate *gate, const struct message *message)
{
	switch (message->kind) {
	case REQUEST: gate_request(gate, *message); break;
	case READ_DONE: gate_plan(gate); break;
	case WRITE_DONE: gate_drawn(gate); break;
	case WRITE_LOST: gate->is_drawing = false; break;
	default:
		n_failures++;
		limit_failed(&gate->limit, clock_of(gate->node));
		gate_fail_line(gate);
		gate->is_drawing = false;
	}
	gate_go_on(gate);
}

static void coord_start(unsigned node)
{
	world.nodes[node].gate = world.n_gates;
	world.gates[world.n_gates++] = (struct gate){
		.node = node,
		.limit = { .count = world.count,
			   .period_ms = world.period_ms,
			   .loan = draw_bits() },
	};
}

/* --- processes ------------------------------------------------------------------------- */

static void process_send(unsigned i, struct coord_draw_request request)
{
	post(draw(2), (struct message){ .kind = REQUEST,
					.process = i,
					.life = world.processes[i].life,
					.request = request });
}

static void process_give_back(unsigned i)
{
	struct coord_draw_request request = { 0 };

	stock_end_loan(&world.processes[i].stock, &request);
	process_send(i, request);
}

static void process_draw(unsigned i, bool renews)
{
	struct process *it = &world.processes[i];
	struct coord_draw_request request = { .renews = renews };

	if (!renews)
		stock_end_loan(&it->stock, &request);
	stock_ask(&it->stock, &request, process_ns(sim.now));
	it->is_drawing = true;
	it->sent_at = sim.now;
	it->sent_step = sim.step;
	process_send(i, request);
	n_renewals += renews;
}

/* False: the call has to wait for a draw. */
static bool process_call(unsigned i)
{
	struct process *it = &world.processes[i];
	enum stock_verdict verdict = stock_take(&it->stock, process_ns(sim.now));

	world.hits_at[sim.now] += verdict == STOCK_ADMIT;
	world.admitted += verdict == STOCK_ADMIT;
	world.refused += verdict == STOCK_REFUSE;
	if (it->is_drawing)
		return verdict != STOCK_DRAW;
	if (verdict == STOCK_DRAW)
		process_draw(i, false);
	else if (verdict == STOCK_ADMIT &&
		 stock_wants_renewal(&it->stock, process_ns(sim.now)))
		process_draw(i, true);
	return true;
}

static void process_tick(unsigned i)
{
	struct process *it = &world.processes[i];

	if (sim.now < it->stopped_until)
		return;
	if (it->due < world.count)
		it->due += it->per_ms;
	while (it->due >= 1 && process_call(i))
		it->due--;
	if (sim.now % 50 == 0 && it->stock.lent && it->stock.until_ns <= process_ns(sim.now))
		process_give_back(i);
}

static void process_receive(struct process *it, const struct message *message)
{
	const struct coord_drawn *drawn = &message->drawn;
	bool renews = message->request.renews;

	if (message->life != it->life)
		return;
	if (sim.now < it->stopped_until) {
		post(it->stopped_until - sim.now, *message);
		return;
	}
	it->is_drawing = false;
	if (message->kind == FAILURE || (renews && !drawn->lent))
		return;
	if (renews)
		process_give_back(message->process);
	stock_fill(&it->stock, drawn, process_ns(it->sent_at), process_ns(sim.now));
	if (drawn->admitted)
		world.spans[world.n_spans++] = (struct span){ it->sent_step, sim.step };
	world.admitted += drawn->admitted;
	world.refused += !drawn->admitted && !renews;
	world.waits += !renews;
}

/* --- the world ------------------------------------------------------------------------- */

static void deliver(const struct message *message)
{
	unsigned to = message->kind == REQUEST ? world.nodes[message->process % NODES].gate
					       : message->gate;
	struct gate *gate = &world.gates[to];

	sim.step++;
	store_expire();
	if (message->kind == REPLY || message->kind == FAILURE)
		process_receive(&world.processes[message->process], message);
	else if (message->kind == READ)
		store_read(gate, to);
	else if (message->kind == WRITE)
		store_write(gate, to);
	else if (!gate->is_dead)
		gate_receive(gate, message);
}

static void make_trouble(void)
{
	struct process *process = &world.processes[draw(PROCESSES)];
	unsigned node = (unsigned)draw(NODES);
	struct gate *gate = &world.gates[world.nodes[node].gate];

	switch (draw(4)) {
	case 0:
		*process = (struct process){ .life = process->life + 1,
					     .per_ms = process->per_ms };
		break;
	case 1: process->stopped_until = sim.now + draw(2ull * world.period_ms); break;
	case 2: world.nodes[node].cut_until = sim.now + draw(2000); break;
	default:
		if (world.n_gates == GATES_MAX)
			break;
		gate->is_dead = true;
		gate_fail_line(gate);
		coord_start(node);
	}
}

/* Each process offers its share of so many times the limit. */
static double load_of(double times)
{
	return times * world.count / world.period_ms / PROCESSES;
}

static void leap(void)
{
	static const double loads[] = { 0, 0.05, 0.2, 0.5, 1, 3, 100 };

	world.processes[draw(PROCESSES)].per_ms = load_of(loads[draw(7)]);
}

static void begin(uint32_t count, uint32_t period_ms, uint64_t latency, double load)
{
	world = (struct world){ .count = count, .period_ms = period_ms, .latency = latency };
	(void)snprintf(sim.scene, sizeof sim.scene, "%u per %u ms", count, period_ms);
	for (unsigned node = 0; node < NODES; node++) {
		world.nodes[node].clock_ahead = 1000 + draw(1000000000);
		coord_start(node);
	}
	for (unsigned i = 0; i < PROCESSES; i++)
		world.processes[i] = (struct process){ .per_ms = load_of(load),
						       .due = (double)i / PROCESSES };
}

static unsigned window_at(uint64_t step)
{
	unsigned i = 0;

	while (i + 1 < world.n_windows && world.opened_step[i + 1] <= step)
		i++;
	return i;
}

/* A call that spans windows counts in the first of them that has room. */
static void judge(void)
{
	uint64_t passed[WINDOWS_MAX] = { 0 };

	for (uint64_t at = 0; at < RUN_MS; at++)
		if (world.hits_at[at])
			passed[window_at(world.step_at[at])] += world.hits_at[at];
	for (size_t i = 0; i < world.n_spans; i++) {
		unsigned window = window_at(world.spans[i].from);
		unsigned last = window_at(world.spans[i].to);

		while (window < last && passed[window] >= world.count)
			window++;
		passed[window]++;
	}
	for (unsigned i = 0; i < world.n_windows; i++)
		claim(passed[i] <= world.count,
		      "%" PRIu64 " calls in the window from %" PRIu64, passed[i],
		      world.opened_at[i]);
}

static void run(double leap_percent, double trouble_percent)
{
	for (uint64_t at = 0; at < RUN_MS; at++) {
		for (struct sim_event event; sim_next(at, &event); free(event.data))
			deliver(event.data);
		world.step_at[at] = sim.step;
		if (draw_percent(leap_percent))
			leap();
		if (draw_percent(trouble_percent))
			make_trouble();
		for (unsigned i = 0; i < PROCESSES; i++)
			process_tick(i);
		for (unsigned node = 0; at % 200 == 0 && node < NODES; node++)
			gate_go_on(&world.gates[world.nodes[node].gate]);
	}
	judge();
}

static void never_exceed(uint64_t seed)
{
	static const uint32_t counts[] = { 1, 5, 21, 100, 1000, 5000 };
	static const uint32_t periods[] = { 100, 300, 1000, 1000, 2500 };
	/* Three of these fit into the shortest lease. A slower store shortens windows. */
	static const uint64_t latencies[] = { 0, 2, 2, 20, 300 };
	uint32_t count, period_ms;

	sim_begin(seed);
	count = counts[draw(6)];
	period_ms = periods[draw(5)];
	begin(count, period_ms, latencies[draw(5)], 1);
	run(1, seed % 3 ? 0.3 : 0);
}

/* Returns the part of the limit that has passed. */
static double offer(uint64_t seed, uint32_t count, double load)
{
	sim_begin(seed);
	begin(count, 1000, 2, load);
	run(0, 0);
	return (double)world.admitted / count / (RUN_MS / 1000.);
}

static void pass_enough(uint64_t seed)
{
	static const uint32_t counts[] = { 20, 100, 1000, 20000 };
	static const double loads[] = { 1, 1.2, 2, 20 };
	uint32_t count = counts[seed % 4];
	double load = loads[seed / 4 % 4], passed = offer(seed, count, load);

	claim(passed >= 0.9, "%.3f at a load of %g", passed, load);
	if (getenv("SIM_SEED"))
		printf("%u a second at a load of %g: %.3f passed\n", count, load, passed);
	(void)offer(seed, count, 0.7);
	claim(!world.refused, "%" PRIu64 " refused", world.refused);
	(void)offer(seed, 1000000, 0.01);
	claim(world.waits < 10ull * PROCESSES, "%" PRIu64 " calls waited", world.waits);
}

int main(void)
{
	sim_each_seed(seed, 300)
	{
		never_exceed(seed);
		if (seed <= 32)
			pass_enough(seed);
	}
	/* The dice were good for something. */
	claim(getenv("SIM_SEED") || (n_carried && n_races && n_failures && n_renewals));
	return 0;
}
