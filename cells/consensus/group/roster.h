/* A list of members that is being changed. Names of nodes are not copied. */
#pragma once

#include "../raft/raft.h"

struct roster {
	struct consensus_member members[RAFT_MEMBERS_MAX]; /* ordered by id */
	size_t n;
	struct consensus_members view;
};

struct roster roster_of(struct consensus_members members);
/* Add MEMBER, or replace the one with its id. False: the list is full. */
bool roster_put(struct roster *roster, const struct consensus_member *member);
/* Take out the members on NODE, except the one with the id KEPT. Returns how many. */
size_t roster_remove(struct roster *roster, const char *node, uint64_t kept);
/* Good until ROSTER changes. */
const struct consensus_members *roster_members(struct roster *roster);
