/*
 * Locks over a whole mesh, from the cell coord. See coord-macros(7).
 *
 * A task of the program renews a lock's lease, so the loop must run: it does during every
 * wait of libcell. Functions that ask coord return CELL_UNAVAILABLE if the consensus cluster
 * has no majority, and CELL_FAILED_PRECONDITION if there is no cluster.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_COORD_NAME_MAX 200 /* bytes */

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
 * Take the mutex NAME. Waits for its turn until CALL's deadline, or for ever if there is
 * none. OPTIONS may be NULL. The lock outlives CALL: release it before the root call is
 * closed. It does not fence tables; coord::mutex does.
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
/* How long it is held from now without a renewal; 0 if it is not. Asks nobody. */
uint64_t cell_lock_left_ns(const struct cell_lock *lock);

/* Release and free LOCK, which may be lost or NULL. Waits briefly; keeps CALL's error. */
void cell_lock_release(struct cell_call *call, struct cell_lock *lock);

/* The lock of the innermost coord:: attribute around the running function, or NULL. */
const struct cell_lock *cell_call_lock(const struct cell_call *call);

/*
 * As cell_to(), to the instance of CELL that runs its coord::leader_only functions. If none
 * leads yet, to any instance, which then becomes the leader. *ret_call lives in CALL.
 */
int cell_to_leader(struct cell_call *call, const char *cell, struct cell_call **ret_call);

/* --- what generated wrappers call ------------------------------------------------------ */

/*
 * Put CALL under a lock, which fences its tables. FORMAT makes the name. After 0, run the
 * function and pass its result through cell_guard_leave().
 */
int cell_guard_leader(struct cell_call *call, uint32_t lease_s);
int cell_guard_mutex(struct cell_call *call, uint32_t lease_s, bool no_wait,
		     const char *format, ...) __attribute__((format(printf, 4, 5)));
/*
 * The same, unless *ret_is_done: then there is nothing to run or leave, and REPLY has the
 * first reply. REPLY is the running handler's, or NULL.
 */
int cell_guard_once(struct cell_call *call, uint32_t lease_s, void *reply, bool *ret_is_done,
		    const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Returns ERR, or why a once mark was not set. A transaction keeps the lock until it ends. */
int cell_guard_leave(struct cell_call *call, int err);

/* Count one call: 0, or CELL_RESOURCE_EXHAUSTED. */
int cell_coord_admit(struct cell_call *call, uint32_t limit, uint32_t period_ms,
		     const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Parts of names: this cell or program; N bytes as digits in OUT, which has 2 N + 1. */
const char *cell_coord_program(struct cell_call *call);
const char *cell_coord_hex(char *out, const uint8_t *bytes, size_t n);

#ifdef __cplusplus
}
#endif
