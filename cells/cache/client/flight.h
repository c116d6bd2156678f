/*
 * Computations under way, for a process and for the cell.
 *
 * A flight is an entry of a store of its own, with the key and names of its result. So an
 * invalidation ends it. Its leader then does not find it again, and keeps nothing.
 */
#pragma once

#include "store.h"

#include <cell/server.h>

/* Handlers and tasks that wait for one thing. Zeroed, there is none. */
struct memo_waiters {
	struct memo_waiter *first;
};

/* The value of a flight. */
struct memo_flight {
	struct memo_waiters waiters;
	uint64_t session, ticket; /* of its leader */
	bool has_failed;          /* set it before the drop */
	bool has_stamp;           /* for the cell: see redis.h */
	struct memo_key stamp;
};

enum { MEMO_FAILED = 1, MEMO_LATE };

/* The monotonic clock of entries. test_advance() moves it. */
uint64_t memo_now_ms(void);

/*
 * Wait for memo_wake(). Returns its RESULT, MEMO_LATE after MS milliseconds, or why CALL
 * cannot wait. WAITERS may be freed after the wake.
 */
int memo_wait(struct memo_waiters *waiters, struct cell_call *call, uint64_t ms);
void memo_wake(struct memo_waiters *waiters, int result);

/* An empty store for flights. When one ends, its waiters get 0 or MEMO_FAILED. */
struct memo_store memo_flights(void);

/* The flight for KEY, or NULL. One that is past its time ends here. */
struct memo_flight *memo_flight_find(struct memo_store *flights, const struct memo_key *key);

/* Begin a flight that lasts at most MS milliseconds. NULL without memory. */
struct memo_entry *memo_flight_begin(struct memo_store *flights, const struct memo_key *key,
				     const struct memo_names *names, uint64_t session,
				     uint64_t ticket, uint64_t ms);

/* The leader's own flight, or NULL if it has ended. */
struct memo_entry *memo_flight_mine(const struct memo_store *flights,
				    const struct memo_key *key, uint64_t session,
				    uint64_t ticket);
