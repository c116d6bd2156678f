#include "goals.h"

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
