/*
 * What the wrappers of coord::mutex, ::leader_only and ::once call.
 *
 * A function that returns inside a transaction has written nothing yet. So its guard stays
 * until the transaction ends: the commit is fenced, and a once mark follows the commit.
 */
#include "lock.h"
#include "name.h"

#include <cell/origin.h>
#include <cell/personal_message.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define MARK_RETRY_MS 50

/* One attribute around a function that runs, or that has run in the open transaction. */
struct guard {
	struct guard *next;
	struct cell_lock *lock;
	bool is_left;       /* the function has returned */
	unsigned depth;     /* then: of the transaction that has its writes */
	bool has_succeeded; /* and they were not taken back */
	const void *reply;  /* of a handler under coord::once, or NULL */
};

/* A call's, innermost first. */
struct guards {
	struct guard *first;
};

static void on_end(void *state);
static void on_level_end(void *state, unsigned depth, int err);
static int on_txn_end(struct cell_call *call, void *state, int err);

static const struct cell_slot slot = { .size = sizeof(struct guards),
				       .on_end = on_end,
				       .on_level_end = on_level_end,
				       .on_txn_end = on_txn_end };

static bool is_held(const void *lock)
{
	return cell_lock_is_held(lock);
}

/* Databases keep these names. */
#define FENCE_KIND(name)                                                                     \
	{                                                                                    \
		"coord", name, "; a restore let tokens leap: see cell-coord(8)", is_held     \
	}
static const struct cell_table_fence_kind fence_kinds[] = {
	[COORD_KIND_MUTEX] = FENCE_KIND("mutex"),
	[COORD_KIND_LEADER] = FENCE_KIND("leader"),
	[COORD_KIND_ONCE] = FENCE_KIND("once"),
};

/* --- entering -------------------------------------------------------------------------- */

static struct guard *guard_first(const struct cell_call *call)
{
	const struct guards *guards = cell_slot_find(call, &slot);

	return guards ? guards->first : NULL;
}

static struct guard *guard_find(const struct cell_call *call, enum coord_kind kind,
				const char *name)
{
	struct guard *guard = guard_first(call);

	while (guard &&
	       (guard->lock->request.kind != kind || strcmp(guard->lock->name, name) != 0))
		guard = guard->next;
	return guard;
}

static struct guard *guard_running(const struct cell_call *call)
{
	struct guard *guard = guard_first(call);

	while (guard && guard->is_left)
		guard = guard->next;
	return guard;
}

static int fence_enter(struct cell_call *call, struct cell_lock *lock)
{
	if (!lock->table_fence)
		lock->table_fence =
			cell_table_fence_new(call, &fence_kinds[lock->request.kind], lock,
					     lock->name, lock->fence.token);
	return lock->table_fence ? cell_table_fence_enter(call, lock->table_fence) : -ENOMEM;
}

/* Takes LOCK over, also if it fails. */
static int guard_push(struct cell_call *call, struct cell_lock *lock, const void *reply)
{
	struct guards *guards = cell_slot_get(call, &slot);
	struct guard *guard = malloc(sizeof *guard);

	if (!guards || !guard || fence_enter(call, lock) < 0) {
		free(guard);
		cell_lock_release(call, lock);
		return cell_refuse(call, -ENOMEM, "no memory for a lock");
	}
	*guard = (struct guard){ .next = guards->first, .lock = lock, .reply = reply };
	guards->first = guard;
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
	cell_txn_give_way(call);
	return coord_lock_take(call, kind, name, options, ret_lock);
}

int cell_guard_mutex(struct cell_call *call, uint32_t lease_s, bool no_wait,
		     const char *format, ...)
{
	const struct cell_lock_options options = { .lease_s = lease_s, .no_wait = no_wait };
	struct cell_lock *lock = NULL;
	struct coord_name name;
	va_list args;
	int r;

	va_start(args, format);
	r = coord_name_print(call, &name, format, args);
	va_end(args);
	r = r ? r : guard_take(call, COORD_KIND_MUTEX, name.text, &options, &lock);
	return r ? r : guard_push(call, lock, NULL);
}

const struct cell_lock *cell_call_lock(const struct cell_call *call)
{
	const struct guard *guard = guard_running(call);

	return guard ? guard->lock : NULL;
}

/* --- the leader ------------------------------------------------------------------------ */

/* All calls of the process share one request, and the process keeps the lock it gets. */
static int lead(struct cell_call *call, struct cell_lock **shared, uint32_t lease_s)
{
	const struct cell_lock_options options = { .lease_s = lease_s, .no_wait = true };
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
	struct coord_shared *shared = coord_shared_get(call);
	unsigned failures = 0;
	int r;

	if (same)
		return guard_push(call, coord_lock_ref(same->lock), NULL);
	if (!shared)
		return cell_error(call)->code;
	do
		r = lead(call, &shared->leader, lease_s);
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
	struct coord_list_cursor cursor = coord_list(cell_to_default(call), &request);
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
		return cell_refuse(call, -ENOMEM, "no memory for the leader's name");
	*ret_call = cell_to(call, cell, instance);
	return 0;
}

/* --- once ------------------------------------------------------------------------------ */

/* CALL is a handler's. */
static const struct cell_message_type *reply_type(const struct cell_call *call)
{
	return cell_call_method(call)->out;
}

static int mark_get(struct cell_call *call, const char *name, void *reply, bool *ret_is_done)
{
	struct coord_mark mark;
	int r = coord_get_mark(cell_to_default(call),
			       &(struct coord_mark_name){ .name = name }, &mark);

	if (r == 0 && mark.done && reply)
		r = cell_personal_decode(call, reply_type(call),
					 (struct cell_bytes){ .at = mark.reply,
							      .len = mark.n_reply },
					 reply);
	if (r == 0)
		*ret_is_done = mark.done;
	return r;
}

struct marking {
	const struct cell_lock *lock;
	struct coord_set_mark_request request;
	const struct cell_personal_plan *plan; /* of the reply */
};

static int mark_try(struct cell_call *call, const struct marking *marking)
{
	struct coord_set_mark_request request = marking->request;
	struct cell_bytes reply = { .at = request.reply, .len = request.n_reply };
	const int r = cell_personal_seal_message(call, marking->plan,
						 CELL_PERSONAL_SEAL_OR_OMIT, &reply);

	if (r < 0)
		return r;
	request.reply = reply.at;
	request.n_reply = reply.len;
	return coord_set_mark(call, &request, &(struct coord_done){ 0 });
}

static int mark_send(struct cell_call *call, void *userdata)
{
	const struct marking *marking = userdata;
	int r;

	do
		r = mark_try(call, marking);
	while (r == CELL_UNAVAILABLE && cell_lock_is_held(marking->lock) &&
	       cell_sleep_ms(call, MARK_RETRY_MS) == 0);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "'%s' has run, but may run again",
				 marking->lock->name);
	return 0;
}

static int mark_set(struct cell_call *call, const struct guard *guard)
{
	struct marking marking = {
		.lock = guard->lock,
		.request = { .name = guard->lock->name,
			     .ticket = guard->lock->request.ticket },
	};

	if (guard->reply) {
		const struct cell_message_type *type = reply_type(call);
		uint8_t *bytes =
			cell_arena_alloc(cell_arena(call), type->bound(guard->reply));

		if (!bytes)
			return cell_refuse(call, -ENOMEM, "no memory for the reply of '%s'",
					   guard->lock->name);
		if (cell_personal_plan_of_reply(call, &marking.plan) < 0)
			return cell_error(call)->code;
		marking.request.reply = bytes;
		marking.request.n_reply = (size_t)(type->encode(guard->reply, bytes) - bytes);
	}
	/* The work is done, so the mark is set even if the caller has given up meanwhile. */
	return cell_call_apart(call, mark_send, &marking);
}

static int once_enter(struct cell_call *call, const char *name, uint32_t lease_s, void *reply,
		      bool *is_done)
{
	const struct cell_lock_options options = { .lease_s = lease_s };
	const struct guard *same = guard_find(call, COORD_KIND_ONCE, name);
	struct cell_lock *lock = NULL;
	int r;

	if (same && !same->is_left)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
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
	struct coord_name name;
	va_list args;
	int r;

	va_start(args, format);
	r = coord_name_print(call, &name, format, args);
	va_end(args);
	return r ? r : once_enter(call, name.text, lease_s, reply, ret_is_done);
}

/* --- leaving --------------------------------------------------------------------------- */

int cell_guard_leave(struct cell_call *call, int err)
{
	struct guard *guard = guard_running(call);

	cell_assert(guard);
	guard->is_left = true;
	guard->has_succeeded = err == 0;
	guard->depth = cell_txn_depth(call);
	return guard->depth ? err : on_txn_end(call, cell_slot_find(call, &slot), err);
}

static void on_level_end(void *state, unsigned depth, int err)
{
	const struct guards *guards = state;

	for (struct guard *guard = guards->first; guard; guard = guard->next)
		if (guard->depth == depth) {
			guard->depth--;
			guard->has_succeeded &= err == 0;
		}
}

static int on_txn_end(struct cell_call *call, void *state, int err)
{
	struct guards *guards = state;
	int result = err;

	for (struct guard **at = &guards->first, *guard; (guard = *at);) {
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
		cell_table_fence_leave(call, guard->lock->table_fence);
		cell_lock_release(call, guard->lock);
		free(guard);
	}
	return result;
}

static void on_end(void *state)
{
	struct guards *guards = state;

	for (struct guard *guard; (guard = guards->first); free(guard)) {
		guards->first = guard->next;
		coord_lock_unref(guard->lock);
	}
}
