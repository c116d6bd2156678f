/*
 * A condition variable for handlers and tasks: many wait, and all are woken together. Each
 * then checks its own condition again. A zeroed one is ready for use.
 */
#pragma once

#include <cell/internal/list.h>
#include <cell/server.h>

struct condition {
	struct list waiters;
};

struct condition_waiter {
	struct list node;
	struct cell_event event;
};

/* As condition_wait(); others may also set WAITER's event to end the wait. */
static inline int condition_wait_as(struct condition *condition, struct cell_call *call,
				    struct condition_waiter *waiter)
{
	int err;

	if (!condition->waiters.next)
		list_init(&condition->waiters);
	list_append(&condition->waiters, &waiter->node);
	err = cell_event_wait(call, &waiter->event);
	list_unlink(&waiter->node);
	return err;
}

/* Until the next condition_wake(). Returns what cell_event_wait() does. */
static inline int condition_wait(struct condition *condition, struct cell_call *call)
{
	struct condition_waiter waiter = { 0 };

	return condition_wait_as(condition, call, &waiter);
}

/* The same for at most MS milliseconds. Their end is no error. */
static inline int condition_wait_ms(struct condition *condition, struct cell_call *call,
				    uint64_t ms)
{
	struct cell_arena_mark mark = cell_mark(call);
	int err = condition_wait(condition, cell_within_ms(call, ms));

	cell_rewind(call, mark);
	return err == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call) ? 0 : err;
}

/* CONDITION may be freed right after this. */
static inline void condition_wake(struct condition *condition)
{
	struct condition_waiter *waiter;

	while ((waiter = list_first(&condition->waiters, struct condition_waiter, node))) {
		list_unlink(&waiter->node);
		cell_event_set(&waiter->event);
	}
}

/* A lock that a handler or task holds across its waits. A zeroed one is free. */
struct task_lock {
	bool is_held;
	struct condition released;
};

/* Returns 0, or what cell_event_wait() does: then it is not taken. */
static inline int task_lock_take(struct task_lock *lock, struct cell_call *call)
{
	int err = 0;

	while (!err && lock->is_held)
		err = condition_wait(&lock->released, call);
	lock->is_held |= !err;
	return err;
}

static inline void task_lock_release(struct task_lock *lock)
{
	lock->is_held = false;
	condition_wake(&lock->released);
}
