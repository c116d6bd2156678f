/*
 * Whether our wall clock agrees with those of the peers. Records expire at absolute times, so
 * a node with a wrong clock can neither write nor read them.
 *
 * Replies tell their sender's time. A peer that does not tell it is judged by the records
 * that it refuses or serves. Any peer may lie, so only a majority counts.
 */
#pragma once

#include "packet.h"

/* Clocks that differ by less agree. */
#define KAD_SKEW_MAX_S INT64_C(300)

struct kad_node;

struct kad_skew {
	/* The result, as of the last kad_skew_run(). */
	bool is_wrong;   /* most peers differ from us, and at least two */
	unsigned n_off;  /* peers that differ, in the direction that has more of them */
	int32_t ahead_s; /* their median clock, of ours; 0: they have not told */

	bool is_stale;     /* a peer has changed its mind since the last count */
	unsigned n_good;   /* peers at that count */
	uint64_t epoch_ms; /* the wall clock less the monotonic one; 0: not seen yet */
	uint64_t due_us;   /* when to ask those peers again, if it matters */
};

/* Whether the result is worth a warning. With a single peer, either clock may be wrong. */
static inline bool kad_skew_matters(const struct kad_skew *skew)
{
	return skew->is_wrong || (skew->n_off && skew->n_good == 1);
}

/* By how much the clock in REPLY is ahead of ours. */
int32_t kad_skew_of(const struct kad_node *node, const struct kad_packet *reply);

/* FROM has sent REPLY, which is authentic. */
void kad_skew_heard(struct kad_node *node, const struct kad_contact *from,
		    const struct kad_packet *reply);
/* FROM acts as if its clock differed from ours. */
void kad_skew_doubt(struct kad_node *node, const struct kad_contact *from);

/* Update the result. Returns when to call it again, at the latest. */
uint64_t kad_skew_run(struct kad_node *node);
