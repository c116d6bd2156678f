/*
 * The key that seals in a database with copies. The store, and so the log, has only its name:
 * raft/keys.c brings the key itself.
 */
#pragma once

#include "engine.h"

struct shared_key {
	struct seal_name name; /* number 0: there is none yet */
	uint32_t last_made;    /* no two keys get the same number, whoever leads */
};

int shared_key_read(struct cell_store_txn *txn, struct shared_key *ret,
		    struct cell_error *err);
/* In the engine's transaction, which seals with that key from now on. */
int shared_key_write(struct engine *engine, const struct shared_key *key,
		     struct cell_error *err);

/* A transaction has begun: seal with the key that the store names. */
int shared_key_follow(struct engine *engine, struct cell_error *err);

/*
 * A table is to have encrypted columns. If the engine has a log and no key, this moves
 * pulse->demands and returns CELL_UNAVAILABLE: the request is repeated once there is one.
 */
int shared_key_demand(struct engine *engine, struct cell_error *err);
