/*
 * Nodes that join the mesh later have promised nothing. Cut off from the members, a majority
 * of them could found a second cluster. So the leader asks each of them for its promise.
 */
#include "inside.h"

#include <cell/internal/node.h>
#include <string.h>

#define EVERY_MS 5000
/* After so many rounds all are asked again: a node may have lost its state. */
#define ROUNDS_AGAIN 12

struct announcement {
	struct members *members;
	bool has_foreigner;
};

static void hear(void *userdata, const char *node, const struct consensus_standing *standing)
{
	struct announcement *announcement = userdata;
	struct members *members = announcement->members;
	struct found *found = &members->found;

	contact_hear(members, node, standing);
	if (standing->n_cluster == 16 &&
	    memcmp(standing->cluster, found->record.cluster, 16) == 0) {
		for (size_t i = 0; i < found->n_nodes; i++)
			found->nodes[i].has_promised |=
				strcmp(found->nodes[i].name, node) == 0;
	} else if (standing->role == CONSENSUS_ROLE_MEMBER && !announcement->has_foreigner) {
		bool is_lost = standing->n_cluster == 16 &&
			       found_is_successor(found->record.cluster, standing->cluster);

		announcement->has_foreigner = true;
		trouble_set(members->config.trouble, TROUBLE_FOREIGN, "%s is a member of %s",
			    node,
			    is_lost ? "the lost cluster; run there: cell consensus reset"
				    : "another cluster; see cell-consensus(8)");
	}
}

static void announce(struct members *members, struct cell_call *call, bool to_all)
{
	struct announcement announcement = { .members = members };
	struct round round = { .order = FOUND_PROMISE,
			       .hear = hear,
			       .userdata = &announcement };
	struct nodes nodes;
	size_t n = 0;

	if (members_learn_nodes(members, call, &nodes) < 0)
		return;
	for (size_t i = 0; i < nodes.n; i++) {
		members->found.nodes[i].has_promised &= !to_all;
		if (!members->found.nodes[i].has_promised)
			nodes.names[n++] = nodes.names[i];
	}
	nodes.n = n;
	memcpy(round.cluster, members->found.record.cluster, sizeof round.cluster);
	round_ask(&round, nodes, call, members->config.call);
	if (!announcement.has_foreigner)
		trouble_clear(members->config.trouble, TROUBLE_FOREIGN);
}

void announce_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;
	unsigned n_rounds = 0;

	cell_idle_begin(call);
	for (int err = 0; !err;) {
		struct cell_arena_mark mark = cell_mark(call);

		if (members->store && group_leads(members->store)) {
			(void)admit_own_name(members, call);
			announce(members, call, n_rounds++ % ROUNDS_AGAIN == 0);
			err = cell_sleep_ms(call, EVERY_MS);
		} else {
			trouble_clear(members->config.trouble, TROUBLE_FOREIGN);
			err = condition_wait(members->config.news, call);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}
