#include "roster.h"

#include <string.h>

struct roster roster_of(struct consensus_members members)
{
	struct roster roster = { 0 };

	for (size_t i = 0; i < members.n_members; i++)
		(void)roster_put(&roster, &members.members[i]);
	return roster;
}

bool roster_put(struct roster *roster, const struct consensus_member *member)
{
	struct consensus_member *at = roster->members, *end = at + roster->n;

	while (at < end && at->id < member->id)
		at++;
	if (at == end || at->id != member->id) {
		if (roster->n == RAFT_MEMBERS_MAX)
			return false;
		memmove(at + 1, at, (size_t)(end - at) * sizeof *at);
		roster->n++;
	}
	*at = *member;
	at->voted = at->leaves = false;
	return true;
}

size_t roster_remove(struct roster *roster, const char *node, uint64_t kept)
{
	size_t n = roster->n;

	roster->n = 0;
	for (size_t i = 0; i < n; i++)
		if (roster->members[i].id == kept ||
		    strcmp(roster->members[i].node, node) != 0)
			roster->members[roster->n++] = roster->members[i];
	return n - roster->n;
}

const struct consensus_members *roster_members(struct roster *roster)
{
	roster->view = (struct consensus_members){ .n_members = roster->n,
						   .members = roster->members };
	return &roster->view;
}
