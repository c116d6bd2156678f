#include "status.h"

#include "place.h"
#include "tally.h"

#include <errno.h>
#include <string.h>

/* Fill SEAT. False if NODE has nothing to do with REVISION. */
static bool seat_make(const struct record *record, const struct deploy_revision *revision,
		      const struct node *node, struct cell_arena *arena,
		      struct autoscaler_seat *seat)
{
	const struct deploy_cell_report *cell = node_cell(node, record->wanted.cell);
	const struct deploy_revision_report *report = report_revision(cell, revision->number);

	*seat = (struct autoscaler_seat){ .node = node->name,
					  .revision = revision->number,
					  .count = deployment_share(revision, node->name),
					  .note = node->report ? "" : "it does not answer" };
	if (!report)
		return seat->count > 0;
	seat->has_files = cell->has_files;
	seat->failures = report->failures;
	seat->ready = report->ready;
	seat->instances = report->instances;
	seat->refused = report->refusal[0];
	if (seat->refused)
		seat->note = report->refusal;
	else if (report->fetching)
		seat->note = cell_arena_printf(arena, "fetching, %u %%%s%s",
					       report->fetched_percent,
					       report->reason[0] ? ": " : "", report->reason);
	else if (seat->count && place_refusal(record, revision, node).node)
		seat->note = remark_text(place_refusal(record, revision, node), arena);
	else if (seat->ready < seat->count)
		seat->note = report->reason;
	else
		seat->note = cell->trouble ?: "";
	return seat->count || seat->instances || seat->refused || seat->has_files;
}

static const struct autoscaler_decision *decision_make(const struct deploy_scaling *scaling,
						       const struct tracker *tracker,
						       uint64_t now_ms,
						       struct cell_arena *arena)
{
	struct scale_decision *copy = cell_arena_alloc(arena, sizeof *copy);
	struct autoscaler_decision *decision = cell_arena_alloc(arena, sizeof *decision);

	if (!scaling || !tracker->decided_ms || !copy || !decision)
		return NULL;
	*copy = tracker->decision;
	for (size_t i = 0; i < copy->n_inputs; i++)
		if (!copy->inputs[i].name[0])
			copy->inputs[i].name = scaling->metric;
	*decision = (struct autoscaler_decision){ .age_ms = now_ms - tracker->decided_ms,
						  .n_inputs = copy->n_inputs,
						  .inputs = copy->inputs,
						  .count = copy->count,
						  .measured = copy->measured,
						  .wanted = copy->wanted,
						  .result = copy->result,
						  .reason = copy->reason };
	return decision;
}

/* Why instances are missing, or stay where they should not; "" if there is no such reason. */
static const char *obstacle(const struct record *record, const struct mesh *mesh,
			    struct cell_arena *arena)
{
	const struct deploy_revision *stable =
		deployment_revision(&record->wanted, record->wanted.stable);
	struct tally tally = stable ? tally_take(record, stable, mesh) : (struct tally){ 0 };

	for (size_t i = 0; stable && i < stable->n_shares; i++) {
		const struct node *node = mesh_find(mesh, stable->shares[i].node);
		struct remark refusal = node && node->report
						? place_refusal(record, stable, node)
						: (struct remark){ 0 };

		if (refusal.node && stable->shares[i].count)
			return cell_arena_printf(
				arena,
				"%s keeps its instances until another node can take them: %s",
				refusal.node, remark_text(refusal, arena));
	}
	if (tally.placed >= record->wanted.count || !tally.refusal.node)
		return "";
	return cell_arena_printf(arena, "%s takes none: %s", tally.refusal.node,
				 remark_text(tally.refusal, arena));
}

int status_make(const struct deploy_deployment *wanted, const struct tracker *tracker,
		const struct mesh *mesh, uint64_t now_ms, struct cell_arena *arena,
		struct autoscaler_status *ret_status)
{
	struct autoscaler_seat *seats =
		cell_arena_calloc(arena, mesh->n * DEPLOYMENT_REVISIONS_MAX + 1,
				  sizeof *seats);
	bool is_watched = wanted->rollout && tracker->rollout.seen.to == wanted->rollout->to;
	struct record record;
	size_t n = 0;

	if (!seats)
		return -ENOMEM;
	record_open(&record, wanted);
	for (size_t r = 0; r < record.wanted.n_revisions; r++)
		for (size_t i = 0; i < mesh->n; i++)
			n += seat_make(&record, &record.revisions[r], &mesh->nodes[i], arena,
				       &seats[n]);
	*ret_status = (struct autoscaler_status){
		.deployment = wanted,
		.ready = tracker->ready,
		.settled = !wanted->rollout && tally_is_settled(&record, mesh),
		.n_seats = n,
		.seats = seats,
		.steps = is_watched ? tracker->rollout.n_steps : 0,
		.progress = is_watched        ? tracker->rollout.progress
			    : wanted->rollout ? ""
					      : obstacle(&record, mesh, arena),
		.lacks_calls = is_watched && tracker->rollout.lacks_calls,
		.decision = decision_make(wanted->scaling, tracker, now_ms, arena),
	};
	return 0;
}
