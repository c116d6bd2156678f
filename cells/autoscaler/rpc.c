/* The methods of proto/autoscaler.proto, in its order. */
#include "locate.h"
#include "order.h"
#include "preview.h"
#include "reasons.h"
#include "status.h"
#include "store.h"
#include "survey.h"
#include "turn.h"

#include "core.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <string.h>

#define MEMBERS_MS 1000
#define DISTANCES_MS 3000

static int nuclei_only(struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->cell, "nucleus") == 0
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "orders come through the nucleus of the owner's node");
}

/* A copy in CALL: the store's may be replaced before the reply has left. */
static int copy_of(struct cell_call *call, const struct deployment *deployment,
		   struct deploy_deployment *ret_copy)
{
	return message_decode(cell_arena(call), &deploy_deployment_type, deployment->bytes,
			      ret_copy, cell_error_slot(call));
}

/* ---- changes ---- */

/* Open the record of CELL. That of a cell that was never deployed has ended. */
static void record_of(const struct autoscaler *autoscaler, const char *cell,
		      struct record *ret_record)
{
	const struct deploy_deployment none = { .cell = cell, .ended = true, .trouble = "" };
	const struct deployment *deployment = store_find(&autoscaler->store, cell);

	record_open(ret_record, deployment ? &deployment->wanted : &none);
}

/* Changes RECORD. It runs under the lock, and does not wait. */
typedef int change_fn(struct autoscaler *autoscaler, struct cell_call *call,
		      struct record *record, const void *in);

static int change(struct autoscaler *autoscaler, struct cell_call *call, const char *cell,
		  change_fn *fn, const void *in)
{
	struct record record;
	int err = cell_name_is_valid(cell)
			  ? turn_await(autoscaler, call)
			  : cell_refuse(call, CELL_INVALID_ARGUMENT,
					"'%.63s' is not a valid cell name", cell);

	err = err ? err : task_lock_take(&autoscaler->lock, call);
	if (err)
		return err;
	record_of(autoscaler, cell, &record);
	err = fn(autoscaler, call, &record, in);
	err = err ? err : store_put(&autoscaler->store, call, &record.wanted);
	task_lock_release(&autoscaler->lock);
	cell_event_set(&autoscaler->wake);
	/* A lone node's copy is the only one. */
	return !err && autoscaler->store.kind == STORE_NODE ? turn_await(autoscaler, call)
							    : err;
}

/* Without the list, a server has only the rights of other nodes. */
static struct gateway_member_list members_ask(struct cell_call *call)
{
	struct gateway_member_list members;
	struct core_node_status node;

	if (core_status(call, &node) < 0 || !*node.gateway ||
	    gateway_list_members(cell_within_ms(call, MEMBERS_MS), &members) < 0)
		return (struct gateway_member_list){ 0 };
	return members;
}

static int apply_order(struct autoscaler *autoscaler, struct cell_call *call,
		       struct record *record, const void *order)
{
	const struct gateway_member_list members = members_ask(call);
	const struct deployment *deployment =
		store_find(&autoscaler->store, record->wanted.cell);
	const struct order_scene scene = { .sender = cell_call_peer(call)->node,
					   .mesh = &autoscaler->survey.mesh,
					   .tracker =
						   deployment ? &deployment->tracker : NULL,
					   .wall_ms = clock_ms(CLOCK_REALTIME),
					   .arena = cell_arena(call),
					   .members = members };

	return order_apply(record, order, &scene, cell_error_slot(call));
}

static int order_try(struct autoscaler *autoscaler, struct cell_call *call,
		     const struct deploy_order *in)
{
	struct deploy_order order = *in;
	struct cell_error why;
	struct record record;
	int err = turn_await(autoscaler, call);

	if (!err)
		err = task_lock_take(&autoscaler->lock, call);
	if (err)
		return err;
	order.verb = DEPLOY_VERB_DEPLOY;
	record_of(autoscaler, in->cell, &record);
	err = apply_order(autoscaler, call, &record, &order);
	task_lock_release(&autoscaler->lock);
	if (!err)
		return 0;
	why = *cell_error(call);
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", why.text);
}

/* The node itself remembers that it is drained. */
static int drain(struct autoscaler *autoscaler, struct cell_call *call,
		 const struct deploy_order *in)
{
	const struct deploy_sync_request request = { .has_drained = true,
						     .drained =
							     in->verb == DEPLOY_VERB_DRAIN };
	const struct node *node;
	struct deploy_report report;
	int err = turn_await(autoscaler, call);

	if (err)
		return err;
	node = mesh_find(&autoscaler->survey.mesh, in->node);
	if (!node)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "the mesh has no node '%.63s' (cell topology lists them)",
				   in->node);
	if (!node->report)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s does not answer", node->name);
	err = order_check_sender(node, cell_call_peer(call)->node, cell_error_slot(call));
	err = err ? err : survey_tell(call, in->node, &request, &report);
	return err ? err : turn_await(autoscaler, call);
}

static int submit(struct cell_call *call, void *self, const struct deploy_order *in,
		  struct deploy_deployment *out)
{
	struct autoscaler *autoscaler = self;
	int err = nuclei_only(call);

	if (!err && (in->verb == DEPLOY_VERB_DRAIN || in->verb == DEPLOY_VERB_UNDRAIN))
		return drain(autoscaler, call, in);
	if (!err && in->verb == DEPLOY_VERB_CHECK)
		return order_try(autoscaler, call, in);
	err = err ? err : change(autoscaler, call, in->cell, apply_order, in);
	return err ? err : copy_of(call, store_find(&autoscaler->store, in->cell), out);
}

/* ---- reading ---- */

/* A copy in CALL: sending may wait, and a turn may replace all that the status points to. */
static int status_of(struct autoscaler *autoscaler, struct cell_call *call,
		     const struct deployment *deployment,
		     struct autoscaler_status *ret_status)
{
	struct autoscaler_status status;

	if (status_make(&deployment->wanted, &deployment->tracker, &autoscaler->survey.mesh,
			clock_ms(CLOCK_MONOTONIC), cell_arena(call), &status))
		return no_memory(cell_error_slot(call), "a status");
	return message_copy(cell_arena(call), &autoscaler_status_type, &status, ret_status,
			    cell_error_slot(call));
}

static int get(struct cell_call *call, void *self, const struct autoscaler_cell_name *in,
	       struct autoscaler_status *out)
{
	struct autoscaler *autoscaler = self;
	int err = turn_await(autoscaler, call);
	const struct deployment *deployment = store_find(&autoscaler->store, in->cell);

	if (!err && !deployment)
		return deployment_unknown(in->cell, cell_error_slot(call));
	return err ? err : status_of(autoscaler, call, deployment, out);
}

static int list(struct cell_call *call, void *self, struct autoscaler_status_sink *out)
{
	struct autoscaler *autoscaler = self;
	int err = turn_await(autoscaler, call);

	for (size_t i = 0; !err && i < autoscaler->store.n; i++) {
		struct cell_arena_mark mark = cell_mark(call);
		struct autoscaler_status status;

		if (autoscaler->store.all[i]->wanted.ended)
			continue;
		err = status_of(autoscaler, call, autoscaler->store.all[i], &status);
		err = err ? err : autoscaler_status_send(out, &status);
		cell_rewind(call, mark);
	}
	return err;
}

/* ---- from programs ---- */

static int apply_policy(struct autoscaler *autoscaler, struct cell_call *call,
			struct record *record, const void *scaling)
{
	const char *node = cell_call_peer(call)->node;
	bool runs_there = false;

	(void)autoscaler;
	for (size_t r = 0; r < record->wanted.n_revisions; r++)
		runs_there |= deployment_find_share(&record->revisions[r], node) != NULL;
	if (!runs_there)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s is not deployed on %s; `cell deploy PATH` deploys it",
				   record->wanted.cell, node);
	if (order_check_scaling(record, scaling, cell_error_slot(call)))
		return cell_error(call)->code;
	record_set_scaling(record, scaling);
	return 0;
}

static int set_policy(struct cell_call *call, void *self, const struct deploy_scaling *in)
{
	const char *cell = cell_call_peer(call)->cell;

	return cell[0] ? change(self, call, cell, apply_policy, in)
		       : cell_refuse(
				 call, CELL_PERMISSION_DENIED,
				 "a cell sets its own policy; people use `cell scale NAME auto`");
}

static int apply_wake(struct autoscaler *autoscaler, struct cell_call *call,
		      struct record *record, const void *in)
{
	(void)autoscaler;
	(void)in;
	if (record->wanted.ended)
		return deployment_unknown(record->wanted.cell, cell_error_slot(call));
	if (record->wanted.scaling && record->wanted.count == 0)
		record->wanted.count = 1;
	return 0;
}

static int wake(struct cell_call *call, void *self, const struct autoscaler_cell_name *in)
{
	int err = nuclei_only(call);

	return err ? err : change(self, call, in->cell, apply_wake, NULL);
}

/* ---- placement ---- */

static int explain_locked(struct autoscaler *autoscaler, struct cell_call *call,
			  const char *cell, const struct nucleus_distance_list *distances,
			  struct autoscaler_explanation *out)
{
	const struct deployment *deployment = store_find(&autoscaler->store, cell);
	struct autoscaler_explanation explanation;

	if (!deployment || deployment->wanted.ended)
		return deployment_unknown(cell, cell_error_slot(call));
	if (reasons_make(&deployment->wanted, &deployment->tracker, &autoscaler->survey.mesh,
			 distances, cell_arena(call), &explanation))
		return no_memory(cell_error_slot(call), "an explanation");
	return message_copy(cell_arena(call), &autoscaler_explanation_type, &explanation, out,
			    cell_error_slot(call));
}

static int explain(struct cell_call *call, void *self, const struct autoscaler_cell_name *in,
		   struct autoscaler_explanation *out)
{
	struct autoscaler *autoscaler = self;
	struct nucleus_distance_list distances;
	int err = nucleus_distances(cell_within_ms(call, DISTANCES_MS), &distances);

	if (!err)
		err = turn_await(autoscaler, call) ?: task_lock_take(&autoscaler->lock, call);
	if (err)
		return err;
	err = explain_locked(autoscaler, call, in->cell, &distances, out);
	task_lock_release(&autoscaler->lock);
	return err;
}

static int preview(struct cell_call *call, void *self, const struct deploy_deployment *in,
		   struct autoscaler_explanation *out)
{
	struct cell_arena *arena = cell_arena(call);
	struct tracker *tracker = cell_arena_calloc(arena, 1, sizeof *tracker);
	struct autoscaler *autoscaler = self;
	struct nucleus_distance_list distances;
	struct record record;
	struct mesh mesh;
	int err;

	if (in->n_revisions != 1 || in->rollout || !revision_wanted(in) ||
	    !in->revisions[0].policy)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a preview needs one stable revision with a policy");
	err = nucleus_distances(cell_within_ms(call, DISTANCES_MS), &distances)
		      ?: turn_await(autoscaler, call);
	if (err)
		return err;
	if (!tracker || preview_mesh(&autoscaler->survey.mesh, in, cell_call_peer(call)->node,
				     arena, &mesh))
		return no_memory(cell_error_slot(call), "a preview");
	record_open(&record, in);
	tracker->place.locality = locate_now(call, &record.wanted, &mesh, arena);
	if (preview_place(&record, &mesh, &tracker->place, arena) ||
	    reasons_make(&record.wanted, tracker, &mesh, &distances, arena, out))
		return no_memory(cell_error_slot(call), "a preview");
	return 0;
}

const struct autoscaler_handlers autoscaler_handlers = {
	.submit = submit,
	.get = get,
	.list = list,
	.set_policy = set_policy,
	.wake = wake,
	.explain = explain,
	.preview = preview,
};
