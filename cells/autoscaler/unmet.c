#include "unmet.h"

#include "place.h"

#include <string.h>

uint32_t shares_on(const struct record *record, const struct node *node)
{
	uint32_t n = 0;

	for (size_t r = 0; r < record->wanted.n_revisions; r++)
		n += deployment_share(&record->revisions[r], node->name);
	return n;
}

static bool may_run(const struct record *record, const struct node *node)
{
	return node->report &&
	       !place_refusal(record, revision_wanted(&record->wanted), node).node;
}

/* Whether a node before END has an instance, and this VALUE of LABEL. */
static bool is_covered(const struct record *record, const struct mesh *mesh,
		       const struct node *end, const char *label, const char *value)
{
	for (const struct node *node = mesh->nodes; node < end; node++)
		if (strcmp(node_label(node, label), value) == 0 && shares_on(record, node))
			return true;
	return false;
}

void unmet_spread(const struct record *record, const struct mesh *mesh, struct strbuf *text)
{
	const struct deploy_deployment *wanted = &record->wanted;
	const struct deploy_goals *goals = goals_wanted(wanted);
	const struct node *end = mesh->nodes + mesh->n, *unused = NULL;
	const char *label = goals->spread_label;
	uint32_t n = 0;

	if (!goals->spread_count || !wanted->count || wanted->rollout)
		return;
	for (const struct node *node = mesh->nodes; node < end; node++) {
		const char *value = node_label(node, label);

		if (value[0] && shares_on(record, node))
			n += !is_covered(record, mesh, node, label, value);
		else if (value[0] && !is_covered(record, mesh, end, label, value))
			unused = node;
	}
	if (n >= goals->spread_count)
		return;
	strbuf_put(text, "spread(%s, %u) reaches only %u: ", label, goals->spread_count, n);
	if (wanted->count < goals->spread_count)
		strbuf_put(text, "it has too few instances; `cell scale %s %s%u` adds more",
			   wanted->cell, wanted->scaling ? "auto --max " : "",
			   goals->spread_count);
	else if (unused)
		strbuf_put(text,
			   "no node with %s=%s takes one; `cell place explain %s` says why",
			   label, node_label(unused, label), wanted->cell);
	else
		strbuf_put(
			text,
			"no live node has another value of the label '%s'; see cell-placement(7)",
			label);
}

void unmet_cost(const struct record *record, const struct mesh *mesh, struct strbuf *text)
{
	const char *first = NULL;
	uint32_t n = 0;

	if (!goals_wanted(&record->wanted)->prefers_cost)
		return;
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++)
		if (may_run(record, node) && node_price(node) == PRICE_NONE && n++ == 0)
			first = node->name;
	if (!first)
		return;
	strbuf_put(text, "prefer(cost) finds no price on %s", first);
	if (n > 1)
		strbuf_put(text, " and %u more", n - 1);
	strbuf_put(text, "; add one such as " PRICE_LABEL "=0.25 to `labels` in node.conf");
}

void unmet_second_node(const struct record *record, const struct mesh *mesh,
		       struct strbuf *text)
{
	const char *used = NULL;
	bool has_other = false;

	if (!goals_wanted(&record->wanted)->prefers_cost || record->wanted.count < 2)
		return;
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		if (!shares_on(record, node))
			has_other |= may_run(record, node);
		else if (used)
			return;
		else
			used = node->name;
	}
	if (used && has_other)
		strbuf_put(text,
			   "all instances are on %s, so its loss would interrupt the calls",
			   used);
}

void unmet_data(const struct record *record, const struct mesh *mesh,
		const struct locality *locality, struct strbuf *text)
{
	const struct deploy_deployment *wanted = &record->wanted;
	const char *barred = NULL;
	uint32_t n = 0;

	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		if (!locality_shards(locality, node->name))
			continue;
		if (may_run(record, node))
			n++;
		else
			barred = node->name;
	}
	if (wanted->count && wanted->count < n &&
	    !revision_wanted(wanted)->policy->singleton) {
		strbuf_put(text, "%u nodes lead its data; `cell scale %s %s%u", n,
			   wanted->cell, wanted->scaling ? "auto --min " : "", n);
		if (wanted->scaling && wanted->scaling->max < n)
			strbuf_put(text, " --max %u", n);
		strbuf_put(text, "` gives each an instance");
	} else if (barred) {
		strbuf_put(text, "%s leads some of its data, and cannot run it", barred);
	}
}

/* The longest way that a call from FROM may take. Its round trip is 0 if none is known. */
static struct nucleus_distance way_from(const struct record *record, const struct mesh *mesh,
					const struct locality *locality,
					enum deploy_near near,
					const struct nucleus_distance_list *distances,
					const struct node *from)
{
	const bool goes_to_data = near == DEPLOY_NEAR_DATA && locality->n_leaders;
	const bool stays = near == DEPLOY_NEAR_CALLER ||
			   !revision_wanted(&record->wanted)->policy->serves_mesh;
	struct nucleus_distance shortest = { 0 }, longest = { 0 };

	if (stays && !goes_to_data && shares_on(record, from))
		return shortest;
	for (size_t i = 0; i < distances->n_distances; i++) {
		const struct nucleus_distance *way = &distances->distances[i];
		const struct node *to;

		if (strcmp(way->from, from->name) != 0 || !(to = mesh_find(mesh, way->to)))
			continue;
		if (goes_to_data ? !locality_shards(locality, to->name)
				 : !shares_on(record, to))
			continue;
		if (way->rtt_us > longest.rtt_us)
			longest = *way;
		if (!shortest.rtt_us || way->rtt_us < shortest.rtt_us)
			shortest = *way;
	}
	return near == DEPLOY_NEAR_CALLER ? shortest : longest;
}

void unmet_budget(const struct record *record, const struct mesh *mesh,
		  const struct locality *locality, const struct deploy_budget *budget,
		  const struct nucleus_distance_list *distances, struct strbuf *text)
{
	const char *only = record->wanted.placement->is_near ? locality->origin : NULL;
	struct nucleus_distance worst = { 0 };

	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		struct nucleus_distance way;

		if (only && strcmp(only, node->name) != 0)
			continue;
		way = way_from(record, mesh, locality, budget->near, distances, node);
		if (way.rtt_us > worst.rtt_us)
			worst = way;
	}
	if (worst.rtt_us > budget->limit_us)
		strbuf_put(
			text,
			"%s has a budget of %.0f ms, but the round trip from a caller on %s to %s takes %.1f ms",
			budget->method, (double)budget->limit_us / 1000, worst.from, worst.to,
			worst.rtt_us / 1000.0);
}
