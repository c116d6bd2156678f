/*
 * Rate limits: carries out what limit.c decides. Each name has a gate. Calls that find no
 * permit there wait in line for one task that draws from the store.
 */
#include "coord.h"
#include "limit.h"
#include "store.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <ev.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* Beyond this, idle gates are forgotten early. Their windows end with their leases. */
#define GATES_KEPT 50000
/* A lease may outlast its window. Meanwhile only the gate knows that the window is over. */
#define LINGER_MS 5000

struct gate {
	struct hash_link link;
	struct coord *coord;
	struct limit limit;
	struct list callers;
	bool has_task;
	ev_timer idle;
	char name[];
};

struct caller {
	struct list node;
	struct cell_event answered;
	struct cell_error answer;
};

static uint64_t now_ms(void)
{
	return clock_ms(CLOCK_MONOTONIC);
}

static int refuse(const struct gate *gate, struct cell_error *err)
{
	return cell_fail(
		err, CELL_RESOURCE_EXHAUSTED,
		"the rate limit '%s' of %u per %g s is reached; try again in %" PRIu64 " ms",
		gate->name, gate->limit.count, gate->limit.period_ms / 1e3,
		limit_left_ms(&gate->limit, now_ms()));
}

/* --- the window in the store ----------------------------------------------------------- */

/* Another node changed it first, or its lease has ended. */
enum { WINDOW_CHANGED = 1 };

struct stored {
	struct key key;
	struct kv_pair pair;
	struct coord_window window;
};

static int window_read(struct cell_call *call, const struct gate *gate, struct stored *stored)
{
	int r;

	*stored = (struct stored){ .key = key_of_name(COORD_KIND_LIMIT, gate->name) };
	r = store_get(call, &stored->key, &stored->pair);
	if (r < 0 || !stored->pair.created)
		return r;
	return store_decode(call, &stored->pair, &coord_window_type, &stored->window);
}

static int window_write(struct cell_call *call, struct stored *stored)
{
	const struct kv_comparison is_same =
		store_if(&stored->key, KV_FIELD_MODIFIED, stored->pair.modified);
	struct coord_window *window = &stored->window;
	struct kv_operation put;
	const struct kv_transaction transaction = {
		.n_comparisons = 1,
		.comparisons = &is_same,
		.n_then = 1,
		.then = &put,
	};
	struct kv_outcome outcome;
	int r = 0;

	if (!window->id) {
		randombytes_buf(&window->id, sizeof window->id);
		window->id = window->id >> 1 | 1;
		r = store_grant(call, window->id, (window->period_ms + 999) / 1000);
	}
	r = r ? r
	      : store_put(call, &stored->key, &coord_window_type, window, window->id, &put);
	r = r ? r : store_commit(call, transaction, &outcome);
	return r == CELL_NOT_FOUND || (r == 0 && !outcome.held) ? WINDOW_CHANGED : r;
}

/* Also 0 if it lost a race: the limit then asks for another draw. */
static int draw(struct cell_call *call, struct gate *gate)
{
	struct stored stored;
	uint32_t n;
	int r = window_read(call, gate, &stored);

	if (r < 0)
		return r;
	n = limit_plan(&gate->limit, &stored.window, now_ms());
	r = n ? window_write(call, &stored) : 0;
	if (r == 0)
		limit_drawn(&gate->limit, stored.window.id, n, now_ms());
	return r < 0 ? r : 0;
}

/* If this fails, the permits are lost, which is on the safe side. */
static void give_back(struct cell_call *call, struct gate *gate)
{
	uint32_t n = gate->limit.permits;
	struct stored stored;

	gate->limit.permits = 0;
	do {
		if (window_read(call, gate, &stored) < 0 ||
		    stored.window.id != gate->limit.window || stored.window.taken < n)
			return;
		stored.window.taken -= n;
	} while (window_write(call, &stored) == WINDOW_CHANGED);
}

/* --- gates ----------------------------------------------------------------------------- */

static void idle_in(struct gate *gate, uint64_t ms)
{
	gate->idle.repeat = (double)ms / 1e3;
	ev_timer_again(cell_loop_ev(gate->coord->root), &gate->idle);
}

static void answer_first(struct gate *gate, const struct cell_error *answer)
{
	struct caller *caller = list_entry(gate->callers.next, struct caller, node);

	caller->answer = *answer;
	list_unlink(&caller->node);
	cell_event_set(&caller->answered);
}

static void gate_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct gate *gate = userdata;

	if (list_is_empty(&gate->callers) && gate->limit.permits)
		give_back(call, gate);
	while (!list_is_empty(&gate->callers)) {
		enum limit_verdict verdict = limit_take(&gate->limit, now_ms());
		struct cell_error answer = { 0 };

		if (verdict == LIMIT_REFUSE)
			(void)refuse(gate, &answer);
		if (verdict != LIMIT_DRAW)
			answer_first(gate, &answer);
		else if (draw(call, gate) < 0)
			while (!list_is_empty(&gate->callers))
				answer_first(gate, cell_error(call));
		cell_rewind(call, mark);
	}
	gate->has_task = false;
	idle_in(gate, LIMIT_IDLE_MS);
}

static bool gate_start(struct gate *gate)
{
	if (!gate->has_task)
		gate->has_task = cell_spawn_task(gate->coord->root, gate_task, gate) == 0;
	return gate->has_task;
}

static void on_idle(struct ev_loop *loop, ev_timer *timer, int)
{
	struct gate *gate = cell_container_of(timer, struct gate, idle);
	uint64_t left_ms = limit_left_ms(&gate->limit, now_ms());

	if (gate->has_task || (left_ms && gate->limit.permits)) {
		(void)gate_start(gate);
	} else if (timer->repeat < LINGER_MS / 1e3 && gate->coord->gates.n <= GATES_KEPT) {
		idle_in(gate, left_ms + LINGER_MS);
	} else {
		ev_timer_stop(loop, timer);
		hash_remove(&gate->coord->gates, &gate->link);
		free(gate);
	}
}

static struct gate *gate_get(struct coord *coord, const char *name)
{
	uint64_t hash = hash_text(0, name);
	struct gate *gate;

	for (struct hash_link *at = hash_first(&coord->gates, hash); at; at = hash_next(at)) {
		gate = cell_container_of(at, struct gate, link);
		if (strcmp(gate->name, name) == 0)
			return gate;
	}
	gate = calloc(1, sizeof *gate + strlen(name) + 1);
	if (!gate || hash_add(&coord->gates, &gate->link, hash) < 0) {
		free(gate);
		return NULL;
	}
	gate->coord = coord;
	memcpy(gate->name, name, strlen(name));
	list_init(&gate->callers);
	ev_init(&gate->idle, on_idle);
	return gate;
}

static int wait_in_line(struct cell_call *call, struct gate *gate)
{
	struct caller caller = { 0 };
	int r;

	if (!gate_start(gate))
		return no_memory(cell_error_slot(call), "the rate limit '%s'", gate->name);
	list_append(&gate->callers, &caller.node);
	r = cell_event_wait(call, &caller.answered);
	list_unlink(&caller.node);
	if (r < 0)
		return r;
	*cell_error_slot(call) = caller.answer;
	return caller.answer.code;
}

int admit_serve(struct cell_call *call, struct coord *coord,
		const struct coord_admit_request *in)
{
	struct gate *gate = gate_get(coord, in->name);

	if (!gate)
		return no_memory(cell_error_slot(call), "the rate limit '%s'", in->name);
	gate->limit.count = in->limit;
	gate->limit.period_ms = in->period_ms;
	idle_in(gate, LIMIT_IDLE_MS);
	switch (gate->has_task ? LIMIT_DRAW : limit_take(&gate->limit, now_ms())) {
	case LIMIT_ADMIT: return 0;
	case LIMIT_REFUSE: return refuse(gate, cell_error_slot(call));
	default: return wait_in_line(call, gate);
	}
}

void admit_deinit(struct coord *coord)
{
	for (struct hash_link *at = hash_each(&coord->gates, NULL), *next; at; at = next) {
		next = hash_each(&coord->gates, at);
		free(cell_container_of(at, struct gate, link));
	}
	hash_deinit(&coord->gates);
}
