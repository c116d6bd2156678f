/* Counts the copies of each object whose name this node has, and makes the missing ones. */
#pragma once

#include "peers.h"

/* Ask NODE, which may be this one, which contents of PAGE it has. Waits. */
struct page;
int presence_ask(struct blob *blob, struct cell_call *call, const char *node,
		 const struct page *page, struct blob_presence *ret_presence);

/* Whether the last count has found work for a repair. */
static inline bool repair_is_needed(const struct blob *blob)
{
	return blob->n_lost || (blob->has_peers && blob->n_single);
}

/*
 * PEERS are from peers_greet(). Fills the zeroed REPORT, and the counts in BLOB. A copy that
 * cannot be made is no error: the last reason is in `copy_failure` of BLOB. Waits.
 */
int repair(struct blob *blob, struct cell_call *call, const struct peers *peers,
	   bool only_counts, struct blob_repaired *report);
