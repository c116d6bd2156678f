/*
 * The holder's side of a lock. One task keeps a Hold stream open, so that coord sees this
 * process die, and renews the lease, so that the lease ends when this process stops. A timer
 * ends the lock here a little before the lease can end in the cluster.
 */
#include "lock.h"

#include <cell/origin.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define SECOND_NS       1000000000ull
#define LEASE_DEFAULT_S 10
/* The first answer may have to wait until coord and consensus have started. */
#define FIRST_ANSWER_S     10
#define RELEASE_TIMEOUT_MS 1000
#define RETRY_MS           50
/* Each takes two of a connection's calls. Waiters must leave room for the renewals. */
#define LOCKS_MAX 500

struct lock_waiter {
	struct lock_waiter *next;
	struct cell_event event;
};

static void on_close(void *state)
{
	struct coord_shared *shared = state;

	coord_lock_unref(shared->leader);
}

struct coord_shared *coord_shared_get(struct cell_call *call)
{
	static const struct cell_slot slot = { .size = sizeof(struct coord_shared),
					       .is_shared = true,
					       .on_end = on_close };

	return cell_slot_get(call, &slot);
}

static uint64_t lease_ns(const struct cell_lock *lock)
{
	return lock->request.lease_s * SECOND_NS;
}

/* A tenth early: clocks differ in speed, and the holder needs time to stop. */
static uint64_t expires_ns(const struct cell_lock *lock)
{
	return lock->renewed_ns + lease_ns(lock) / 10 * 9;
}

static void set_state(struct cell_lock *lock, enum coord_lock_state state)
{
	lock->state = state;
	for (struct lock_waiter *waiter = lock->waiters; waiter; waiter = waiter->next)
		cell_event_set(&waiter->event);
}

static void end(struct cell_lock *lock, int code, const char *why)
{
	/* A taker that has not yet seen the grant gets an error instead. */
	bool is_lost = lock->state == COORD_LOCK_HELD && !lock->waiters;

	if (lock->state == COORD_LOCK_ENDED)
		return;
	(void)cell_fail(&lock->error, code, "%s", why);
	cell_timer_set(lock->expiry, UINT64_MAX);
	set_state(lock, COORD_LOCK_ENDED);
	if (is_lost && code != CELL_CANCELLED && lock->options.on_lost)
		lock->options.on_lost(lock->options.userdata);
}

static void on_expiry(void *userdata)
{
	struct cell_lock *lock = userdata;

	if (lock->request.resumes)
		end(lock, CELL_ABORTED, "the lease was not renewed in time");
	else
		end(lock, CELL_UNAVAILABLE, "coord does not answer");
}

static void free_if_unused(struct cell_lock *lock)
{
	if (lock->n_users || lock->has_task)
		return;
	cell_table_fence_free(lock->table_fence);
	cell_timer_free(lock->expiry);
	free(lock);
}

/* --- the task -------------------------------------------------------------------------- */

/* Tries until it succeeds or the lock has ended. */
static void renew(struct cell_call *call, struct cell_lock *lock)
{
	const struct coord_ticket ticket = { .ticket = lock->request.ticket };

	while (lock->state != COORD_LOCK_ENDED) {
		struct cell_arena_mark mark = cell_mark(call);
		uint64_t sent_ns = cell_now_ns();
		int r = coord_keep(call, &ticket, &(struct coord_done){ 0 });

		cell_rewind(call, mark);
		if (r == 0) {
			lock->renewed_ns = sent_ns;
			return;
		}
		if (r != CELL_ABORTED)
			r = cell_sleep_ms(call, RETRY_MS);
		if (r < 0)
			end(lock, r, cell_error(call)->text);
	}
}

static void take_standing(struct cell_call *call, struct cell_lock *lock,
			  const struct coord_standing *standing)
{
	if (!standing->n_key || standing->n_key > sizeof lock->key) {
		end(lock, CELL_INTERNAL, "coord sent a key of a wrong length");
		return;
	}
	if (!lock->request.resumes) {
		memcpy(lock->key, standing->key, standing->n_key);
		lock->fence.n_key = standing->n_key;
		lock->fence.token = standing->token;
		lock->fence.created = standing->created;
		lock->request.resumes = true;
	}
	if (cell_now_ns() - lock->renewed_ns > lease_ns(lock) / 8)
		renew(call, lock);
	if (lock->state == COORD_LOCK_ENDED)
		return;
	cell_timer_set(lock->expiry, expires_ns(lock));
	if (standing->held)
		set_state(lock, COORD_LOCK_HELD);
}

/* One Hold, to its end. A lost lock keeps the stream until its user has stopped working. */
static void hold(struct cell_call *call, struct cell_lock *lock)
{
	struct coord_hold_cursor cursor = coord_hold(call, &lock->request);
	int r;

	for (const struct coord_standing *standing; (standing = coord_hold_next(&cursor));)
		take_standing(call, lock, standing);
	r = coord_hold_end(&cursor);
	if (r != CELL_ABORTED && (r == 0 || lock->request.resumes))
		r = cell_sleep_ms(call, RETRY_MS);
	if (r < 0)
		end(lock, r, cell_error(call)->text);
}

static void keep(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_lock *lock = userdata;

	lock->task = call;
	cell_idle_begin(call);
	while (lock->state != COORD_LOCK_ENDED) {
		hold(call, lock);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	lock->task = NULL;
	lock->has_task = false;
	lock->shared->n_locks--;
	free_if_unused(lock);
}

/* --- taking and releasing -------------------------------------------------------------- */

static int start(struct cell_call *call, struct cell_lock *lock, enum coord_kind kind,
		 const char *name)
{
	size_t len = strlen(name);
	uint64_t ticket;
	int r;

	if (len > CELL_COORD_NAME_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a name of %zu bytes, limit %d", len, CELL_COORD_NAME_MAX);
	if (lock->shared->n_locks >= LOCKS_MAX)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				      "this process holds or waits for %d locks already",
				      LOCKS_MAX);
	if (getrandom(&ticket, sizeof ticket, 0) != sizeof ticket)
		return cell_refuse(call, -errno, "a random number");
	memcpy(lock->name, name, len);
	lock->fence = (struct cell_fence){ .name = lock->name, .key = lock->key };
	lock->request = (struct coord_hold_request){
		.kind = kind,
		.name = lock->name,
		.ticket = ticket >> 1 | 1,
		.lease_s = lock->options.lease_s ? lock->options.lease_s : LEASE_DEFAULT_S,
		.no_wait = lock->options.no_wait,
		.program = cell_program_name(call),
		.pid = (uint32_t)getpid(),
	};
	r = cell_spawn_task(call, keep, lock);
	if (r < 0)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, r,
				      "no task to keep the lock '%s'", name);
	lock->has_task = true;
	lock->shared->n_locks++;
	lock->renewed_ns = cell_now_ns();
	cell_timer_set(lock->expiry, lock->renewed_ns + FIRST_ANSWER_S * SECOND_NS);
	return 0;
}

struct cell_lock *coord_lock_new(struct cell_call *call, enum coord_kind kind,
				 const char *name, const struct cell_lock_options *options)
{
	struct coord_shared *shared = coord_shared_get(call);
	struct cell_lock *lock;

	if (!shared)
		return NULL;
	lock = malloc(sizeof *lock);
	if (!lock) {
		(void)cell_refuse(call, -ENOMEM, "no memory for a lock");
		return NULL;
	}
	*lock = (struct cell_lock){ .shared = shared, .n_users = 1 };
	if (options)
		lock->options = *options;
	lock->expiry = cell_timer_new(call, on_expiry, lock);
	if (lock->expiry && start(call, lock, kind, name) == 0)
		return lock;
	cell_timer_free(lock->expiry);
	free(lock);
	return NULL;
}

/* The place in LOCK's queue that points to WAITER; for NULL, its end. */
static struct lock_waiter **place_of(struct cell_lock *lock, const struct lock_waiter *waiter)
{
	struct lock_waiter **at = &lock->waiters;

	while (*at != waiter)
		at = &(*at)->next;
	return at;
}

/* A full coord, a missing cluster and a missing grant are not the request's fault. */
static enum cell_origin origin_of(int code)
{
	if (code == CELL_RESOURCE_EXHAUSTED || code == CELL_FAILED_PRECONDITION ||
	    code == CELL_PERMISSION_DENIED)
		return CELL_ORIGIN_SERVER;
	return CELL_ORIGIN_OTHER;
}

int coord_lock_wait(struct cell_call *call, struct cell_lock *lock)
{
	struct lock_waiter waiter = { 0 };
	int r = 0;

	*place_of(lock, NULL) = &waiter;
	while (r == 0 && lock->state == COORD_LOCK_WAITING)
		r = cell_event_wait(call, &waiter.event);
	if (r == 0 && !cell_lock_is_held(lock))
		on_expiry(lock);
	*place_of(lock, &waiter) = waiter.next;
	if (r == CELL_RESOURCE_EXHAUSTED)
		return cell_wrap(cell_error_slot(call), r, "the lock '%s'", lock->name);
	if (r < 0)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, r,
				      "waiting for the lock '%s': %s", lock->name,
				      cell_status_name(r));
	r = lock->error.code;
	return r ? cell_refuse_as(call, origin_of(r), r, "%s", lock->error.text) : 0;
}

/* A waiter that lost its place queues again. A coord that died has a successor. */
bool coord_lock_may_retry(int err, unsigned *failures)
{
	return err == CELL_ABORTED || (err == CELL_UNAVAILABLE && ++*failures < 2);
}

int coord_lock_take(struct cell_call *call, enum coord_kind kind, const char *name,
		    const struct cell_lock_options *options, struct cell_lock **ret_lock)
{
	unsigned failures = 0;
	int r;

	do {
		struct cell_lock *lock = coord_lock_new(call, kind, name, options);

		if (!lock)
			return cell_error(call)->code;
		r = coord_lock_wait(call, lock);
		if (r == 0)
			*ret_lock = lock;
		else
			cell_lock_release(call, lock);
	} while (coord_lock_may_retry(r, &failures));
	return r;
}

int cell_lock_take(struct cell_call *call, const char *name,
		   const struct cell_lock_options *options, struct cell_lock **ret_lock)
{
	return coord_lock_take(call, COORD_KIND_MUTEX, name, options, ret_lock);
}

const struct cell_fence *cell_lock_fence(const struct cell_lock *lock)
{
	return &lock->fence;
}

uint64_t cell_lock_left_ns(const struct cell_lock *lock)
{
	uint64_t now_ns = cell_now_ns(), end_ns = expires_ns(lock);

	return lock->state == COORD_LOCK_HELD && now_ns < end_ns ? end_ns - now_ns : 0;
}

bool cell_lock_is_held(const struct cell_lock *lock)
{
	return cell_lock_left_ns(lock) > 0;
}

struct cell_lock *coord_lock_ref(struct cell_lock *lock)
{
	lock->n_users++;
	return lock;
}

void coord_lock_unref(struct cell_lock *lock)
{
	if (!lock || --lock->n_users)
		return;
	end(lock, CELL_CANCELLED, "released");
	if (lock->task)
		cell_task_cancel(lock->task);
	free_if_unused(lock);
}

/* If this fails, the end of the stream or of the lease releases the lock. */
static void say_release(struct cell_call *call, struct cell_lock *lock)
{
	const struct coord_ticket ticket = { .ticket = lock->request.ticket };
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_error error = *cell_error(call);

	end(lock, CELL_CANCELLED, "released");
	(void)coord_release(cell_within_ms(cell_to_default(call), RELEASE_TIMEOUT_MS),
			    &ticket, &(struct coord_done){ 0 });
	cell_rewind(call, mark);
	*cell_error_slot(call) = error;
}

void cell_lock_release(struct cell_call *call, struct cell_lock *lock)
{
	/* A coord that died may have queued the request without saying so. */
	if (lock && lock->n_users == 1 &&
	    (lock->request.resumes || lock->error.code == CELL_UNAVAILABLE))
		say_release(call, lock);
	coord_lock_unref(lock);
}
