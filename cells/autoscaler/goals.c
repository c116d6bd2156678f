#include "goals.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define PRICE_MAX 1e9

const struct deploy_goals *goals_of(const struct deploy_revision *revision)
{
	static const struct deploy_goals none = { .spread_label = "" };

	return revision && revision->policy->goals ? revision->policy->goals : &none;
}

const struct deploy_goals *goals_wanted(const struct deploy_deployment *wanted)
{
	return goals_of(revision_wanted(wanted));
}

bool goals_choose_nodes(const struct deploy_goals *goals)
{
	return goals->prefers_cost || goals->spread_count || goals->n_tables;
}

uint32_t goals_least_count(const struct deploy_deployment *wanted)
{
	const uint32_t spread = goals_wanted(wanted)->spread_count;

	if (spread > wanted->scaling->max)
		return wanted->scaling->max;
	return spread > wanted->scaling->min ? spread : wanted->scaling->min;
}

int goals_restore(struct deploy_deployment *wanted, struct cell_arena *arena)
{
	struct deploy_revision *revisions =
		array_copy(arena, wanted->revisions, wanted->n_revisions, 1,
			   sizeof *revisions);
	struct deploy_grant grant;

	if (!revisions)
		return -ENOMEM;
	/* The nodes report a damaged release. */
	if (!wanted->release ||
	    deployment_grant(wanted->release, arena, &grant, &(struct cell_error){ 0 }))
		return 0;
	for (size_t r = 0; r < wanted->n_revisions; r++) {
		const struct deploy_allowed *allowed =
			deployment_allowed(&grant, revisions[r].bundle);
		struct deploy_policy *policy;

		if (!allowed || !allowed->goals || revisions[r].policy->goals)
			continue;
		policy = message_clone(arena, &deploy_policy_type, revisions[r].policy);
		if (!policy)
			return -ENOMEM;
		policy->goals = allowed->goals;
		revisions[r].policy = policy;
	}
	wanted->revisions = revisions;
	return 0;
}

uint64_t goals_budget_us(const struct deploy_goals *goals)
{
	uint64_t least_us = UINT64_MAX;

	for (size_t i = 0; i < goals->n_budgets; i++)
		if (goals->budgets[i].limit_us < least_us)
			least_us = goals->budgets[i].limit_us;
	return least_us;
}

uint64_t node_price(const struct node *node)
{
	const char *text = node_label(node, PRICE_LABEL);
	double price;
	char *end;

	if (!text[0] || text[strspn(text, "0123456789.")])
		return PRICE_NONE;
	price = strtod(text, &end);
	if (*end || price > PRICE_MAX)
		return PRICE_NONE;
	return (uint64_t)llround(price * 1e6);
}

uint32_t locality_rtt_us(const struct locality *locality, const char *node)
{
	const struct nucleus_node_list *list = &locality->from_origin;

	if (locality->origin && strcmp(locality->origin, node) == 0)
		return 0;
	for (size_t i = 0; i < list->n_nodes; i++)
		if (list->nodes[i].rtt_us && strcmp(list->nodes[i].name, node) == 0)
			return list->nodes[i].rtt_us;
	return RTT_UNKNOWN;
}

uint32_t locality_shards(const struct locality *locality, const char *node)
{
	uint32_t n = 0;

	for (size_t i = 0; i < locality->n_leaders; i++)
		n += strcmp(locality->leaders[i], node) == 0;
	return n;
}
