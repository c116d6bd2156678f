/*
 * Bodies in fragments, those of all connections together: how much memory they may take, for
 * a cell that says so. A request that finds no room stays with its sender, who waits for it
 * as for a carrier that is full; an answer waits before it is encoded.
 */
#pragma once

#include "connection.h"

struct call_root;

void large_init(struct runtime *rt);

bool large_starve(struct connection *conn, const struct frame *frame);
/*
 * Whether FRAME begins a request for which there is no room: it is to be left where it is,
 * and nothing is read from CONN until there is.
 */
static inline bool large_must_wait(struct connection *conn, const struct frame *frame)
{
	return CELL_UNLIKELY(frame->flags & FRAME_FLAG_MORE) && conn->rt->large.max &&
	       large_starve(conn, frame);
}

void large_hand_on(struct runtime *rt, size_t bytes);
size_t large_charge(struct connection *conn, const struct frame *frame);
/* What the request that FRAME begins takes, for large_give() when it has ended. */
static inline size_t large_take(struct connection *conn, const struct frame *frame)
{
	return CELL_UNLIKELY(frame->flags & FRAME_FLAG_MORE) ? large_charge(conn, frame) : 0;
}
static inline void large_give(struct runtime *rt, size_t bytes)
{
	if (CELL_UNLIKELY(bytes != 0))
		large_hand_on(rt, bytes);
}
/* CONN waits no more, and what it was given for its next request is given back. */
void large_leave(struct connection *conn);

/*
 * Wait until an answer of BYTES may be encoded, or those before it are not taken by who asked
 * for them. 0, or as runtime_wait().
 */
int large_wait(struct call_root *root, size_t bytes);
/* A body of BYTES waits to be sent from now on, or no more. */
void large_sends(struct runtime *rt, size_t bytes);
void large_sent(struct runtime *rt, size_t bytes);
