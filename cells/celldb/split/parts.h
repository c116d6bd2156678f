/* Carry out a plan: on one database, or on several in two phases, which txn coordinates. */
#pragma once

#include "fence.h"

#include "../celldb.h"

/* A commit that waits for a lock or a migration is refused this long before its deadline. */
#define PARTS_LEFT_NS UINT64_C(500000000)

/* A commit on its way. All of it lives in CALL. */
struct parts {
	struct celldb *celldb;
	struct cell_call *call;
	struct catalog_peer peer;
	const struct table_commit_request *whole;
	struct shard_map map;
	struct plan plan;
	const struct split_token *tokens; /* one for each of the plan's fences */
	struct split_promise *promises;   /* one for each piece */
	bool was_prepared;                /* all of it */
};

/*
 * Tables.Commit, of all pieces or of none. If its id was committed before, through whichever
 * celldb, it is answered as then.
 */
int parts_commit(struct parts *parts, struct table_committed *out);

/* Tables.Prepare of all pieces, for the transaction TXN that the caller has begun. */
int parts_prepare(struct parts *parts, const uint8_t *txn, struct table_prepared *out);
