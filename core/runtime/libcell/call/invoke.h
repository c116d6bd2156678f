/*
 * What calls that are waited for at once have in common with those that are waited for later.
 */
#pragma once

#include "client.h"
#include "../base/clock.h"

/* The deadline of a stub's call: the caller's, or the default from now. */
static inline struct deadline call_deadline(const struct cell_call *call)
{
	return deadline_after(call->deadline_ns, call->root->rt->call_timeout_ns);
}

/* Why CALL has no runtime. */
int call_without_runtime(struct cell_call *call);

/* Fill CALL's error for PENDING, which ended with STATUS, and return STATUS. */
int pending_explain(struct cell_call *call, struct pending *pending, int status);

/* The reply of PENDING becomes *OUT, which lives in CALL. */
int pending_decode(struct cell_call *call, struct pending *pending, void *out);

/* For outgoing.c: the call itself, with what OUTGOING says of how it went. */
struct cell_outgoing;
int invoke_unhooked(struct cell_call *call, struct cell_outgoing *outgoing,
		    struct cell_payload *payload);
int post_unhooked(struct cell_call *call, struct cell_ref *ref,
		  const struct cell_method *method, const void *in);

/* The request could not be sent, for the reason R. */
static inline void pending_never_left(struct pending *pending, int r)
{
	pending->must_retry = r == CELL_UNAVAILABLE;
	pending->failed_at_ns = clock_coarse_ns();
}

/* How often a call was repeated. */
struct repeats {
	uint16_t all;
	uint16_t after_loss; /* of them: when a server may have been running it */
};

/*
 * Whether a call that ended with STATUS may be made once more: the server never took it, or
 * its method is idempotent and this is the first server that was lost under it.
 */
bool pending_may_retry(const struct pending *pending, int status, struct repeats repeats);

/* REPEATS, and the one that follows PENDING's end. */
static inline struct repeats pending_count_repeat(const struct pending *pending,
						  struct repeats repeats)
{
	repeats.all++;
	repeats.after_loss += !pending->must_retry;
	return repeats;
}

/*
 * Wait before that as long as attempts have to be apart, counted from the end of the last
 * one. False if the deadline comes first, or the wait was cancelled.
 */
bool pending_pause(struct cell_call *call, const struct pending *pending, unsigned attempt,
		   uint64_t deadline_ns);

/*
 * future.c: rewind the arena of ROOT to MARK. Futures that lie behind it are cancelled; what
 * came meanwhile for older ones, and for streams, is kept.
 */
void futures_rewind(struct call_root *root, struct cell_arena_mark mark);
