/*
 * Whether this node reaches a majority. A member that does not, or that has just started,
 * asks the mesh: its cluster may have been given up, and recovered elsewhere.
 */
#include "inside.h"

#include "ops.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <string.h>

#define EVERY_MS   2000
#define GATEWAY_MS 1000
/* An election, or a member that is just being added, is no trouble yet. */
#define PATIENCE_MS EVERY_MS

void contact_hear(void *userdata, const char *, const struct consensus_standing *standing)
{
	struct members *members = userdata;

	if (standing->role != CONSENSUS_ROLE_MEMBER || standing->n_cluster != 16)
		return;
	found_hear_cluster(&members->found, standing->cluster);
	if (members->found.must_write)
		condition_wake(members->config.news);
}

static void ask_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;
	const struct round round = { .order = FOUND_ASK,
				     .hear = contact_hear,
				     .userdata = members };
	struct nodes nodes;

	cell_idle_begin(call);
	if (nodes_of_mesh(call, members->config.node, &nodes) == 0)
		round_ask(&round, nodes, call, members->config.call);
	cell_idle_end(call);
}

static void ask(struct members *members)
{
	if (members_is_active(members))
		(void)cell_spawn_task(members->config.call, ask_task, members);
	else
		leader_doubt(members);
}

/* A node that is no member knows only what its last search has found. */
static bool is_cut_off(const struct members *members)
{
	if (members_is_active(members))
		return groups_are_cut_off(members->groups);
	return members->hint.failed > members->hint.heard &&
	       (members->hint.has_voter || found_lacks_vote(&members->found.record));
}

/* There are other members, and this node's mesh has none of them. */
static bool is_in_other_mesh(const struct members *members, struct cell_call *call)
{
	struct consensus_members all;
	struct nodes nodes;

	if (nodes_of_mesh(call, members->config.node, &nodes))
		return false;
	all = group_status(members->store).members;
	for (size_t i = 0; i < all.n_members; i++)
		for (size_t j = 0; j < nodes.n; j++)
			if (strcmp(all.members[i].node, nodes.names[j]) == 0)
				return false;
	return all.n_members > 1;
}

const char *contact_doubt(const struct members *members, struct cell_call *call)
{
	const struct consensus_member *self =
		members_is_active(members)
			? group_find_member(members->store, members->found.record.member)
			: NULL;
	struct ops_health_report gateway;

	if (self && strcmp(self->node, members->config.node) != 0)
		return cell_arena_printf(
			cell_arena(call),
			"this node has the files of the member on %s; if they are a copy, run: "
			"cell consensus reset",
			self->node);
	call = cell_within_ms(call, GATEWAY_MS);
	if (self && is_in_other_mesh(members, call))
		return "no other member is in this node's mesh, and they may work on without it; "
		       "join their mesh again, or see cell-consensus(8)";
	if (self && ops_health(cell_to(call, "gateway", 0), &gateway) == 0 &&
	    !gateway.healthy)
		return cell_arena_printf(
			cell_arena(call),
			"the other members may work on without this node: %s",
			gateway.reason);
	return NULL;
}

static const char *advice(const struct members *members)
{
	if (members_is_active(members))
		return "no majority of the members answers: start them, or repair the network; "
		       "if they are lost for good, run: cell recover";
	if (found_lacks_vote(&members->found.record))
		return "no majority of the members answers, and this one was removed or has "
		       "no vote yet: start them, or recover on one of them; if all of their "
		       "files are lost, run here: cell consensus reset";
	return "no majority of the members answers: start them, or repair the network; "
	       "if they are lost for good, run on a member's node: cell recover";
}

static void report(const struct members *members, struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	const char *doubt = contact_doubt(members, call);

	trouble_set(members->config.trouble, TROUBLE_MINORITY, "%s",
		    doubt ? doubt : advice(members));
	cell_rewind(call, mark);
}

void contact_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;
	struct condition *news = members->config.news;
	uint64_t ask_ms = 0, report_ms = 0;

	cell_idle_begin(call);
	if (members_is_active(members))
		ask(members);
	for (int err = 0; !err;) {
		if (!is_cut_off(members)) {
			trouble_clear(members->config.trouble, TROUBLE_MINORITY);
			report_ms = 0;
			err = condition_wait(news, call);
			continue;
		}
		if (!report_ms)
			report_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;
		if (clock_ms(CLOCK_MONOTONIC) >= report_ms)
			report(members, call);
		/* It has waited for the gateway, and may have missed the news. */
		if (!is_cut_off(members))
			continue;
		if (clock_ms(CLOCK_MONOTONIC) >= ask_ms) {
			ask_ms = clock_ms(CLOCK_MONOTONIC) + EVERY_MS;
			ask(members);
		}
		err = condition_wait_ms(news, call, EVERY_MS);
	}
	cell_idle_end(call);
}
