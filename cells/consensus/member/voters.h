/*
 * In a mesh with servers, the leader keeps the cluster at three or five voters by itself. It
 * takes the vote from a node that was removed from the mesh, and gives votes to servers.
 * Pure.
 *
 * The keys of personal data need a majority of all servers. With five voters, five servers
 * may lose any two for both. The keys could not follow three voters instead: they have no log
 * that orders their writes and a change of voters, so an old and a new majority might not
 * meet.
 */
#pragma once

#include "gateway.cell.h"

#include <stdbool.h>
#include <stddef.h>

#define VOTERS_FEW  3
#define VOTERS_MANY 5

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
 * The next change of the N MEMBERS, which grow to N_WANTED voters.
 * SPARED is a node that gets no vote, or "". TURN rises with each try, so that a server that
 * cannot be added does not hold up the others.
 */
struct voters_change voters_plan(const struct voter *members, size_t n, size_t n_wanted,
				 const struct gateway_member_list *mesh, const char *spared,
				 unsigned turn);
