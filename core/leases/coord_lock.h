/* A place in the queue of a lock, and the task that keeps it. */
#pragma once

#include "../libcell/call/callstate.h"

#include <cell/coord.h>
#include <coord.cell.h>

/* The longest key of the key-value store. */
#define COORD_KEY_MAX 400

enum coord_lock_state { COORD_LOCK_WAITING, COORD_LOCK_HELD, COORD_LOCK_ENDED };

/* A database cell that has been told a lock's token. */
struct fence_claim {
	struct fence_claim *next;
	uint64_t version; /* of the row that has the token there */
	char cell[];
};

struct cell_lock {
	struct runtime *rt;
	struct coord_hold_request request;
	struct cell_lock_options options;
	struct cell_fence fence;
	enum coord_lock_state state;
	struct cell_error error; /* why it ended */
	uint64_t renewed_ns;     /* when the last renewal that succeeded was sent */
	struct wheel_timer expiry;
	struct list waiters; /* for the end of COORD_LOCK_WAITING */
	unsigned n_users;    /* it is freed when it has no user and no task */
	bool has_task;
	struct call_root *task; /* NULL unless it runs */
	struct fence_claim *claims;
	char name[CELL_COORD_NAME_MAX + 1];
	uint8_t key[COORD_KEY_MAX];
};

/* CALL without what cell_to() or a pool did to it. */
static inline struct cell_call coord_call(const struct cell_call *call)
{
	return (struct cell_call){ .root = call->root, .deadline_ns = call->deadline_ns };
}

/* Ask for a lock, without waiting. It has one user. NULL: the error is in CALL. */
struct cell_lock *coord_lock_new(struct cell_call *call, enum coord_kind kind,
				 const char *name, const struct cell_lock_options *options);
/* Wait until LOCK is granted: 0, or why not. Several calls may wait at once. */
int coord_lock_wait(struct cell_call *call, struct cell_lock *lock);
/* Whether a new request may help after ERR. *FAILURES starts at 0. */
bool coord_lock_may_retry(int err, unsigned *failures);
/* cell_lock_take() for any kind. */
int coord_lock_take(struct cell_call *call, enum coord_kind kind, const char *name,
		    const struct cell_lock_options *options, struct cell_lock **ret_lock);

struct cell_lock *coord_lock_ref(struct cell_lock *lock);
/* As cell_lock_release(), but never waits. The last user gives the lock up. */
void coord_lock_unref(struct cell_lock *lock);
