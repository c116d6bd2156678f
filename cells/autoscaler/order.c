#include "order.h"

#include <cell/internal/memory.h>
#include <inttypes.h>
#include <string.h>

/* ---- who may ---- */

int order_check_sender(const struct node *node, const char *sender, struct cell_error *err)
{
	if (node_obeys(node, sender))
		return 0;
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"%s takes no orders from %s; add \"deployers = %s\" to its node.conf",
		node->name, sender, sender);
}

/* Whether the sender is DEPLOYER. What a server has deployed belongs to the servers of today.
 */
static bool speaks_for(const struct order_scene *scene, const char *deployer)
{
	bool has_servers = false, is_of_server = false, is_server = false;

	for (size_t i = 0; i < scene->members.n_members; i++) {
		const struct gateway_member *member = &scene->members.members[i];

		has_servers |= member->server;
		if (strcmp(member->node, deployer) == 0)
			is_of_server |= member->server || member->was_server;
		if (strcmp(member->node, scene->sender) == 0)
			is_server |= member->server;
	}
	if (has_servers && is_of_server)
		return is_server;
	return strcmp(deployer, scene->sender) == 0;
}

/* Every node that runs the cell must agree. If none does, its deployer decides. */
static int check_sender(const struct record *record, const struct order_scene *scene,
			struct cell_error *err)
{
	bool is_agreed = record->wanted.n_revisions == 0;

	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		const struct deploy_revision *revision = &record->revisions[r];

		is_agreed |= speaks_for(scene, revision->deployer);
		for (size_t i = 0; i < revision->n_shares; i++) {
			const struct node *node =
				mesh_find(scene->mesh, revision->shares[i].node);

			if (!node || !node->report)
				continue;
			if (order_check_sender(node, scene->sender, err))
				return err->code;
			is_agreed = true;
		}
	}
	return is_agreed
		       ? 0
		       : cell_fail(
				 err, CELL_PERMISSION_DENIED,
				 "no node that runs %s answers; only %s, which deployed it, "
				 "may change it now, or a server if that was one",
				 record->wanted.cell, record->revisions[0].deployer);
}

/* ---- counts ---- */

static int check_count(const struct record *record, uint32_t count, struct cell_error *err)
{
	if (count > 1 && record->revisions[0].policy->singleton)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s is a singleton, so it has one instance at most",
				 record->wanted.cell);
	if (count > DEPLOYMENT_COUNT_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%" PRIu32 " instances are too many; the limit is %d", count,
				 DEPLOYMENT_COUNT_MAX);
	return 0;
}

int order_check_scaling(const struct record *record, const struct deploy_scaling *scaling,
			struct cell_error *err)
{
	if (!scaling || !scaling->max)
		return 0;
	if (scaling->min > scaling->max)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the minimum %" PRIu32 " is above the maximum %" PRIu32,
				 scaling->min, scaling->max);
	if (!scaling->cpu_percent && !scaling->memory_bytes && !scaling->p99_us &&
	    !scaling->calls && !(scaling->metric[0] && scaling->metric_target > 0))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"autoscaling needs a target: cpu, memory, p99, calls or a metric");
	if (scaling->period_ms && scaling->period_ms < DEPLOYMENT_PERIOD_MIN_MS)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the period must be 1s or more");
	return check_count(record, scaling->max, err);
}

/* ---- a new revision ---- */

/* Nodes check the signature. A release that they would refuse must not replace a good one. */
static int check_release(const struct record *record, const struct deploy_order *order,
			 const struct order_scene *scene, struct deploy_grant *ret_grant,
			 struct cell_error *err)
{
	struct deploy_grant before = { 0 };

	if (deployment_grant(order->release, scene->arena, ret_grant, err) ||
	    (record->wanted.release &&
	     deployment_grant(record->wanted.release, scene->arena, &before, err)))
		return err->code;
	if (!order->revision || !order->revision->policy ||
	    !order->revision->policy->node_max || strcmp(ret_grant->cell, order->cell) != 0 ||
	    strcmp(ret_grant->bundles[0].bundle, order->revision->bundle) != 0 ||
	    strcmp(order->revision->deployer, scene->sender) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the release does not fit the revision of %s", order->cell);
	if (order->stable != record->wanted.stable || ret_grant->serial <= before.serial)
		return cell_fail(err, CELL_ABORTED, "%s has just changed; try again",
				 order->cell);
	return 0;
}

static int roll_out(struct record *record, const struct deploy_order *order,
		    const struct order_scene *scene, struct cell_error *err)
{
	struct deploy_deployment *wanted = &record->wanted;
	const struct deploy_revision *stable;
	const struct deploy_policy *policy;
	struct deploy_grant grant;
	uint64_t number;

	if (check_release(record, order, scene, &grant, err))
		return err->code;
	if (wanted->rollout)
		record_conclude(record, wanted->rollout->to, DEPLOY_OUTCOME_REPLACED,
				"a newer deploy replaced it");
	number = record_add(record, order->revision, &grant.bundles[0], scene->wall_ms);
	stable = record_revision(record, wanted->stable);
	policy = order->revision->policy;
	record->rollout = (struct deploy_rollout){
		.from = wanted->stable,
		.to = number,
		.pace = order->pace ? order->pace : policy->pace,
		.sets_scaling = stable && !is_same_scaling(stable->policy->scaling,
							   policy->scaling, scene->arena),
	};
	wanted->rollout = &record->rollout;
	wanted->release = order->release;
	if (wanted->ended) {
		wanted->ended = false;
		wanted->count = 1;
		wanted->last_count = 0;
		wanted->last_placement = NULL;
		record_set_scaling(record, policy->scaling);
	}
	return order_check_scaling(record, policy->scaling, err);
}

static int check_placement(const struct deploy_placement *placement, const struct mesh *mesh,
			   struct cell_error *err)
{
	if (placement->node[0] && !mesh_find(mesh, placement->node))
		return cell_fail(err, CELL_NOT_FOUND,
				 "the mesh has no node '%.63s' (cell topology lists them)",
				 placement->node);
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++)
		if ((!placement->node[0] || strcmp(placement->node, node->name) == 0) &&
		    (node->state != NODE_ANSWERS ||
		     !node_missing_label(node, placement->labels, placement->n_labels)))
			return 0;
	return cell_fail(
		err, CELL_NOT_FOUND,
		"%s%s the label %.63s%s; `cell nucleus` lists the labels, and `--label ''` asks for none",
		placement->node, placement->node[0] ? " lacks" : "no node has",
		placement->n_labels ? placement->labels[0] : "",
		placement->n_labels > 1 ? " or one of the others" : "");
}

static int deploy(struct record *record, const struct deploy_order *order,
		  const struct order_scene *scene, struct cell_error *err)
{
	struct deploy_deployment *wanted = &record->wanted;
	const struct deploy_placement *placement = order->placement;

	if ((placement && check_placement(placement, scene->mesh, err)) ||
	    (order->release && roll_out(record, order, scene, err)) ||
	    order_check_scaling(record, order->scaling, err))
		return err->code;
	if (placement && strcmp(placement->node, wanted->placement->node) != 0) {
		wanted->has_local_data = false;
		wanted->is_tie_new = placement->node[0];
	}
	if (placement)
		wanted->placement = placement;
	if (order->has_count)
		wanted->count = order->count;
	if (order->has_count || order->scaling) {
		record_set_scaling(record, order->scaling);
		record->rollout.sets_scaling = false;
		wanted->base_count =
			order->base_count <= wanted->count ? order->base_count : 0;
	}
	wanted->attempt++;
	return check_count(record, wanted->count, err);
}

/* ---- the rollout ---- */

static int steer(struct record *record, enum deploy_verb verb,
		 const struct order_scene *scene, struct cell_error *err)
{
	struct deploy_rollout *rollout = &record->rollout;
	const char *reason;

	if (!record->wanted.rollout || rollout->phase > DEPLOY_PHASE_WATCHING)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "no rollout of %s is under way", record->wanted.cell);
	if (verb == DEPLOY_VERB_ABORT) {
		reason = cell_arena_printf(scene->arena, "the owner of %s undid it",
					   scene->sender);
		if (!reason)
			return no_memory(err, "an order");
		rollout_abort(record, reason);
		return 0;
	}
	/* Only a person lets a canary pass that has too few calls. */
	if (verb == DEPLOY_VERB_RESUME && !rollout->paused &&
	    scene->tracker->rollout.lacks_calls &&
	    scene->tracker->rollout.seen.step == rollout->step &&
	    scene->tracker->rollout.seen.to == rollout->to)
		rollout_pass(record);
	rollout->paused = verb == DEPLOY_VERB_PAUSE;
	return 0;
}

int order_apply(struct record *record, const struct deploy_order *order,
		const struct order_scene *scene, struct cell_error *err)
{
	if (record->wanted.ended && !(order->verb == DEPLOY_VERB_DEPLOY && order->release))
		return deployment_unknown(order->cell, err);
	if (check_sender(record, scene, err))
		return err->code;
	switch (order->verb) {
	case DEPLOY_VERB_DEPLOY: return deploy(record, order, scene, err);
	case DEPLOY_VERB_PAUSE:
	case DEPLOY_VERB_RESUME:
	case DEPLOY_VERB_ABORT: return steer(record, order->verb, scene, err);
	case DEPLOY_VERB_FORGET: record_end(record); return 0;
	default:
		return cell_fail(
			err, CELL_UNIMPLEMENTED,
			"this autoscaler does not know the order %d; upgrade its node",
			(int)order->verb);
	}
}
