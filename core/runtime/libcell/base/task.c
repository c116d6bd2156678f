#include "task.h"

#include "task_exceptions.h"

#include <cell/cell.h>
#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/*
 * A stack runs, waits within task_wait(), or is parked within task_switch_ready(). One
 * runs at a time. Those parked stand at a clean point of the outer loop, so any of them
 * can go on with it, and any but the first can be dropped.
 */
enum task_state { TASK_RUNNING, TASK_WAITING, TASK_PARKED };

/* After so many switches, parked stacks that none of them needed are dropped. */
#define SWITCHES_PER_REVIEW 1024

/* How far task_pool_trim_idle() has come with a stack since it began to wait. */
enum task_age { TASK_FRESH, TASK_SEEN, TASK_TRIMMED };

struct task {
	struct task_stack stack;
	struct task_pool *pool;
	enum task_state state;
	enum task_age age;
	struct task *parked_next;
	struct task *next; /* among all tasks of the process */
	struct task **link;
	bool has_trace;
	uint8_t trace[TASK_TRACE_SIZE];
};

struct task_pool {
	task_loop_fn *loop;
	void *userdata;
	struct task first; /* the stack that made the pool */
	struct task *current;

	struct task_wait *ready; /* first to go on */
	struct task_wait **ready_end;

	struct task *parked; /* last parked, first reused: its memory is warm */
	unsigned n_parked;
	unsigned n_parked_min; /* since the last review */
	unsigned n_switches;

	unsigned n_waiting, waits_max;
	unsigned n_trimmed; /* of those that wait */
	unsigned forbidden;

	struct task_exceptions exceptions;
};

/* The pool that this thread gave a trace last. A switch of stacks then costs nothing more. */
static _Thread_local __attribute__((tls_model("initial-exec")))
const struct task_pool *traced_pool;

/* ---- All tasks of the process: for task_pool_free() and scripts/gdb-tasks.py ---------- */

static struct task *task_all;
static atomic_flag task_all_lock = ATOMIC_FLAG_INIT;

static void all_lock(void)
{
	while (atomic_flag_test_and_set_explicit(&task_all_lock, memory_order_acquire))
		(void)sched_yield();
}

static void all_unlock(void)
{
	atomic_flag_clear_explicit(&task_all_lock, memory_order_release);
}

static void all_add(struct task *task)
{
	all_lock();
	task->next = task_all;
	task->link = &task_all;
	if (task_all)
		task_all->link = &task->next;
	task_all = task;
	all_unlock();
}

static void all_unlink(struct task *task)
{
	*task->link = task->next;
	if (task->next)
		task->next->link = task->link;
}

/* ---- Tasks ---------------------------------------------------------------------------- */

static void task_start(void *argument)
{
	struct task *task = argument;

	task_stack_begin(&task->stack);
	task->pool->exceptions.outermost = __builtin_return_address(0);
	task->pool->loop(task->pool->userdata);
	cell_assert(!"an outer loop has returned");
}

static struct task *task_new(struct task_pool *pool)
{
	struct task *task = calloc(1, sizeof *task);

	if (!task)
		return NULL;
	if (task_stack_init(&task->stack, task_start, task) < 0) {
		free(task);
		return NULL;
	}
	/* The handler that waits now may have changed the rounding for itself. */
	if (pool->current != &pool->first)
		task_stack_copy_modes(&task->stack, &pool->first.stack);
	task->pool = pool;
	all_add(task);
	return task;
}

static void task_free(struct task *task)
{
	all_lock();
	all_unlink(task);
	all_unlock();
	task_stack_deinit(&task->stack);
	free(task);
}

static void task_switch(struct task_pool *pool, struct task *to)
{
	struct task *from = pool->current;

	to->state = TASK_RUNNING;
	pool->current = to;
	task_stack_switch(&from->stack, &to->stack);
}

int task_pool_new(struct task_pool **ret_pool, task_loop_fn *loop, void *userdata,
		  unsigned waits_max, struct cell_error *err)
{
	struct task_pool *pool = calloc(1, sizeof *pool);

	if (!pool)
		return cell_fail(err, -ENOMEM, "creating a pool of stacks");
	pool->loop = loop;
	pool->userdata = userdata;
	pool->waits_max = waits_max;
	pool->ready_end = &pool->ready;
	pool->current = &pool->first;
	pool->first.pool = pool;
	task_exceptions_init(&pool->exceptions);
	task_stack_init_own(&pool->first.stack);
	all_add(&pool->first);
	*ret_pool = pool;
	return 0;
}

void task_pool_free(struct task_pool *pool)
{
	struct task *mine = NULL;

	if (!pool)
		return;
	cell_assert(task_is_on_first_stack(pool));
	if (traced_pool == pool)
		traced_pool = NULL;
	all_lock();
	for (struct task *task = task_all, *next; task; task = next) {
		next = task->next;
		if (task->pool != pool)
			continue;
		all_unlink(task);
		task->next = mine;
		mine = task;
	}
	all_unlock();
	while (mine) {
		struct task *task = mine;

		mine = task->next;
		task_stack_deinit(&task->stack);
		if (task != &pool->first)
			free(task);
	}
	free(pool);
}

/* ---- Parked stacks -------------------------------------------------------------------- */

static void park(struct task_pool *pool, struct task *task)
{
	task->state = TASK_PARKED;
	task->parked_next = pool->parked;
	pool->parked = task;
	pool->n_parked++;
}

static struct task *unpark(struct task_pool *pool)
{
	struct task *task = pool->parked;

	if (!task)
		return NULL;
	pool->parked = task->parked_next;
	if (--pool->n_parked < pool->n_parked_min)
		pool->n_parked_min = pool->n_parked;
	return task;
}

/* Drop up to N parked stacks; the first one can't be. */
static void drop_parked(struct task_pool *pool, unsigned n)
{
	struct task **at = &pool->parked;

	while (n > 0 && *at) {
		struct task *task = *at;

		if (task == &pool->first) {
			at = &task->parked_next;
			continue;
		}
		*at = task->parked_next;
		task_free(task);
		pool->n_parked--;
		n--;
	}
}

/*
 * How many handlers wait together goes up and down with the load. Dropping each stack as
 * it is parked would map and unmap with every wave; so what goes is what was parked all
 * through a whole period.
 */
static void review_parked(struct task_pool *pool)
{
	if (++pool->n_switches % SWITCHES_PER_REVIEW)
		return;
	if (pool->n_parked_min > TASK_PARKED_KEPT)
		drop_parked(pool, pool->n_parked_min - TASK_PARKED_KEPT);
	pool->n_parked_min = pool->n_parked;
}

bool task_pool_can_trim(const struct task_pool *pool)
{
	return pool->n_parked > TASK_PARKED_KEPT && pool->n_parked > pool->n_waiting;
}

void task_pool_trim(struct task_pool *pool)
{
	if (pool->n_parked > TASK_PARKED_KEPT)
		drop_parked(pool, pool->n_parked - TASK_PARKED_KEPT);
	for (struct task *task = pool->parked; task; task = task->parked_next)
		task_stack_trim(&task->stack);
	pool->n_parked_min = pool->n_parked;
}

/* ---- Waiting -------------------------------------------------------------------------- */

bool task_pool_can_trim_idle(const struct task_pool *pool)
{
	return pool->n_waiting - pool->n_trimmed > TASK_UNTRIMMED_MAX;
}

void task_pool_trim_idle(struct task_pool *pool)
{
	all_lock();
	for (struct task *task = task_all; task; task = task->next) {
		if (task->pool != pool || task == &pool->first || task->state != TASK_WAITING)
			continue;
		if (task->age == TASK_FRESH) {
			task->age = TASK_SEEN;
		} else if (task->age == TASK_SEEN) {
			task_stack_trim(&task->stack);
			task->age = TASK_TRIMMED;
			pool->n_trimmed++;
		}
	}
	all_unlock();
}

/* The loop is outside any catch block where it parks, so only a wait needs this. */
static __attribute__((noinline)) void switch_keeping_exceptions(struct task_pool *pool, struct task *to)
{
	struct task_exception_record *const *records = pool->exceptions.records;
	struct task_exception_record own[TASK_RUNTIMES_MAX];
	const unsigned n = pool->exceptions.n;

	for (unsigned i = 0; i < n; i++) {
		own[i] = *records[i];
		*records[i] = (struct task_exception_record){ 0 };
	}
	task_switch(pool, to);
	for (unsigned i = 0; i < n; i++)
		*records[i] = own[i];
}

int task_wait(struct task_pool *pool, struct task_wait *wait)
{
	struct task *self = pool->current, *next;
	bool is_counted = self != &pool->first;

	if (wait->is_ready)
		return 0;
	if (pool->forbidden)
		return -EDEADLK;
	if (is_counted && pool->n_waiting >= pool->waits_max)
		return CELL_RESOURCE_EXHAUSTED;
	next = unpark(pool);
	if (!next)
		next = task_new(pool);
	if (!next)
		return -ENOMEM;

	if (is_counted)
		task_exceptions_update(&pool->exceptions);
	wait->task = self;
	self->state = TASK_WAITING;
	self->age = TASK_FRESH;
	pool->n_waiting += is_counted;
	if (pool->exceptions.n)
		switch_keeping_exceptions(pool, next);
	else
		task_switch(pool, next);
	pool->n_waiting -= is_counted;
	pool->n_trimmed -= self->age == TASK_TRIMMED;
	return 0;
}

void task_wake(struct task_pool *pool, struct task_wait *wait)
{
	if (wait->is_ready)
		return;
	wait->is_ready = true;
	if (!wait->task)
		return;
	wait->next = NULL;
	*pool->ready_end = wait;
	pool->ready_end = &wait->next;
}

bool task_has_ready(const struct task_pool *pool)
{
	return pool->ready != NULL;
}

bool task_switch_ready(struct task_pool *pool)
{
	struct task_wait *wait = pool->ready;
	struct task *to;

	if (!wait || pool->forbidden)
		return false;
	pool->ready = wait->next;
	if (!pool->ready)
		pool->ready_end = &pool->ready;
	to = wait->task;
	wait->task = NULL;

	review_parked(pool);
	park(pool, pool->current);
	task_switch(pool, to);
	return true;
}

void task_forbid(struct task_pool *pool)
{
	pool->forbidden++;
}

void task_allow(struct task_pool *pool)
{
	cell_assert(pool->forbidden > 0);
	pool->forbidden--;
}

void task_set_trace(struct task_pool *pool, const uint8_t *id)
{
	traced_pool = pool;
	pool->current->has_trace = id != NULL;
	if (id)
		memcpy(pool->current->trace, id, TASK_TRACE_SIZE);
}

const uint8_t *task_trace(void)
{
	const struct task_pool *pool = traced_pool;

	return pool && !pool->forbidden && pool->current->has_trace ? pool->current->trace
								    : NULL;
}

bool task_is_on_first_stack(const struct task_pool *pool)
{
	return pool->current == &pool->first;
}

bool task_is_forbidden(const struct task_pool *pool)
{
	return pool->forbidden > 0;
}

unsigned task_pool_waiting(const struct task_pool *pool)
{
	return pool->n_waiting;
}

const uint8_t *task_pool_stack(const struct task_pool *pool)
{
	return pool->current->stack.base;
}
