/* The locks that coord:: attributes put a call under, and how they fence its tables. */
#pragma once

#include "tables.h"

#include <cell/codec.h>

/* One attribute around a function that runs, or that has run in the open transaction. */
struct guard {
	struct guard *next;
	struct cell_lock *lock;
	bool is_left;                  /* the function has returned */
	const struct txn_level *level; /* then: the transaction that has its writes */
	bool has_succeeded;            /* and they were not taken back */
	const void *reply;             /* of a handler under coord::once, or NULL */
};

static inline bool call_is_guarded(const struct cell_call *call)
{
	return CELL_UNLIKELY(call->root->tables && call->root->tables->guards);
}

/* The innermost transaction is about to end with ERR, or to run again. Locks stay. */
void guards_level_end(struct cell_call *call, int err);
/* The transaction has ended with ERR: end the guards left in it. As cell_guard_leave(). */
int guards_txn_end(struct cell_call *call, int err);
/* The call ends. Never waits. */
void guards_drop(struct call_tables *tables);

/* --- table_fence.c: for guarded calls; CELL_ABORTED if a newer holder has been there --- */

/* Tell the database cell REF each token that it has not been told. */
int fence_claim(struct cell_call *call, struct cell_ref *ref);
/* The same, and make REQUEST fail there once a newer token has come. Uses CALL's memory. */
int fence_add(struct cell_call *call, struct cell_ref *ref,
	      struct table_commit_request *request);
/* Such a request has ended with ERR. Returns ERR, unless a fence was the cause. */
int fence_explain(struct cell_call *call, struct cell_ref *ref, int err);
/* Commit REQUEST between the two. */
int fence_commit(struct cell_call *call, struct cell_ref *ref,
		 const struct table_commit_request *request, struct table_committed *ret);
/* SQL stands alone and carries no token: refuse it if a lease may have ended. */
int fence_before_query(struct cell_call *call, struct cell_ref *ref);

/* For any call. */
static inline int fence_before_read(struct cell_call *call, struct cell_ref *ref)
{
	return call_is_guarded(call) ? fence_claim(call, ref) : 0;
}
