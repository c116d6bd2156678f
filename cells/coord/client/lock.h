/* A place in the queue of a lock, and the task that keeps it. */
#pragma once

#include <cell/cell.h>
#include <cell/extend.h>
#include <coord.cell.h>

/* The longest key of the key-value store. */
#define COORD_KEY_MAX 400

enum coord_lock_state { COORD_LOCK_WAITING, COORD_LOCK_HELD, COORD_LOCK_ENDED };

/* What all calls of a cell_open() share. */
struct coord_shared {
	unsigned n_locks;         /* held or waited for */
	struct cell_lock *leader; /* of coord::leader_only: held, lost or being taken */
};

struct cell_lock {
	struct coord_shared *shared;
	struct coord_hold_request request;
	struct cell_lock_options options;
	struct cell_fence fence;
	enum coord_lock_state state;
	struct cell_error error; /* why it ended */
	uint64_t renewed_ns;     /* when the last renewal that succeeded was sent */
	struct cell_timer *expiry;
	struct lock_waiter *waiters; /* for the end of COORD_LOCK_WAITING */
	unsigned n_users;            /* it is freed when it has no user and no task */
	bool has_task;
	struct cell_call *task;               /* NULL unless it runs */
	struct cell_table_fence *table_fence; /* NULL until an attribute has it */
	char name[CELL_COORD_NAME_MAX + 1];
	uint8_t key[COORD_KEY_MAX];
};

/* NULL: the error is in CALL. */
struct coord_shared *coord_shared_get(struct cell_call *call);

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
