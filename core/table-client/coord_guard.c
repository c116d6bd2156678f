/*
 * What the wrappers of coord:: attributes call.
 *
 * A function that returns inside a transaction has written nothing yet. So its guard stays
 * until the transaction ends: the commit is fenced, and a once mark follows the commit.
 */
#include "coord_guard.h"

#include "../libcell/base/clock.h"
#include "../leases/coord_lock.h"
#include "../libcell/call/server.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE     (CELL_COORD_NAME_MAX + 1)
#define MARK_RETRY_MS 50

/* --- names ----------------------------------------------------------------------------- */

const char *cell_coord_program(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct connection *control;

	if (!rt)
		return "";
	/* cellcore tells a cell its name. If it cannot be reached, neither can coord. */
	if (!rt->control)
		(void)runtime_control(rt, call, clock_coarse_ns() + rt->call_timeout_ns,
				      &control);
	return *rt->cell ? rt->cell : rt->program;
}

const char *cell_coord_hex(char *out, const uint8_t *bytes, size_t n)
{
	return sodium_bin2hex(out, 2 * n + 1, bytes, n);
}

__attribute__((format(printf, 3, 0))) static int name_print(struct cell_call *call,
							    char name[static NAME_SIZE],
							    const char *format, va_list args)
{
	int len = vsnprintf(name, NAME_SIZE, format, args);

	if (len < 0 || len > CELL_COORD_NAME_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a coord:: attribute makes a name of %d bytes, limit %d",
				   len, CELL_COORD_NAME_MAX);
	return 0;
}

/* --- entering -------------------------------------------------------------------------- */

static struct guard *guard_find(const struct cell_call *call, enum coord_kind kind,
				const char *name)
{
	struct guard *guard = call->root->tables ? call->root->tables->guards : NULL;

	while (guard &&
	       (guard->lock->request.kind != kind || strcmp(guard->lock->name, name) != 0))
		guard = guard->next;
	return guard;
}

static struct guard *guard_running(const struct cell_call *call)
{
	struct guard *guard = call->root->tables ? call->root->tables->guards : NULL;

	while (guard && guard->is_left)
		guard = guard->next;
	return guard;
}

/* Takes LOCK over, also if it fails. */
static int guard_push(struct cell_call *call, struct cell_lock *lock, const void *reply)
{
	struct call_tables *tables = call->root->tables;
	struct guard *guard = malloc(sizeof *guard);

	if (!guard) {
		cell_lock_release(call, lock);
		return no_memory(cell_error_slot(call), "a lock");
	}
	*guard = (struct guard){ .next = tables->guards, .lock = lock, .reply = reply };
	tables->guards = guard;
	return 0;
}

/* A call that has the lock already shares it. */
static int guard_take(struct cell_call *call, enum coord_kind kind, const char *name,
		      const struct cell_lock_options *options, struct cell_lock **ret_lock)
{
	struct guard *same = guard_find(call, kind, name);

	if (same) {
		*ret_lock = coord_lock_ref(same->lock);
		return 0;
	}
	if (!call_tables_get(call))
		return -ENOMEM;
	/* The holder may be waiting for our turn at a row. */
	table_turns_leave(call->root);
	return coord_lock_take(call, kind, name, options, ret_lock);
}

int cell_guard_mutex(struct cell_call *call, uint32_t lease_s, bool no_wait,
		     const char *format, ...)
{
	const struct cell_lock_options options = { .lease_s = lease_s, .no_wait = no_wait };
	struct cell_lock *lock = NULL;
	char name[NAME_SIZE];
	va_list args;
	int r;

	va_start(args, format);
	r = name_print(call, name, format, args);
	va_end(args);
	r = r ? r : guard_take(call, COORD_KIND_MUTEX, name, &options, &lock);
	return r ? r : guard_push(call, lock, NULL);
}

const struct cell_lock *cell_call_lock(const struct cell_call *call)
{
	const struct guard *guard = guard_running(call);

	return guard ? guard->lock : NULL;
}

/* --- the leader ------------------------------------------------------------------------ */

/* All calls of the process share one request, and the process keeps the lock it gets. */
static int lead(struct cell_call *call, uint32_t lease_s)
{
	const struct cell_lock_options options = { .lease_s = lease_s, .no_wait = true };
	struct cell_lock **shared = &call->root->rt->tables->leader;
	struct cell_lock *lock;
	int r;

	if (!*shared)
		*shared = coord_lock_new(call, COORD_KIND_LEADER, cell_coord_program(call),
					 &options);
	if (!*shared)
		return cell_error(call)->code;
	lock = coord_lock_ref(*shared);
	r = lock->state == COORD_LOCK_ENDED ? CELL_ABORTED : coord_lock_wait(call, lock);
	if (r == 0)
		return guard_push(call, lock, NULL);
	if (*shared == lock && lock->state == COORD_LOCK_ENDED)
		coord_lock_unref(cell_steal(shared));
	cell_lock_release(call, lock);
	return r;
}

int cell_guard_leader(struct cell_call *call, uint32_t lease_s)
{
	struct guard *same = guard_find(call, COORD_KIND_LEADER, cell_coord_program(call));
	unsigned failures = 0;
	int r;

	if (same)
		return guard_push(call, coord_lock_ref(same->lock), NULL);
	if (!call_tables_get(call))
		return -ENOMEM;
	do
		r = lead(call, lease_s);
	while (coord_lock_may_retry(r, &failures));
	/* Followers ignore FAILED_PRECONDITION, so it must not hide a missing cluster. */
	if (r == CELL_FAILED_PRECONDITION)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no leader");
	if (r == CELL_ALREADY_EXISTS)
		return cell_wrap(cell_error_slot(call), CELL_FAILED_PRECONDITION,
				 "not the leader");
	return r;
}

int cell_to_leader(struct cell_call *call, const char *cell, struct cell_call **ret_call)
{
	const struct coord_list_request request = { .kind = COORD_KIND_LEADER, .name = cell };
	struct cell_call own = coord_call(call);
	struct coord_list_cursor cursor = coord_list(&own, &request);
	const struct coord_entry *entry = coord_list_next(&cursor);
	uint64_t instance = entry && entry->holder ? entry->holder->instance : 0;
	int r;

	if (instance)
		cell = cell_arena_printf(cell_arena(call), "%s@%s", cell,
					 entry->holder->node);
	r = coord_list_end(&cursor);
	if (r < 0)
		return r;
	if (!cell)
		return no_memory(cell_error_slot(call), "the leader's name");
	*ret_call = cell_to(call, cell, instance);
	return 0;
}

/* --- once ------------------------------------------------------------------------------ */

/* CALL is a handler's. */
static const struct cell_message_type *reply_type(const struct cell_call *call)
{
	return cell_container_of(call->root, struct served, root)->entry->method->out;
}

static int mark_get(struct cell_call *call, const char *name, void *reply, bool *ret_is_done)
{
	struct cell_call own = coord_call(call);
	struct coord_mark mark;
	int r = coord_get_mark(&own, &(struct coord_mark_name){ .name = name }, &mark);

	if (r == 0 && mark.done && reply)
		r = reply_type(call)->decode(reply, mark.reply, mark.n_reply, 0,
					     cell_arena(call), cell_error_slot(call));
	if (r == 0)
		*ret_is_done = mark.done;
	return r;
}

/* The work is done, so the mark is set even if the caller has given up meanwhile. */
static int mark_send(struct cell_call *call, const struct cell_lock *lock,
		     const struct coord_set_mark_request *request)
{
	struct call_root root = { 0 };
	int r;

	cell_arena_init(&root.arena, 0);
	call_root_init(&root, lock->rt, call->root->peer, UINT64_MAX);
	do
		r = coord_set_mark(&root.call, request, &(struct coord_done){ 0 });
	while (r == CELL_UNAVAILABLE && cell_lock_is_held(lock) &&
	       cell_sleep_ms(&root.call, MARK_RETRY_MS) == 0);
	if (r < 0)
		(void)cell_refuse(call, r, "'%s' has run, but may run again: %s", lock->name,
				  root.error.text);
	call_root_deinit(&root);
	return r;
}

static int mark_set(struct cell_call *call, const struct guard *guard)
{
	struct coord_set_mark_request request = { .name = guard->lock->name,
						  .ticket = guard->lock->request.ticket };

	if (guard->reply) {
		const struct cell_message_type *type = reply_type(call);
		uint8_t *bytes =
			cell_arena_alloc(cell_arena(call), type->bound(guard->reply));

		if (!bytes)
			return no_memory(cell_error_slot(call), "the reply of '%s'",
					 request.name);
		request.reply = bytes;
		request.n_reply = (size_t)(type->encode(guard->reply, bytes) - bytes);
	}
	return mark_send(call, guard->lock, &request);
}

static int once_enter(struct cell_call *call, const char *name, uint32_t lease_s, void *reply,
		      bool *is_done)
{
	const struct cell_lock_options options = { .lease_s = lease_s };
	const struct guard *same = guard_find(call, COORD_KIND_ONCE, name);
	struct cell_lock *lock = NULL;
	int r;

	if (same && !same->is_left)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "'%s' must run only once, but calls itself", name);
	*is_done = same && same->has_succeeded;
	r = *is_done ? 0 : mark_get(call, name, reply, is_done);
	if (r < 0 || *is_done)
		return r;
	r = guard_take(call, COORD_KIND_ONCE, name, &options, &lock);
	/* The holder before us may have done it. */
	r = r ? r : mark_get(call, name, reply, is_done);
	if (r == 0 && !*is_done)
		return guard_push(call, lock, reply);
	cell_lock_release(call, lock);
	return r;
}

int cell_guard_once(struct cell_call *call, uint32_t lease_s, void *reply, bool *ret_is_done,
		    const char *format, ...)
{
	char name[NAME_SIZE];
	va_list args;
	int r;

	va_start(args, format);
	r = name_print(call, name, format, args);
	va_end(args);
	return r ? r : once_enter(call, name, lease_s, reply, ret_is_done);
}

/* --- leaving --------------------------------------------------------------------------- */

int cell_guard_leave(struct cell_call *call, int err)
{
	struct guard *guard = guard_running(call);

	cell_assert(guard);
	guard->is_left = true;
	guard->has_succeeded = err == 0;
	guard->level = call_txn(call)->level;
	return guard->level ? err : guards_txn_end(call, err);
}

void guards_level_end(struct cell_call *call, int err)
{
	const struct txn_level *level = call_txn(call)->level;

	for (struct guard *guard = call->root->tables->guards; guard; guard = guard->next)
		if (guard->level == level) {
			guard->level = level->outer;
			guard->has_succeeded &= err == 0;
		}
}

int guards_txn_end(struct cell_call *call, int err)
{
	int result = err;

	for (struct guard **at = &call->root->tables->guards, *guard; (guard = *at);) {
		if (!guard->is_left) {
			at = &guard->next;
			continue;
		}
		if (!err && guard->has_succeeded &&
		    guard->lock->request.kind == COORD_KIND_ONCE) {
			int r = mark_set(call, guard);

			result = r < 0 ? r : result;
		}
		*at = guard->next;
		cell_lock_release(call, guard->lock);
		free(guard);
	}
	return result;
}

void guards_drop(struct call_tables *tables)
{
	while (tables->guards) {
		struct guard *guard = tables->guards;

		tables->guards = guard->next;
		coord_lock_unref(guard->lock);
		free(guard);
	}
}

/* --- rate limits ----------------------------------------------------------------------- */

int cell_coord_admit(struct cell_call *call, uint32_t limit, uint32_t period_ms,
		     const char *format, ...)
{
	char name[NAME_SIZE];
	struct coord_admit_request request = { .name = name,
					       .limit = limit,
					       .period_ms = period_ms };
	bool was_repeatable = call_has_txn(call) && call_txn(call)->is_repeatable;
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_call own = coord_call(call);
	va_list args;
	int r;

	va_start(args, format);
	r = name_print(call, name, format, args);
	va_end(args);
	r = r ? r : coord_admit(&own, &request, &(struct coord_done){ 0 });
	cell_rewind(call, mark);
	/* A transaction may still run again: that run counts, too. */
	if (was_repeatable)
		call_txn(call)->is_repeatable = true;
	return r;
}
