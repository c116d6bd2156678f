#include "../base/clock.h"
#include "server.h"
#include "slot.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* --- slots ----------------------------------------------------------------------------- */

static struct slot **slots_of(struct call_root *root, const struct cell_slot *kind)
{
	return kind->is_shared ? &root->rt->slots : &root->slots;
}

void *cell_slot_find(const struct cell_call *call, const struct cell_slot *kind)
{
	struct slot *slot = call->root->rt ? *slots_of(call->root, kind) : NULL;

	while (slot && slot->kind != kind)
		slot = slot->next;
	return slot ? slot->state : NULL;
}

void *cell_slot_get(struct cell_call *call, const struct cell_slot *kind)
{
	void *state = cell_slot_find(call, kind);
	struct slot *slot, **slots;

	if (state || !call->root->rt)
		return state;
	slot = calloc(1, sizeof *slot + kind->size);
	if (!slot) {
		(void)no_memory(cell_error_slot(call), "a slot of a call");
		return NULL;
	}
	slots = slots_of(call->root, kind);
	slot->kind = kind;
	slot->next = *slots;
	*slots = slot;
	call->root->has_extras = true;
	return slot->state;
}

void slots_end(struct slot **slots)
{
	for (struct slot *slot; (slot = *slots); free(slot)) {
		*slots = slot->next;
		if (slot->kind->on_end)
			slot->kind->on_end(slot->state);
	}
}

/* --- calls and tasks ------------------------------------------------------------------- */

const struct cell_method *cell_call_method(const struct cell_call *call)
{
	if (!call->root->is_served)
		return NULL;
	return cell_container_of(call->root, struct served, root)->entry->method;
}

const char *cell_program_name(const struct cell_call *call)
{
	return call->root->rt ? call->root->rt->program : "";
}

const char *cell_own_name(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct connection *control;

	if (rt && !rt->control)
		(void)runtime_control(rt, call, clock_coarse_ns() + rt->call_timeout_ns,
				      &control);
	return rt && *rt->cell ? rt->cell : cell_program_name(call);
}

int cell_call_apart(struct cell_call *call, int (*fn)(struct cell_call *, void *),
		    void *userdata)
{
	struct call_root root = { 0 };
	int r;

	if (!call->root->rt)
		return call->root->error.code;
	cell_arena_init(&root.arena, 0);
	call_root_init(&root, call->root->rt, call->root->peer, UINT64_MAX);
	r = fn(&root.call, userdata);
	if (r < 0)
		(void)call_refuse(call, r, "%s", root.error.text);
	call_root_deinit(&root);
	return r;
}

void cell_task_cancel(struct cell_call *task)
{
	call_root_cancel(task->root, CELL_CANCELLED);
}

bool cell_is_healthy(const struct cell_call *call)
{
	const struct runtime *rt = call->root->rt;

	return rt && rt->health[0] == '\0' && !rt->is_draining;
}

int cell_health_wait(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;

	return rt ? condition_wait(&rt->health_changed, call) : call->root->error.code;
}

int cell_drain_wait(struct cell_call *call)
{
	const struct runtime *rt = call->root->rt;
	int r = 0;

	while (r == 0 && !(rt && rt->is_draining))
		r = cell_health_wait(call);
	return r;
}

/* --- timers ---------------------------------------------------------------------------- */

struct cell_timer {
	struct wheel_timer timer;
	struct wheel *wheel;
	void (*on_due)(void *);
	void *userdata;
};

uint64_t cell_now_ns(void)
{
	return clock_now_ns();
}

static void on_timer(struct wheel_timer *due)
{
	struct cell_timer *timer = cell_container_of(due, struct cell_timer, timer);

	timer->on_due(timer->userdata);
}

struct cell_timer *cell_timer_new(struct cell_call *call, void (*on_due)(void *),
				  void *userdata)
{
	struct cell_timer *timer;

	if (!call->root->rt)
		return NULL;
	timer = malloc(sizeof *timer);
	if (!timer) {
		(void)no_memory(cell_error_slot(call), "a timer");
		return NULL;
	}
	*timer = (struct cell_timer){ .timer.on_due = on_timer,
				      .wheel = &call->root->rt->wheel,
				      .on_due = on_due,
				      .userdata = userdata };
	return timer;
}

void cell_timer_set(struct cell_timer *timer, uint64_t at_ns)
{
	if (at_ns == UINT64_MAX)
		wheel_disarm(timer->wheel, &timer->timer);
	else
		wheel_arm(timer->wheel, &timer->timer, at_ns);
}

void cell_timer_free(struct cell_timer *timer)
{
	if (timer)
		cell_timer_set(timer, UINT64_MAX);
	free(timer);
}
