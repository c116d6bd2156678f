/*
 * In a mesh with servers, the leader keeps the cluster at three voters by itself. It takes
 * the vote from a node that was removed from the mesh, and gives votes to servers. Pure.
 */
#pragma once

#include "gateway.cell.h"

#include <stdbool.h>
#include <stddef.h>

#define VOTERS_WANTED 3

/* A member of the cluster. */
struct voter {
	const char *node;
	bool votes;
	bool answers;
};

/* Each may be NULL. With both, one takes the other's place. They point into the arguments. */
struct voters_change {
	const char *add, *remove;
	bool is_check; /* ADD has a vote, but is silent: it may have new files */
};

/*
 * The next change of the N MEMBERS. SPARED is a node that gets no vote, or "". TURN rises
 * with each try, so that a server that cannot be added does not hold up the others.
 */
struct voters_change voters_plan(const struct voter *members, size_t n,
				 const struct gateway_member_list *mesh, const char *spared,
				 unsigned turn);
