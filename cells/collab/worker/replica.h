/* A document in yrs. Any of these may abort or hang, so only a worker calls them. */
#pragma once

#include "../yjs/clocks.h"
#include "../yjs/originals.h"

#include <libyrs.h>

struct replica {
	YDoc *doc;
	YTransaction *txn; /* that of replica_apply(), until replica_commit() */
	struct clocks clocks;
	struct originals originals;
	bool has_nul; /* some text has had one */
	/* The rest belongs to one request. */
	struct cell_arena arena;
	struct cell_bytes *changes; /* the updates that yrs has made of its transactions */
	size_t n_changes;
	bool is_touched;
};

enum replica_outcome { REPLICA_INCOMPLETE = 1, REPLICA_MALFORMED };

void replica_init(struct replica *replica);
void replica_deinit(struct replica *replica);
/* Forget the last request. */
void replica_reset(struct replica *replica);

/*
 * Returns 0; REPLICA_INCOMPLETE if BYTES need missing blocks, and then only MAY_TRIM applies
 * the others; REPLICA_MALFORMED, with a text in ERR; or an error, after which REPLICA is
 * useless.
 */
int replica_apply(struct replica *replica, struct cell_bytes bytes, bool may_trim,
		  struct cell_error *err);
/* End the transaction, and check its update. Errors as above. */
int replica_commit(struct replica *replica, struct cell_error *err);
/* The same after transactions that the caller has made on `doc`. */
int replica_adopt(struct replica *replica, struct cell_error *err);

/* Put the clients' own values into `changes`, after the last transaction. Errors as above. */
int replica_changes_restore(struct replica *replica, struct cell_error *err);

/* Whether a client has used the array NAME as a text. */
bool replica_has_characters(struct replica *replica, const char *name);

/* Results are in the replica's arena. */
struct cell_bytes replica_vector(struct replica *replica);
/* All that is not in the valid or empty VECTOR. */
int replica_difference(struct replica *replica, struct cell_bytes vector,
		       struct cell_bytes *ret_update, struct cell_error *err);
/* The whole document, after a check that it can be loaded. This frees deleted values. */
int replica_snapshot(struct replica *replica, struct cell_bytes *ret_update,
		     struct cell_error *err);
/* The whole document as JSON. */
int replica_show(struct replica *replica, struct cell_bytes *ret_json,
		 struct cell_error *err);

/* Ends the process if MEMORY is NULL, as yrs does. */
void *replica_need(const void *memory);
