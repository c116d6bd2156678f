/*
 * The instance of a deployed cell that gets a new connection: by the weight of its revision,
 * then by how lately this node has loaded it, then by nearness. Pure.
 *
 * Other nodes' counts of connections arrive late, and every node would rush to the instance
 * that was emptiest then. So each node spreads its own connections, and the sums come out
 * even.
 */
#pragma once

#include "nucleus.cell.h"

#include <cell/internal/deployment.h>

#define PICK_LABEL "revision"
/* An instance has this label while its node spills over. */
#define PICK_BUSY_LABEL "busy"
/* One with this label answers, but is not healthy. It is chosen only if no other is ready. */
#define PICK_ILL_LABEL "ill"

/* A zeroed one is ready for use. */
struct picker {
	struct pick_credit {
		uint64_t revision;
		int64_t credit;
	} credits[DEPLOYMENT_REVISIONS_MAX];
	struct pick_turn *turns; /* of the instances, ordered by key */
	size_t n_turns;
	uint64_t n_picks;
};

/*
 * Choose among the N ENTRIES of WANTED's cell, which come nearest first. NODE is this one.
 * A cell that does not serve the whole mesh is called on NODE. Instances elsewhere join in if
 * they are not busy, and their round trip is below REACH_US. NULL if none is ready.
 */
const struct nucleus_entry *pick(struct picker *picker,
				 const struct deploy_deployment *wanted,
				 const struct nucleus_entry *entries, size_t n,
				 const char *node, uint64_t reach_us);

/* How many of the ENTRIES take turns for such a cell. */
size_t pick_count(const struct deploy_deployment *wanted, const struct nucleus_entry *entries,
		  size_t n, const char *node, uint64_t reach_us);

/* Whether each node lets the cell CALLER of another node call WANTED. */
bool pick_may_cross(const struct deploy_deployment *wanted, const char *caller);

/* The index of ENTRY's revision in WANTED; -1 if it may get no new connection. */
int pick_revision_of(const struct deploy_deployment *wanted,
		     const struct nucleus_entry *entry);

void picker_deinit(struct picker *picker);
