#include "choices.h"

#include "../agent/pick.h"

#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/text.h>

/* The instances of a revision divide this for each percent of its weight. */
#define WEIGHT_UNIT 100000
/* As in pools, a node is as near as the nearest within half its round trip, and this. */
#define SLACK_US 1000

/* The best comes first. */
enum tier { ON_NODE, IN_REGION, ELSEWHERE, EXCLUDED };

struct distance {
	enum tier tier;
	uint64_t rtt_us; /* from the caller */
};

/* "" if it has none. */
static const char *region_of(const struct candidates *candidates, const char *name)
{
	for (size_t i = 0; i < candidates->n_nodes; i++) {
		const struct nucleus_node *node = &candidates->nodes[i];

		if (strcmp(node->name, name) != 0)
			continue;
		for (size_t k = 0; k < node->n_labels; k++)
			if (strcmp(node->labels[k].key, "region") == 0)
				return node->labels[k].value;
	}
	return "";
}

static bool is_here(const struct candidates *candidates, const struct nucleus_entry *entry)
{
	return strcmp(entry->node, candidates->nodes[0].name) == 0;
}

static struct distance distance_of(const struct candidates *candidates,
				   const struct nucleus_entry *entry, const char *node,
				   int revision)
{
	struct distance distance = { .tier = ELSEWHERE, .rtt_us = entry->rtt_us };
	const char *region = region_of(candidates, node);

	if (!entry->rtt_us && !is_here(candidates, entry))
		distance.rtt_us = UINT32_MAX; /* not measured yet */
	if (pick_revision_of(candidates->wanted, entry) != revision)
		distance.tier = EXCLUDED;
	else if (strcmp(entry->node, node) == 0)
		distance.tier = ON_NODE;
	else if (*region && strcmp(region_of(candidates, entry->node), region) == 0)
		distance.tier = IN_REGION;
	return distance;
}

static struct distance distance_least(const struct candidates *candidates, const char *node,
				      int revision)
{
	struct distance least = { .tier = EXCLUDED };

	for (size_t i = 0; i < candidates->n_entries; i++) {
		struct distance it =
			distance_of(candidates, &candidates->entries[i], node, revision);

		if (it.tier < least.tier ||
		    (it.tier == least.tier && it.rtt_us < least.rtt_us))
			least = it;
	}
	return least;
}

/* Fill TARGETS with the instances of REVISION near NODE. Returns how many, or -ENOMEM. */
static int targets_fill(const struct candidates *candidates, const char *node, int revision,
			struct cell_arena *arena, struct steering_target *targets)
{
	const uint32_t weight = candidates->wanted->revisions[revision].weight;
	const struct distance least = distance_least(candidates, node, revision);
	unsigned n = 0;

	if (!weight || least.tier == EXCLUDED)
		return 0;
	for (size_t i = 0; i < candidates->n_entries; i++) {
		const struct nucleus_entry *entry = &candidates->entries[i];
		const struct distance it = distance_of(candidates, entry, node, revision);
		const char *name = entry->cell;

		if (it.tier != least.tier || it.rtt_us > least.rtt_us * 3 / 2 + SLACK_US)
			continue;
		if (!is_here(candidates, entry))
			name = cell_arena_printf(arena, "%s@%s", entry->cell, entry->node);
		if (!name)
			return -ENOMEM;
		targets[n++] = (struct steering_target){
			.name = name, .instance = entry->instance | CELL_PLACE_PREFERRED
		};
	}
	for (unsigned i = 0; i < n; i++)
		targets[i].weight = weight * WEIGHT_UNIT / n;
	return (int)n;
}

/* LEADER "" stands for the caller's node. */
static int choice_fill(const struct candidates *candidates, const char *leader,
		       struct cell_arena *arena, struct steering_choice *choice)
{
	const char *node = *leader ? leader : candidates->nodes[0].name;
	struct steering_target *targets =
		cell_arena_calloc(arena, candidates->n_entries + 1, sizeof *targets);

	if (!targets)
		return -ENOMEM;
	*choice = (struct steering_choice){ .node = leader, .targets = targets };
	for (int r = 0; r < (int)candidates->wanted->n_revisions; r++) {
		int n = targets_fill(candidates, node, r, arena, targets + choice->n_targets);

		if (n < 0)
			return n;
		choice->n_targets += (size_t)n;
	}
	return 0;
}

int choices_plan(const struct candidates *candidates, const struct steering_layout *layout,
		 struct cell_arena *arena, struct steering_plan *ret_plan)
{
	struct steering_layout *copy = message_clone(arena, &steering_layout_type, layout);
	struct steering_choice *choices =
		cell_arena_calloc(arena, layout->n_leaders + 1, sizeof *choices);
	size_t n = 0;

	if (!copy || !choices || choice_fill(candidates, "", arena, &choices[n++]) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < copy->n_leaders; i++) {
		const char *leader = copy->leaders[i];

		if (!*leader || strings_have(copy->leaders, i, leader))
			continue;
		if (choice_fill(candidates, leader, arena, &choices[n++]) < 0)
			return -ENOMEM;
	}
	copy->default_home = region_of(candidates, candidates->nodes[0].name);
	if (copy->n_homes == 1)
		copy->default_home = copy->homes[0];
	*ret_plan =
		(struct steering_plan){ .layout = copy, .choices = choices, .n_choices = n };
	return 0;
}
