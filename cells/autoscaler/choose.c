#include "choose.h"

#include <stdio.h>
#include <string.h>

/* Time without the gain counts so many times against it. Noise then only delays a real gain.
 */
#define SETBACK 3

/* ---- comparing nodes ---- */

/* Of a node, for one more instance. Less is better. */
struct rank {
	uint64_t by[N_CRITERIA];
};

/* Whether its next instance runs already. */
static bool is_running(const struct candidate *it)
{
	return it->target < it->share;
}

static bool is_used(const struct candidate *it)
{
	return it->target || it->newer;
}

/* A running instance gets a discount. It still loses against a gain of exactly that much. */
static uint64_t discounted(const struct candidate *it, uint64_t cost)
{
	if (is_running(it) && cost)
		return cost * (100 - MOVE_GAIN_PERCENT) + 1;
	return cost * 100;
}

/* An unknown round trip keeps new instances away, and drives none out. */
static bool is_over_budget(const struct choice *choice, const struct candidate *it)
{
	if (it->rtt_us == RTT_UNKNOWN && is_running(it))
		return false;
	return it->rtt_us > goals_budget_us(choice->goals);
}

static struct rank rank_of(const struct choice *choice, const struct candidate *it)
{
	const bool adds_group = choice->n_groups < choice->goals->spread_count && it->group &&
				!it->group->in_group;
	const bool adds_leader = it->shards && !is_used(it);
	struct rank rank = { .by = { [BY_SPREAD] = !adds_group,
				     [BY_DATA] = !adds_leader,
				     [BY_BALANCE] = it->target } };

	if (adds_leader)
		rank.by[BY_SHARDS] = discounted(it, UINT32_MAX / it->shards);
	if (!choice->goals->prefers_cost)
		return rank;
	if (is_over_budget(choice, it))
		rank.by[BY_BUDGET] = discounted(it, it->rtt_us);
	rank.by[BY_SECOND_NODE] = choice->n_nodes == 1 && is_used(it);
	rank.by[BY_PRICE] = it->price == PRICE_NONE ? PRICE_NONE : discounted(it, it->price);
	return rank;
}

/* Whether A is better than B. *RET_REASON decides that; N_CRITERIA if they are equal. */
static bool is_better(const struct choice *choice, const struct candidate *a,
		      const struct candidate *b, enum criterion *ret_reason)
{
	const struct rank of_a = rank_of(choice, a), of_b = rank_of(choice, b);
	enum criterion by = BY_SPREAD;

	while (by < N_CRITERIA && of_a.by[by] == of_b.by[by])
		by++;
	*ret_reason = by;
	return by < N_CRITERIA && of_a.by[by] < of_b.by[by];
}

/* The best node with room, or NULL. With KEEPS, only the spread beats a running instance. */
static struct candidate *best_find(const struct choice *choice, bool keeps)
{
	struct candidate *best = NULL;

	for (size_t i = 0; i < choice->n; i++) {
		struct candidate *it = &choice->candidates[i];
		enum criterion reason;
		bool wins;

		if (it->target >= it->room)
			continue;
		if (!best)
			best = it;
		wins = is_better(choice, it, best, &reason);
		if (keeps && reason != BY_SPREAD && is_running(it) != is_running(best))
			wins = is_running(it);
		if (wins)
			best = it;
	}
	return best;
}

/* ---- targets ---- */

static void group_add(struct choice *choice, struct candidate *group)
{
	if (group && group->in_group++ == 0)
		choice->n_groups++;
}

static void target_raise(struct choice *choice, struct candidate *it)
{
	choice->n_nodes += !is_used(it);
	it->target++;
	group_add(choice, it->group);
}

static void target_lower(struct choice *choice, struct candidate *it)
{
	it->target--;
	choice->n_nodes -= !is_used(it);
	if (it->group && --it->group->in_group == 0)
		choice->n_groups--;
}

static struct candidate *group_find(const struct choice *choice, const struct node *node)
{
	const char *label = choice->goals->spread_label, *value = node_label(node, label);

	for (size_t i = 0; value[0] && i < choice->n; i++)
		if (strcmp(node_label(choice->candidates[i].node, label), value) == 0)
			return &choice->candidates[i];
	return NULL;
}

void choose_nodes(struct choice *choice, uint32_t wanted)
{
	struct candidate *it;

	for (it = choice->candidates; it < choice->candidates + choice->n; it++) {
		it->price = node_price(it->node);
		it->rtt_us = locality_rtt_us(choice->locality, it->node->name);
		it->shards = locality_shards(choice->locality, it->node->name);
		it->group = group_find(choice, it->node);
		choice->n_nodes += is_used(it);
		if (it->newer)
			group_add(choice, it->group);
	}
	for (; wanted > 0 && (it = best_find(choice, true)); wanted--)
		target_raise(choice, it);
}

/* ---- moves ---- */

int64_t move_left_ms(const struct move_plan *plan, const struct deploy_placement *placement)
{
	int64_t after_ms = placement->move_after_ms ?: MOVE_AFTER_MS;

	if (plan->reason != BY_PRICE && after_ms > MOVE_SOON_MS)
		after_ms = MOVE_SOON_MS;
	return after_ms - plan->lasted_ms;
}

static struct candidate *candidate_find(const struct choice *choice, const char *node)
{
	for (size_t i = 0; i < choice->n; i++)
		if (strcmp(choice->candidates[i].node->name, node) == 0)
			return &choice->candidates[i];
	return NULL;
}

/* Whether one instance of FROM would be better on TO, for this REASON. */
static bool has_gain(struct choice *choice, struct candidate *from, struct candidate *to,
		     enum criterion reason)
{
	enum criterion found;
	bool gains;

	if (!from->target || to->target >= to->room)
		return false;
	target_lower(choice, from);
	gains = is_better(choice, to, from, &found);
	target_raise(choice, from);
	return gains && found == reason;
}

/* Returns whether PLAN still waits. */
static bool plan_advance(struct choice *choice, struct move_plan *plan, int64_t passed_ms)
{
	struct candidate *from = candidate_find(choice, plan->from);
	struct candidate *to = candidate_find(choice, plan->to);

	if (!from || !to || !from->target)
		return false;
	if (!has_gain(choice, from, to, plan->reason)) {
		plan->lasted_ms -= SETBACK * passed_ms;
		return plan->lasted_ms > 0;
	}
	plan->lasted_ms += passed_ms;
	if (move_left_ms(plan, choice->placement) > 0)
		return true;
	while (has_gain(choice, from, to, plan->reason)) {
		target_lower(choice, from);
		target_raise(choice, to);
	}
	return false;
}

/* Plan a move away from FROM, if a node is better. Only a stronger reason replaces a plan. */
static void plan_add(struct choice *choice, struct move_plans *plans, struct candidate *from)
{
	const struct candidate *to;
	struct move_plan plan = { 0 };
	size_t i = 0;
	bool gains;

	target_lower(choice, from);
	to = best_find(choice, false);
	gains = to && is_better(choice, to, from, &plan.reason);
	target_raise(choice, from);
	while (i < plans->n && strcmp(plans->all[i].from, from->node->name) != 0)
		i++;
	if (!gains || i == MOVES_MAX || (i < plans->n && plans->all[i].reason <= plan.reason))
		return;
	(void)snprintf(plan.from, sizeof plan.from, "%s", from->node->name);
	(void)snprintf(plan.to, sizeof plan.to, "%s", to->node->name);
	plans->all[i] = plan;
	if (i == plans->n)
		plans->n++;
}

void choose_moves(struct choice *choice, struct move_plans *plans, uint64_t now_ms)
{
	int64_t passed_ms = (int64_t)(now_ms - plans->looked_ms);
	size_t n = 0;

	/* Nobody has seen the prices during a long pause. */
	if (passed_ms > 2 * MOVE_LOOK_MS)
		passed_ms = 2 * MOVE_LOOK_MS;
	plans->looked_ms = now_ms;
	for (size_t i = 0; i < plans->n; i++)
		if (plan_advance(choice, &plans->all[i], passed_ms))
			plans->all[n++] = plans->all[i];
	plans->n = n;
	for (size_t i = 0; i < choice->n; i++)
		if (choice->candidates[i].target)
			plan_add(choice, plans, &choice->candidates[i]);
}
