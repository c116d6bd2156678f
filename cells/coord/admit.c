/*
 * Rate limits: carries out what limit.c decides. Each limit has a gate. Calls that find no
 * permit there wait in line for one task that draws from the store.
 */
#include "coord.h"
#include "limit.h"
#include "window.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>

#define S_NS (1000 * MS_NS)
/* Beyond this, idle gates are forgotten early. Their windows end with their leases. */
#define GATES_KEPT 50000
/* By then the loans of a gate without calls have come back. */
#define IDLE_NS (2 * LIMIT_AHEAD_NS)
/* A lease may outlast its window. Meanwhile only the gate knows that the window is over. */
#define LINGER_NS (5000 * MS_NS)

/* A name may have several limits. The gates of one period share its window, as nodes do. */
struct gate {
	struct hash_link link;
	struct coord *coord;
	uint64_t ticket; /* in the key of its carry */
	struct limit limit;
	struct list callers;
	ev_timer idle;
	bool has_task;
	char name[];
};

struct caller {
	struct list node;
	const struct coord_draw_request *request;
	uint64_t arrived_ns;
	struct cell_event answered;
	struct coord_drawn *drawn;
	uint64_t left_ns;        /* of the window */
	struct cell_error error; /* of the store */
};

static uint64_t now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

/* --- the task of a gate ---------------------------------------------------------------- */

static void idle_in(struct gate *gate, uint64_t ns)
{
	gate->idle.repeat = (double)ns / 1e9;
	ev_timer_again(cell_loop_ev(gate->coord->root), &gate->idle);
}

/* Also 0 if it lost a race: the limit then asks for another draw. */
static int gate_draw(struct cell_call *call, struct gate *gate)
{
	struct window_place place = { .name = gate->name,
				      .period_ms = gate->limit.period_ms,
				      .ticket = gate->ticket };
	struct limit_draw draw = { 0 };
	struct caller *caller;
	int r = window_read(call, &place, &draw);

	if (r < 0)
		return r;
	list_walk(caller, &gate->callers, struct caller, node) {
		draw.waiting += !caller->request->renews;
		draw.wanted += caller->request->wanted;
	}
	limit_plan(&gate->limit, &draw, now_ns());
	if (draw.writes)
		r = window_write(call, &place, &draw, &gate->coord->carry_lease);
	if (r == 0)
		limit_drawn(&gate->limit, &draw, now_ns());
	return r == WINDOW_CHANGED ? 0 : r;
}

static bool gate_take(struct gate *gate, struct caller *caller)
{
	uint64_t at_ns = now_ns();

	caller->left_ns = limit_left_ns(&gate->limit, at_ns);
	return limit_take(&gate->limit, caller->request, caller->arrived_ns, at_ns,
			  caller->drawn);
}

static void caller_wake(struct caller *caller)
{
	list_unlink(&caller->node);
	cell_event_set(&caller->answered);
}

static void gate_fail(struct gate *gate, const struct cell_error *error)
{
	struct caller *caller;

	limit_failed(&gate->limit, now_ns());
	list_walk(caller, &gate->callers, struct caller, node) {
		caller->error = *error;
		caller_wake(caller);
	}
}

static void gate_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct gate *gate = userdata;

	for (;;) {
		struct caller *first = list_first(&gate->callers, struct caller, node);

		if (!first && !limit_wants_draw(&gate->limit, now_ns()))
			break;
		if (first && gate_take(gate, first))
			caller_wake(first);
		else if (gate_draw(call, gate) < 0)
			gate_fail(gate, cell_error(call));
		cell_rewind(call, mark);
	}
	gate->has_task = false;
	idle_in(gate, IDLE_NS);
}

static bool gate_start(struct gate *gate)
{
	if (!gate->has_task)
		gate->has_task = cell_spawn_task(gate->coord->root, gate_task, gate) == 0;
	return gate->has_task;
}

/* --- gates ----------------------------------------------------------------------------- */

static void gate_tend(struct gate *gate)
{
	if (limit_wants_draw(&gate->limit, now_ns()))
		(void)gate_start(gate);
	idle_in(gate, IDLE_NS);
}

static void on_idle(struct ev_loop *loop, ev_timer *timer, int)
{
	struct gate *gate = cell_container_of(timer, struct gate, idle);

	if (gate->has_task || limit_is_in_use(&gate->limit)) {
		gate_tend(gate);
	} else if (timer->repeat < LINGER_NS / 1e9 && gate->coord->gates.n <= GATES_KEPT) {
		idle_in(gate, limit_left_ns(&gate->limit, now_ns()) + LINGER_NS);
	} else {
		ev_timer_stop(loop, timer);
		hash_remove(&gate->coord->gates, &gate->link);
		free(gate);
	}
}

static struct gate *gate_get(struct coord *coord, const struct coord_draw_request *in)
{
	uint64_t hash = hash_text(0, in->name);
	struct gate *gate;

	for (struct hash_link *at = hash_first(&coord->gates, hash); at; at = hash_next(at)) {
		gate = cell_container_of(at, struct gate, link);
		if (gate->limit.count == in->limit &&
		    gate->limit.period_ms == in->period_ms &&
		    strcmp(gate->name, in->name) == 0)
			return gate;
	}
	gate = calloc(1, sizeof *gate + strlen(in->name) + 1);
	if (!gate || hash_add(&coord->gates, &gate->link, hash) < 0) {
		free(gate);
		return NULL;
	}
	gate->coord = coord;
	gate->ticket = window_new_id();
	gate->limit.count = in->limit;
	gate->limit.period_ms = in->period_ms;
	gate->limit.loan = gate->ticket;
	memcpy(gate->name, in->name, strlen(in->name));
	list_init(&gate->callers);
	ev_init(&gate->idle, on_idle);
	return gate;
}

/* --- calls ----------------------------------------------------------------------------- */

static int wait_in_line(struct cell_call *call, struct gate *gate, struct caller *caller)
{
	int r;

	if (!gate_start(gate))
		return no_memory(cell_error_slot(call), "the rate limit '%s'", gate->name);
	list_append(&gate->callers, &caller->node);
	r = cell_event_wait(call, &caller->answered);
	list_unlink(&caller->node);
	if (r < 0)
		return r;
	*cell_error_slot(call) = caller->error;
	return caller->error.code;
}

static int explain(struct cell_call *call, const struct coord_draw_request *in,
		   uint64_t left_ns, struct coord_drawn *out)
{
	out->retry_s = (uint32_t)MAX((left_ns + S_NS - 1) / S_NS, 1);
	out->refusal = cell_arena_printf(
		cell_arena(call),
		"the rate limit '%s' of %u per %g s is reached; try again in %" PRIu64 " ms",
		in->name, in->limit, in->period_ms / 1e3, (left_ns + MS_NS - 1) / MS_NS);
	if (!out->refusal)
		return no_memory(cell_error_slot(call), "the rate limit '%s'", in->name);
	return 0;
}

int admit_serve(struct cell_call *call, struct coord *coord,
		const struct coord_draw_request *in, struct coord_drawn *out)
{
	struct caller caller = { .request = in, .arrived_ns = now_ns(), .drawn = out };
	struct gate *gate = gate_get(coord, in);
	bool is_answered;
	int r;

	if (!gate)
		return no_memory(cell_error_slot(call), "the rate limit '%s'", in->name);
	limit_end_loan(&gate->limit, in);
	is_answered = !in->wanted || gate_take(gate, &caller);
	gate_tend(gate);
	r = is_answered ? 0 : wait_in_line(call, gate, &caller);
	if (r < 0 || out->admitted || !in->wanted || in->renews)
		return r;
	return explain(call, in, caller.left_ns, out);
}

void admit_deinit(struct coord *coord)
{
	for (struct hash_link *at = hash_each(&coord->gates, NULL), *next; at; at = next) {
		next = hash_each(&coord->gates, at);
		free(cell_container_of(at, struct gate, link));
	}
	hash_deinit(&coord->gates);
}
