#include "reasons.h"

#include "place.h"
#include "unmet.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* Of the spread, prices, a second node, the data, and measuring. Each budget may add one. */
#define WARNINGS_MAX 5

struct scene {
	struct record record;
	const struct deploy_goals *goals;
	const struct locality *locality;
	const struct move_plans *plans;
	const struct mesh *mesh;
	struct cell_arena *arena;
};

static bool is_over_budget(const struct scene *scene, const struct node *node)
{
	return scene->goals->prefers_cost &&
	       locality_rtt_us(scene->locality, node->name) > goals_budget_us(scene->goals);
}

/* Whether no other node with its value of the spread's label has an instance. */
static bool is_alone_in_group(const struct scene *scene, const struct node *node)
{
	const char *label = scene->goals->spread_label, *value = node_label(node, label);
	const struct mesh *mesh = scene->mesh;

	for (const struct node *it = mesh->nodes; it < mesh->nodes + mesh->n; it++)
		if (it != node && strcmp(node_label(it, label), value) == 0 &&
		    shares_on(&scene->record, it))
			return false;
	return value[0];
}

static uint64_t highest_price_paid(const struct scene *scene)
{
	const struct mesh *mesh = scene->mesh;
	uint64_t highest = 0;

	for (const struct node *it = mesh->nodes; it < mesh->nodes + mesh->n; it++)
		if (node_price(it) > highest && shares_on(&scene->record, it))
			highest = node_price(it);
	return highest;
}

/* Whether NODE has one instance, and one cheaper node has all the others. */
static bool is_second_node(const struct scene *scene, const struct node *node)
{
	const uint32_t count = scene->record.wanted.count;
	const struct mesh *mesh = scene->mesh;

	for (const struct node *it = mesh->nodes; count > 1 && it < mesh->nodes + mesh->n;
	     it++)
		if (shares_on(&scene->record, it) == count - 1 &&
		    node_price(it) < node_price(node))
			return true;
	return false;
}

static const char *why_used(const struct scene *scene, const struct node *node)
{
	const char *label = scene->goals->spread_label;

	if (scene->record.wanted.placement->node[0])
		return "the deployment is tied to it";
	if (is_alone_in_group(scene, node))
		return cell_arena_printf(scene->arena, "it covers %s=%s", label,
					 node_label(node, label));
	if (locality_shards(scene->locality, node->name))
		return "it leads shards of the data";
	if (is_over_budget(scene, node))
		return "no node within the budget has room";
	if (scene->goals->prefers_cost && is_second_node(scene, node))
		return "it serves if the cheapest node is lost";
	if (scene->goals->prefers_cost)
		return cell_arena_printf(scene->arena, "no move would save %d %%",
					 MOVE_GAIN_PERCENT);
	return "instances spread evenly over the nodes";
}

static const char *why_unused(const struct scene *scene, const struct node *node)
{
	const uint64_t price = node_price(node);
	uint64_t paid, percent;

	if (node->report->memory_free_bytes < PLACE_FREE_MIN_BYTES)
		return "it has too little free memory";
	if (!scene->goals->prefers_cost || !scene->record.wanted.count)
		return "no further instance is needed";
	if (is_over_budget(scene, node))
		return locality_rtt_us(scene->locality, node->name) == RTT_UNKNOWN
			       ? "its round trip is not measured yet"
			       : "its round trip exceeds the budget";
	if (price == PRICE_NONE)
		return "it has no valid price";
	paid = highest_price_paid(scene);
	if (price >= paid)
		return "it is not cheaper";
	percent = paid == PRICE_NONE ? 100 : (paid - price) * 100 / paid;
	if (percent >= MOVE_GAIN_PERCENT)
		return "it is cheaper, but another goal or move comes first";
	return cell_arena_printf(scene->arena, "it saves %" PRIu64 " %%; a move needs %d %%",
				 percent, MOVE_GAIN_PERCENT);
}

static const char *plan_text(const struct scene *scene, const struct move_plan *plan,
			     const char *direction, const char *other)
{
	static const char *const gains[N_CRITERIA] = {
		[BY_SPREAD] = "the spread",         [BY_DATA] = "the data",
		[BY_BUDGET] = "the budget",         [BY_PRICE] = "the price",
		[BY_SHARDS] = "more shards",        [BY_BALANCE] = "even counts",
		[BY_SECOND_NODE] = "a second node",
	};
	const int64_t left_ms = move_left_ms(plan, scene->record.wanted.placement);

	return cell_arena_printf(scene->arena, "a move %s %s is due in %" PRId64 " s, for %s",
				 direction, other, (left_ms + 999) / 1000,
				 gains[plan->reason]);
}

/* NULL without memory. */
static const char *reason_of(const struct scene *scene, const struct node *node)
{
	const struct record *record = &scene->record;
	struct remark refusal;

	if (!node->report)
		return "it does not answer";
	refusal = place_refusal(record, revision_wanted(&record->wanted), node);
	if (refusal.node)
		return remark_text(refusal, scene->arena);
	for (size_t i = 0; i < scene->plans->n; i++) {
		const struct move_plan *plan = &scene->plans->all[i];

		if (strcmp(plan->from, node->name) == 0)
			return plan_text(scene, plan, "to", plan->to);
		if (strcmp(plan->to, node->name) == 0)
			return plan_text(scene, plan, "from", plan->from);
	}
	return shares_on(record, node) ? why_used(scene, node) : why_unused(scene, node);
}

static int nodes_add(const struct scene *scene, struct autoscaler_explanation *out)
{
	struct autoscaler_node_reason *all =
		cell_arena_calloc(scene->arena, scene->mesh->n + 1, sizeof *all);

	if (!all)
		return -ENOMEM;
	for (size_t i = 0; i < scene->mesh->n; i++) {
		const struct node *node = &scene->mesh->nodes[i];
		const uint32_t rtt_us = locality_rtt_us(scene->locality, node->name);

		all[i] = (struct autoscaler_node_reason){
			.node = node->name,
			.region = node_label(node, "region"),
			.price = node_label(node, PRICE_LABEL),
			.rtt_us = rtt_us == RTT_UNKNOWN ? 0 : rtt_us,
			.shards = locality_shards(scene->locality, node->name),
			.count = shares_on(&scene->record, node),
			.reason = reason_of(scene, node),
		};
		if (!all[i].reason)
			return -ENOMEM;
	}
	out->nodes = all;
	out->n_nodes = scene->mesh->n;
	return 0;
}

static int warnings_add(const struct scene *scene,
			const struct nucleus_distance_list *distances,
			struct autoscaler_explanation *out)
{
	const size_t n = WARNINGS_MAX + scene->goals->n_budgets;
	struct strbuf *texts = cell_arena_calloc(scene->arena, n, sizeof *texts),
		      *next = texts;
	const char **warnings = cell_arena_calloc(scene->arena, n, sizeof *warnings);

	if (!texts || !warnings)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		texts[i] = strbuf_new(scene->arena);
	unmet_spread(&scene->record, scene->mesh, next++);
	unmet_cost(&scene->record, scene->mesh, next++);
	unmet_second_node(&scene->record, scene->mesh, next++);
	unmet_data(&scene->record, scene->mesh, scene->locality, next++);
	for (size_t i = 0; i < scene->goals->n_budgets; i++)
		unmet_budget(&scene->record, scene->mesh, scene->locality,
			     &scene->goals->budgets[i], distances, next++);
	if (scene->locality->failure)
		strbuf_put(next, "%s", scene->locality->failure);
	out->warnings = warnings;
	for (size_t i = 0; i < n; i++) {
		if (texts[i].failed)
			return -ENOMEM;
		if (texts[i].len)
			warnings[out->n_warnings++] = texts[i].text;
	}
	return 0;
}

int reasons_make(const struct deploy_deployment *wanted, const struct tracker *tracker,
		 const struct mesh *mesh, const struct nucleus_distance_list *distances,
		 struct cell_arena *arena, struct autoscaler_explanation *ret_explanation)
{
	struct scene scene = { .goals = goals_wanted(wanted),
			       .locality = &tracker->place.locality,
			       .plans = &tracker->place.plans,
			       .mesh = mesh,
			       .arena = arena };

	record_open(&scene.record, wanted);
	*ret_explanation =
		(struct autoscaler_explanation){ .cell = wanted->cell,
						 .goals = scene.goals,
						 .origin = scene.locality->origin ?: "" };
	return nodes_add(&scene, ret_explanation)
		       ?: warnings_add(&scene, distances, ret_explanation);
}
