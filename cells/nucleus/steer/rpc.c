#include "rpc.h"

#include "../agent/holding.h"
#include "../agent/pick.h"
#include "choices.h"
#include "layouts.h"

#include <cell/internal/app_release.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>

#define NOT_SERVED "other nodes may refuse a caller; add `remote = */*` under [serves]"

static int plan_fill(struct cell_call *call, const struct holding *holding,
		     const struct steering_layout *layout, struct steering_plan *out)
{
	const struct nucleus_query query = { .cell = holding->cell, .node = "" };
	const struct directory *directory = holding->nucleus->directory;
	struct candidates candidates = { .wanted = &holding->wanted };
	struct cell_arena *arena = cell_arena(call);
	struct nucleus_entry *entries;
	struct nucleus_node *nodes;

	if (directory_find(directory, &query, arena, &entries, &candidates.n_entries) ||
	    directory_nodes(directory, clock_ms(CLOCK_MONOTONIC), arena, &nodes,
			    &candidates.n_nodes))
		return -ENOMEM;
	candidates.entries = entries;
	candidates.nodes = nodes;
	return choices_plan(&candidates, layout, arena, out);
}

/* Why CALLER gets no plan for HOLDING, which may be NULL; or NULL. */
static const char *obstacle_of(const struct holding *holding, const char *caller)
{
	if (!holding || !holding->is_registered)
		return "the cell is not deployed; use `cell deploy`";
	if (!pick_may_cross(&holding->wanted, caller))
		return NOT_SERVED;
	return NULL;
}

static int get_plan(struct cell_call *call, void *self, const struct steering_method *in,
		    struct steering_plan *out)
{
	struct nucleus *nucleus = self;
	const struct holding *holding = holding_find(&nucleus->agent, in->cell);
	const struct steering_layout *layout;
	const char *obstacle;

	if (strcmp(cell_call_peer(call)->node, nucleus->node) != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only programs on %s may ask it for a plan",
				   nucleus->node);
	if (!cell_name_is_valid(in->cell))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the cell's name is not valid");
	if (directory_count_nodes(nucleus->directory) == 1)
		return 0;
	obstacle = obstacle_of(holding, cell_call_peer(call)->cell);
	if (obstacle) {
		layouts_warn(nucleus, call, in, obstacle);
		return 0;
	}
	if (layouts_get(nucleus, call, in, &layout) == 0 &&
	    plan_fill(call, holding, layout, out) < 0)
		return no_memory(cell_error_slot(call), "a plan");
	return 0;
}

static int get_layout(struct cell_call *call, void *self, const struct steering_method *in,
		      struct steering_layout *out)
{
	const struct steering_layout *layout;
	struct nucleus *nucleus = self;
	int err;

	if (!holding_find(&nucleus->agent, in->cell))
		return cell_refuse(call, CELL_NOT_FOUND, "the cell is not deployed on %s",
				   nucleus->node);
	err = layouts_get(nucleus, call, in, &layout);
	if (err)
		return err;
	return message_copy(cell_arena(call), &steering_layout_type, layout, out,
			    cell_error_slot(call));
}

const char *steering_trouble(const struct holding *holding, struct cell_call *call)
{
	const struct deploy_deployment *wanted = &holding->wanted;
	const struct deploy_revision *revision =
		wanted->ended ? NULL : revision_wanted(wanted);
	const struct deploy_policy *policy;

	/* Callers have no choice then. */
	if (!revision || wanted->count < 2 ||
	    directory_count_nodes(holding->nucleus->directory) == 1)
		return NULL;
	policy = revision->policy;
	if (policy->goals && policy->goals->n_tables && !policy->serves_mesh &&
	    !policy->application)
		return "calls ignore `near`: " NOT_SERVED;
	return layouts_trouble(call, holding->cell);
}

const struct steering_handlers steering_handlers = {
	.get_plan = get_plan,
	.get_layout = get_layout,
};
