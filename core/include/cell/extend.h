/*
 * For the run-time libraries of providers: state that ends with a call, and what else such a
 * library needs of libcell. See cell_extend(3). Nothing here waits, unless it says so.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- slots ----------------------------------------------------------------------------- */

/* A kind of state. It is static: its address is its key. Each callback may be NULL. */
struct cell_slot {
	size_t size;
	/* One state for all calls of a cell_open(), in place of one for each call. */
	bool is_shared;
	/* The call ends, or cell_close() does. STATE is freed next. Must not wait. */
	void (*on_end)(void *state);
	/*
	 * The transaction at DEPTH ends with ERR inside another, or is about to run again.
	 * Nothing is committed yet. Must not wait. Not for a shared slot.
	 */
	void (*on_level_end)(void *state, unsigned depth, int err);
	/*
	 * The outermost transaction has ended with ERR. Returns ERR, or another error for the
	 * caller. May wait. Not for a shared slot.
	 */
	int (*on_txn_end)(struct cell_call *call, void *state, int err);
	void *reserved[3]; /* NULL */
};

/* CALL's state of that kind, zeroed at first. NULL: the error is in CALL. */
void *cell_slot_get(struct cell_call *call, const struct cell_slot *slot);
/* The same, but NULL if nobody has asked for it yet. */
void *cell_slot_find(const struct cell_call *call, const struct cell_slot *slot);

/* --- calls and tasks ------------------------------------------------------------------- */

/* The method that CALL's handler serves. NULL in a task or a root call. */
const struct cell_method *cell_call_method(const struct cell_call *call);

/* The name that cell_open() got. */
const char *cell_program_name(const struct cell_call *call);
/* This cell's name, or else the program's. May wait for cellcore, once. */
const char *cell_own_name(struct cell_call *call);

/* CALL without what cell_to() or a pool did to it. Lives in CALL. */
struct cell_call *cell_to_default(struct cell_call *call);

/*
 * Run FN in a call of its own, which has CALL's peer, but no deadline, transaction or
 * cancellation. Returns FN's result; CALL gets the text of an error.
 */
int cell_call_apart(struct cell_call *call, int (*fn)(struct cell_call *, void *),
		    void *userdata);

/* End the wait of a running task, and all its later ones, with CELL_CANCELLED. */
void cell_task_cancel(struct cell_call *task);

/*
 * Between the two, this handler or task only waits for what others may say: draining does not
 * wait for it, and cell_close() cancels it. For streams that go on as long as the node does.
 */
void cell_idle_begin(struct cell_call *call);
void cell_idle_end(struct cell_call *call);

struct cell_stream;

/*
 * Whether a client's STREAM has an item that nobody has received yet, or has ended. This
 * counts all that a server on this node has sent until now. Any handler of the thread may
 * ask, to learn whether the task that reads STREAM is behind. Never waits.
 */
bool cell_stream_is_readable(struct cell_stream *stream);

/* False after cell_set_health() with a reason, and while the program drains. */
bool cell_is_healthy(const struct cell_call *call);
/* Wait until that may have changed. Returns as cell_event_wait(). */
int cell_health_wait(struct cell_call *call);

/* --- timers ---------------------------------------------------------------------------- */

struct cell_timer;

/* The monotonic clock. */
uint64_t cell_now_ns(void);

/*
 * A timer of CALL's loop. ON_DUE must not wait. It outlives CALL: free it before cell_close()
 * returns. NULL: the error is in CALL.
 */
struct cell_timer *cell_timer_new(struct cell_call *call, void (*on_due)(void *),
				  void *userdata);
/* Fire once at AT_NS of cell_now_ns(), and not at an earlier setting. UINT64_MAX: never. */
void cell_timer_set(struct cell_timer *timer, uint64_t at_ns);
/* TIMER may be NULL. */
void cell_timer_free(struct cell_timer *timer);

/* --- transactions ---------------------------------------------------------------------- */

/* How many transactions are open in CALL, one inside the other. */
unsigned cell_txn_depth(const struct cell_call *call);

/* Call it before a wait for another call: that one may be queued behind CALL for a row. */
void cell_txn_give_way(struct cell_call *call);

/*
 * Whether CALL's transaction may run again after a conflict. A call of a method that is not
 * idempotent forbids that. If repeating it does no harm, ask before it and allow it
 * afterwards.
 */
bool cell_txn_is_repeatable(const struct cell_call *call);
void cell_txn_allow_repeat(struct cell_call *call);

/* --- fencing of tables ----------------------------------------------------------------- */

/* Databases refuse the reads and commits under a fence once they have seen a larger token. */
struct cell_table_fence;

/* Static. */
struct cell_table_fence_kind {
	const char *store;       /* has the table of tokens in each database */
	const char *name;        /* a token's row is "NAME/the lock's name" */
	const char *leap_advice; /* ends the error if the newer token is larger by 2^50 */
	bool (*is_held)(const void *lock);
};

/* For LOCK, whose NAME is copied. TOKEN is not 0. NULL: the error is in CALL. */
struct cell_table_fence *cell_table_fence_new(struct cell_call *call,
					      const struct cell_table_fence_kind *kind,
					      const void *lock, const char *name,
					      uint64_t token);
/* FENCE may be NULL. No running call may be under it. */
void cell_table_fence_free(struct cell_table_fence *fence);

/* Put CALL under FENCE, until it leaves as often as it entered, or ends. 0 or -ENOMEM. */
int cell_table_fence_enter(struct cell_call *call, struct cell_table_fence *fence);
void cell_table_fence_leave(struct cell_call *call, const struct cell_table_fence *fence);

#ifdef __cplusplus
}
#endif
