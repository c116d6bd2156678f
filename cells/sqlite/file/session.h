/* A handler's way to a file: it hands a function to a worker, and waits. As in store.h. */
#pragma once

#include "store.h"

/* Runs on a worker, with an open connection. After -EBUSY it may run again. */
typedef int db_fn(struct db *db, void *userdata);

/* With the store's lock: run FN once on the writer. */
int store_try_write(struct store *store, struct cell_call *call, db_fn *fn, void *userdata);
/* Give the lock back. A transaction that is still open is rolled back. */
void store_unlock(struct store *store);

/* A connection that one session has borrowed. */
struct lease {
	struct driver_session *session;
	struct store *store;
	struct db *db;
};

/* It is for reading, unless S provisions STORE. */
int lease_take(struct lease *ret, struct driver_session *s, struct store *store);
/* LEASE may be zeroed. Its statements must be finished. */
void lease_give(struct lease *lease);
/* Run FN. While another program locks the file, this waits until the deadline. */
int lease_run(struct lease *lease, db_fn *fn, void *userdata);

/* Take, run and give. */
int session_run(struct driver_session *s, struct store *store, db_fn *fn, void *userdata);
/* The same for db_run(). */
int session_select(struct driver_session *s, struct store *store, const char *sql,
		   struct db_args args, struct db_result *ret);
