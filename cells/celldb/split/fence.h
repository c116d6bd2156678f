/*
 * Fencing tokens in the raft database and the shards.
 *
 * A holder of a lock knows one cell_fence in celldb, the local table. It claims its token
 * there, and each of its commits names that row (core/runtime/table-client/table_fence.c). Its reads
 * name nothing. So before this node uses another database, it brings it all tokens that were
 * claimed here. A commit carries its tokens, and each database refuses those that are too
 * old.
 */
#pragma once

#include "plan.h"

#include "../raft/replica.h"

#include <split.cell.h>

struct fences;

/* NULL without memory. LOCAL must outlive it. */
struct fences *fences_new(struct database *local);
void fences_free(struct fences *fences);

/* Note the claims in COMMIT, before the local database gets it. 0 or -ENOMEM. */
int fences_note(struct fences *fences, struct cell_call *call,
		const struct table_commit_request *commit);

/*
 * For replicas_on_use(); SELF is a struct fences. Before rows are read or written, it brings
 * the database the tokens that it may lack. It waits for undecided transactions of their last
 * holders.
 */
replica_use_fn fences_bring;

/* The tokens of PLAN's fences, in CALL. One is 0 if a newer holder has changed its row. */
int fences_read(struct fences *fences, struct cell_call *call,
		const struct catalog_peer *peer, const struct table_commit_request *whole,
		const struct plan *plan, const struct split_token **ret_tokens);

/*
 * A database has NEWER, and refused a commit. The local table learns that, so the holder
 * finds out that its lock is lost. Returns CELL_ABORTED.
 */
int fences_refuse(struct fences *fences, struct cell_call *call,
		  const struct split_token *newer);
