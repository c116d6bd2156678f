/*
 * Whether this node reaches a majority. A member that does not, or that has just started,
 * asks the mesh: its cluster may have been given up, and recovered elsewhere.
 */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <string.h>

#define EVERY_MS 2000

void contact_hear(void *userdata, const char *node, const struct consensus_standing *standing)
{
	struct members *members = userdata;

	(void)node;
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
	return members->hint.has_member && members->hint.failed > members->hint.heard;
}

static void report(const struct members *members)
{
	struct trouble *trouble = members->config.trouble;
	const struct consensus_member *self =
		members_is_active(members)
			? group_find_member(members->store, members->found.record.member)
			: NULL;

	if (self && strcmp(self->node, members->config.node) != 0)
		trouble_set(
			trouble, TROUBLE_MINORITY,
			"this node has the files of the member on %s; if they are a copy, run: "
			"cell consensus reset",
			self->node);
	else
		trouble_set(
			trouble, TROUBLE_MINORITY,
			"no majority of the members answers: start them, or repair the network; "
			"if they are lost for good, run%s: cell consensus recover",
			self ? "" : " on a survivor");
}

void contact_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;
	struct condition *news = members->config.news;
	uint64_t ask_ms = 0;

	cell_idle_begin(call);
	if (members_is_active(members))
		ask(members);
	for (int err = 0; !err;) {
		if (!is_cut_off(members)) {
			trouble_clear(members->config.trouble, TROUBLE_MINORITY);
			err = condition_wait(news, call);
			continue;
		}
		report(members);
		if (clock_ms(CLOCK_MONOTONIC) >= ask_ms) {
			ask_ms = clock_ms(CLOCK_MONOTONIC) + EVERY_MS;
			ask(members);
		}
		err = condition_wait_ms(news, call, EVERY_MS);
	}
	cell_idle_end(call);
}
