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
 * NULL if none is ready.
 */
const struct nucleus_entry *pick(struct picker *picker,
				 const struct deploy_deployment *wanted,
				 const struct nucleus_entry *entries, size_t n,
				 const char *node);

/* The index of ENTRY's revision in WANTED; -1 if it may get no new connection. */
int pick_revision_of(const struct deploy_deployment *wanted,
		     const struct nucleus_entry *entry);

void picker_deinit(struct picker *picker);
