/*
 * Locks over a whole mesh, from the cell coord. See coord-macros(7).
 *
 * A task of the program renews a lock's lease, so the loop must run: it does during every wait
 * of libcell. Functions that ask coord return CELL_UNAVAILABLE if the consensus cluster has no
 * majority, and CELL_FAILED_PRECONDITION if there is no cluster.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

struct cell_lock;

struct cell_lock_options {
	uint32_t lease_s; /* how long a silent holder keeps the lock; 0 = 10 */
	bool no_wait;
	/* Runs once, from the loop, if the lock is lost while held. It must not wait. */
	void (*on_lost)(void *userdata);
	void *userdata;
};

/* What proves to a store that a writer holds a lock. */
struct cell_fence {
	const char *name;
	uint64_t token; /* larger than that of every earlier holder */
	/* In the key-value store, KEY has this CREATED revision while the lock is held. */
	const uint8_t *key;
	size_t n_key;
	uint64_t created;
};

/*
 * Take the mutex NAME. Waits for its turn until CALL's deadline, or for ever if there is none.
 * OPTIONS may be NULL. The lock outlives CALL: release it before the root call is closed.
 *
 * Returns 0, CELL_ALREADY_EXISTS if another holds it and no_wait is set (the text says who),
 * CELL_DEADLINE_EXCEEDED or CELL_CANCELLED.
 */
int cell_lock_take(struct cell_call *call, const char *name,
		   const struct cell_lock_options *options, struct cell_lock **ret_lock);

/* Lives as long as LOCK. */
const struct cell_fence *cell_lock_fence(const struct cell_lock *lock);

/* False once the lease may have ended. Asks nobody. */
bool cell_lock_is_held(const struct cell_lock *lock);

/* Release and free LOCK, which may be lost or NULL. Waits briefly; keeps CALL's error. */
void cell_lock_release(struct cell_call *call, struct cell_lock *lock);

#ifdef __cplusplus
}
#endif
