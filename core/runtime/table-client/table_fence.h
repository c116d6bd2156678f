/* The fences that a call is under: see cell/extend.h. */
#pragma once

#include "tables.h"

#include <cell/codec.h>

struct fenced {
	struct fenced *next;
	struct cell_table_fence *fence;
};

static inline bool call_is_fenced(const struct cell_call *call)
{
	return CELL_UNLIKELY(call->root->tables && call->root->tables->fenced);
}

/* --- for fenced calls; CELL_ABORTED if a newer holder has been there --- */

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
	return call_is_fenced(call) ? fence_claim(call, ref) : 0;
}
