#include "voters.h"

#include <string.h>

/* A node that the list does not name is not removed: the list may be incomplete. */
static bool is_removed(const struct gateway_member_list *mesh, const char *node)
{
	bool has_gone = false;

	for (size_t i = 0; i < mesh->n_members; i++) {
		if (strcmp(mesh->members[i].node, node) != 0)
			continue;
		if (!mesh->members[i].removed)
			return false;
		has_gone = true;
	}
	return has_gone;
}

static const struct voter *voter_on(const struct voter *members, size_t n, const char *node)
{
	for (size_t i = 0; i < n; i++)
		if (members[i].votes && strcmp(members[i].node, node) == 0)
			return &members[i];
	return NULL;
}

struct voters_change voters_plan(const struct voter *members, size_t n, size_t n_wanted,
				 const struct gateway_member_list *mesh, const char *spared,
				 unsigned turn)
{
	struct voters_change change = { 0 };
	const char *successor = NULL;
	bool has_servers = false;
	size_t n_staying = 0;

	for (size_t i = 0; i < n; i++) {
		if (is_removed(mesh, members[i].node))
			change.remove = members[i].node;
		else
			n_staying += members[i].votes;
	}
	for (size_t i = 0; i < mesh->n_members; i++) {
		const struct gateway_member *node =
			&mesh->members[(i + turn) % mesh->n_members];
		const struct voter *voter = voter_on(members, n, node->node);

		has_servers |= node->server;
		if (!node->server || !node->linked || strcmp(node->node, spared) == 0)
			continue;
		if (!voter && n_staying < n_wanted)
			change.add = node->node;
		/* It may be a new machine with the old name, or have lost its files. */
		if (voter && !voter->answers)
			successor = node->node;
	}
	if (!has_servers)
		return (struct voters_change){ 0 };
	if (!change.add && !change.remove && successor)
		return (struct voters_change){ .add = successor, .is_check = true };
	return change;
}
