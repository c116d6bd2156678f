/*
 * Group commit. All writes that wait for a file share one transaction, and so one sync. Each
 * has a savepoint, so it fails alone.
 */
#pragma once

#include "session.h"

/*
 * Run FN in such a transaction, and wait until that is durable. FN may run several times. It
 * may count `last_commit` up. CELL_UNAVAILABLE: the outcome is not known.
 */
int writer_run(struct driver_session *s, struct store *store, db_fn *fn, void *userdata);

/*
 * The same in a transaction of its own, while nobody writes any of the N stores in LOCKED. FN
 * may read them through their `writer`. STORE must be one of them.
 * They must be in the order of stores_each(), so that no two handlers wait for each other.
 */
int writer_run_locked(struct driver_session *s, struct store *store,
		      struct store *const *locked, size_t n, db_fn *fn, void *userdata);

/* With the store's lock: load it and begin to write, once no other program does. */
int writer_begin(struct store *store, struct cell_call *call);
/* Roll back, unless it has committed, and give the lock back. The call's error stays. */
void writer_end(struct store *store, struct cell_call *call);
